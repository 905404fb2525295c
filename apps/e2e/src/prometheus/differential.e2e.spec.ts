/** The same data and the same requests go to ringwatch and to a real Prometheus 3, for each storage tier. */
// @module-tag prometheus
// @module-tag victoria-metrics
import { reportOf } from '@ringwatch/broker-client';
import type { Report } from '@ringwatch/metrics';
import { stopAll } from '@ringwatch/testing';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { startPrometheus, startRedis, type Server } from '../../../../tools/services/index.mjs';
import { shiftedClockEnv } from '../upgrade/fixture.ts';
import { describeRequest, sendAll, type ApiRequest, type ApiResponse } from './api-client.ts';
import { findDifference, resultOf } from './compare-responses.ts';
import { differentialRequests } from './differential-requests.ts';
import { QuerySystem } from './query-system.ts';
import { programs, programsNote, required } from './reference-programs.ts';
import { seededFleet, writeToPrometheus } from './seeded-fleet.ts';

const SEED = Number(process.env['SEED'] ?? 1);
const START = (Math.floor(Date.now() / 3_600_000) - 2) * 3_600;
/** Older reports go to the store. The boundary lies inside a window. */
const BOUNDARY = START + 3_910;
/** The embedded store is flushed when a window ends, so with this window new reports stay in the log. */
const LONG_WINDOW = ['--history-window-seconds', '3600'];
/** The processes start at minute 10 of the current hour, so that no long window ends during the test. */
const CLOCK_START_MS = (START + 2 * 3_600 + 600) * 1_000;
/** The log in front of Redis is trimmed only after a window has ended. */
const SHORT_WINDOW = ['--history-window-seconds', '30'];
const NO_HEAD = ['--query-head-bytes', '0'];
const PARTIAL = 'partial response';
const PARTITIONS = 4;
const TIMEOUT = { timeout: 1_200_000 };

const fleet = seededFleet(SEED, START);
/** Every 40th old report is held back, and arrives late. */
const isOlder = (timestamp: number, i: number): boolean => timestamp < BOUNDARY && i % 40 !== 39;
const all = fleet.map(reportOf);
const older = fleet.filter(({ timestamp }, i) => isOlder(timestamp, i)).map(reportOf);
const newer = fleet.filter(({ timestamp }, i) => !isOlder(timestamp, i)).map(reportOf);
const { pairs, reads, formats, invalid } = differentialRequests(SEED, START);
const expected = new Map<ApiRequest, ApiResponse>();
const [servers, systems] = [[] as Server[], [] as QuerySystem[]];

function differencesOf(requests: readonly ApiRequest[], responses: readonly ApiResponse[]): string[] {
  return requests.flatMap((request, i) => {
    const difference = findDifference(
      request,
      responses[i] as ApiResponse,
      expected.get(request) as ApiResponse,
    );
    return difference === undefined ? [] : [`${describeRequest(request)}: ${difference}`];
  });
}

async function differencesAt(system: QuerySystem, requests = reads): Promise<string[]> {
  return differencesOf(requests, await sendAll(await system.api(), requests));
}

async function startSystem(flags: readonly string[], brokers = 1): Promise<QuerySystem> {
  const system = await QuerySystem.start(PARTITIONS, flags, brokers);
  systems.push(system);
  return system;
}

/** Puts `reports` only into the system's store. A test awaits the result later. */
function storing(reports: readonly Report[], starting: Promise<QuerySystem>): Promise<QuerySystem> {
  const prepared = starting.then(async (system) => {
    await system.send(reports);
    await system.moveLogToStore();
    return system;
  });
  prepared.catch(() => undefined);
  return prepared;
}

async function startServer(starting: ReturnType<typeof startRedis>): Promise<Server> {
  const server = await required(starting);
  servers.push(server);
  return server;
}

/** The embedded store has none of the log's reports. The log's other entries take under 1 KiB. */
async function expectNothingFlushed(system: QuerySystem): Promise<void> {
  const { retained, unflushed } = await system.logBytes();
  expect(retained - unflushed).toBeLessThan(PARTITIONS * 1_024);
}

/** The two requests to which ringwatch responds differently from Prometheus 3.5 on purpose. */
async function expectIntendedDifferences(system: QuerySystem): Promise<void> {
  const query = 'histogram_fraction(0, +Inf, sum by (le) (latency_seconds_bucket))';
  const [fraction, steps] = await sendAll(await system.api(), [
    { path: 'query', params: { query, time: BOUNDARY } },
    { path: 'query_range', params: { query: 'load1', start: START, end: BOUNDARY, step: 0.1 } },
  ]);
  // Prometheus 3.5 returns NaN for a bound inside the first bucket. The test scripts of later versions
  // require a number.
  expect(fraction?.body.data).toMatchObject({ result: [{ value: [BOUNDARY, '1'] }] });
  // Prometheus returns 400 for too many steps. ringwatch returns 422 for every limit.
  expect(steps?.status).toBe(422);
}

function hasData(request: ApiRequest): boolean {
  const { data } = (expected.get(request) as ApiResponse).body;
  return (data as { result: unknown[] }).result.length > 0;
}

/** Whether Prometheus returns a series of a host. */
function hasHosts(request: ApiRequest): boolean {
  return resultOf(expected.get(request) as ApiResponse).some(({ metric }) => metric?.['instance']);
}

function isPartial({ status, body }: ApiResponse): boolean {
  return status === 200 && (body.warnings ?? []).some((warning) => warning.startsWith(PARTIAL));
}

function withoutPartialWarning(response: ApiResponse): ApiResponse {
  const { warnings = [], ...body } = response.body;
  const others = warnings.filter((warning) => !warning.startsWith(PARTIAL));
  return { ...response, body: others.length === 0 ? body : { ...body, warnings: others } };
}

describe.skipIf(programs.reason)(`compared with Prometheus, seed ${SEED} (${programsNote})`, TIMEOUT, () => {
  beforeAll(async () => {
    for (const [name, value] of Object.entries(shiftedClockEnv(CLOCK_START_MS))) vi.stubEnv(name, value);
    const prometheus = await startServer(startPrometheus());
    await writeToPrometheus(prometheus.url, fleet);
    const requests = [...reads, ...formats, ...invalid];
    for (const [i, response] of (await sendAll(prometheus.url, requests)).entries())
      expected.set(requests[i] as ApiRequest, response);
  }, TIMEOUT.timeout);

  afterAll(async () => {
    await Promise.all([...systems, ...servers].map((one) => one.stop()));
    await stopAll();
  });

  test('Prometheus returns data for every expression, and rejects every invalid request', () => {
    const isAccepted = (request: ApiRequest): boolean => expected.get(request)?.status === 200;
    expect.soft([...reads, ...formats].filter((request) => !isAccepted(request))).toEqual([]);
    expect.soft(invalid.filter(isAccepted)).toEqual([]);
    expect.soft(pairs.filter((pair) => !pair.some(hasData))).toEqual([]);
    expect(pairs.length).toBeGreaterThanOrEqual(300);
  });

  test('results from the log, formatted queries and errors are equal', async () => {
    const system = await startSystem(LONG_WINDOW);
    await system.send(all);
    expect(await differencesAt(system)).toEqual([]);
    await expectNothingFlushed(system);
    expect(await differencesAt(system, [...formats, ...invalid])).toEqual([]);
    await expectIntendedDifferences(system);
  });

  describe('with a store', { tags: ['full', 'redis'] }, () => {
    let stored: Record<
      'embedded' | 'redis' | 'olderEmbedded' | 'olderRedis' | 'scannedRedis' | 'olderCluster',
      Promise<QuerySystem>
    >;
    let killedRedis: Record<'olderRedis' | 'scannedRedis', Server>;

    beforeAll(async () => {
      const redis = await startServer(startRedis());
      killedRedis = {
        olderRedis: await startServer(startRedis()),
        scannedRedis: await startServer(startRedis()),
      };
      // A system on Redis waits for a window to end, so all systems are prepared at once.
      stored = {
        embedded: storing(all, startSystem([])),
        redis: storing(all, startSystem([...SHORT_WINDOW, '--redis-url', redis.url])),
        olderEmbedded: storing(older, startSystem(LONG_WINDOW)),
        olderRedis: storing(older, startSystem([...SHORT_WINDOW, '--redis-url', killedRedis.olderRedis.url])),
        scannedRedis: storing(
          older,
          startSystem([...SHORT_WINDOW, ...NO_HEAD, '--redis-url', killedRedis.scannedRedis.url]),
        ),
        olderCluster: storing(older, startSystem([...LONG_WINDOW, '--query-source', 'peer'], 3)),
      };
    });

    test.concurrent('results across the log and the embedded store are equal', async () => {
      const system = await stored.olderEmbedded;
      await system.send(newer);
      expect(await differencesAt(system)).toEqual([]);
      await expectNothingFlushed(system);
    });

    test.concurrent('results from the embedded store are equal', async () => {
      expect(await differencesAt(await stored.embedded)).toEqual([]);
    });

    test.concurrent('results from Redis are equal', async () => {
      expect(await differencesAt(await stored.redis)).toEqual([]);
    });

    /** Adds the newer reports to the log, and kills Redis. @returns the reads that then warn. */
    async function loseRedis(name: keyof typeof killedRedis): Promise<Set<ApiRequest>> {
      const system = await stored[name];
      await system.send(newer);
      expect(await differencesAt(system)).toEqual([]);

      await killedRedis[name].kill();
      const responses = await sendAll(await system.api(), reads);
      const partial = new Set(reads.filter((_, i) => isPartial(responses[i] as ApiResponse)));
      const complete = reads.filter((request) => !partial.has(request));
      const completeResponses = responses.filter((response) => !isPartial(response));
      expect(differencesOf(complete, completeResponses)).toEqual([]);

      // The older reports were only in Redis. The log still serves the newer ones, even if it warns.
      const served = reads.filter((request, i) => {
        const response = withoutPartialWarning(responses[i] as ApiResponse);
        return (
          request.path === 'query' && hasHosts(request) && differencesOf([request], [response]).length === 0
        );
      });
      expect(served.length).toBeGreaterThan(50);
      return partial;
    }

    test.concurrent('results across the log and Redis are equal, and the head outlasts Redis', async () => {
      const partial = await loseRedis('olderRedis');
      expect(partial.size).toBeGreaterThan(0);
      const complete = reads.filter((request) => request.path === 'query' && !partial.has(request));
      expect(complete.filter(hasData).length).toBeGreaterThan(50);
    });

    // The fleet is a backfill. Redis may have a former log's reports from before a host's first contact.
    test.concurrent('without Redis and the head, only the times before the first contact warn', async () => {
      const partial = await loseRedis('scannedRedis');
      expect(reads.filter((request) => hasHosts(request) && !partial.has(request))).toEqual([]);

      const system = await stored.scannedRedis;
      const [clock] = await sendAll(await system.api(), [{ path: 'query', params: { query: 'time()' } }]);
      const [nowSeconds] = ((clock as ApiResponse).body.data as { result: [number, string] }).result;
      const time = Math.floor(nowSeconds);
      await system.send([reportOf({ hostId: 'web-1', timestamp: time, metrics: { load1: 7 } })]);
      const query = 'load1{instance="web-1"}[5s]';
      const [current] = await sendAll(await system.api(), [{ path: 'query', params: { query, time } }]);
      expect(current?.body.data).toMatchObject({ result: [{ values: [[time, '7']] }] });
      expect(current?.body.warnings).toBeUndefined();
    });

    test.concurrent('results are equal when every scan goes to another broker', async () => {
      const system = await stored.olderCluster;
      await system.send(newer);
      expect(await differencesAt(system)).toEqual([]);

      // The queried broker has a replica of every partition, but does not read it.
      await Promise.all(system.brokers.slice(1).map((peer) => peer.kill()));
      const [response] = await sendAll(await system.api(), [
        { path: 'query', params: { query: 'load1', time: BOUNDARY } },
      ]);
      expect(JSON.stringify(response?.body)).not.toContain('web-1');
    });
  });
});
