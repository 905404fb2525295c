/** `/api/v1/top` against a brute-force oracle, with the reports in the log, the embedded store and Redis. */
// @module-tag redis
import { isDeepStrictEqual } from 'node:util';
import { reportOf, type PlainReport } from '@ringwatch/broker-client';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { stopAll } from '@ringwatch/testing';
import { afterAll, expect, test, vi } from 'vitest';
import { startRedis, type Server } from '../../../../tools/services/index.mjs';
import { QuerySystem } from '../prometheus/query-system.ts';
import { required } from '../prometheus/reference-programs.ts';
import { FLEET_SECONDS, oracleValues, seededReports, type OracleQuery } from './top-oracle.ts';

interface Ranked {
  readonly hostId: string;
  readonly value: number;
}

interface Ranking {
  readonly hosts: readonly Ranked[];
  readonly total: number;
  readonly partial: boolean;
}

const SEED = Number(process.env['SEED'] ?? 1);
const HOUR = 3_600;
const START = (Math.floor(Date.now() / 1_000 / HOUR) - 3) * HOUR;
/** A broker flushes, summarises and trims only after a window has ended. */
const SHORT_WINDOW = ['--history-window-seconds', '20'];
const FUNCTIONS = {
  disk: ['avg', 'max', 'min', 'last', 'p95'],
  n_total: ['rate', 'last', 'max'],
};
const WAIT = { timeout: 120_000, interval: 500 };

const all = seededReports(SEED, START);
const isLate = ({ timestamp }: PlainReport): boolean => timestamp % 37 === 0;
const punctual = all.filter((report) => !isLate(report));
const [servers, systems] = [[] as Server[], [] as QuerySystem[]];

afterAll(async () => {
  await Promise.all([...systems, ...servers].map((one) => one.stop()));
  await stopAll();
});

/** Each function runs over whole hours, over a range with ragged edges, and within one window. */
function queries(): OracleQuery[] {
  const random = new SeededRandom(SEED);
  const below = (limit: number): number => Math.floor(random.next() * limit);
  return Object.entries(FUNCTIONS).flatMap(([metric, names]) =>
    names.flatMap((name) => {
      const short = below(FLEET_SECONDS - 20);
      const ranges = [
        [0, FLEET_SECONDS],
        [below(HOUR), HOUR + below(HOUR)],
        [short, short + 19],
      ] as const;
      return ranges.map(([start, end]) => ({
        metric,
        function: name,
        together: ['avg', 'sum', 'min', 'max'][below(4)] as string,
        role: below(4) === 0 ? 'db' : undefined,
        start: START + start,
        end: START + end,
      }));
    }),
  );
}

async function get<T>(system: QuerySystem, path: string): Promise<T> {
  return (await (await fetch(new URL(`/api/v1/${path}`, await system.api()))).json()) as T;
}

/** Describes each response that differs from the oracle's result for `reports`. */
async function differencesAt(system: QuerySystem, reports: readonly PlainReport[]): Promise<string[]> {
  const differences: string[] = [];
  for (const query of queries()) {
    const { role, ...fields } = query;
    const parameters = Object.entries({ ...fields, ...(role && { label: `role=${role}` }) });
    const path = `top?${parameters.map(([name, value]) => `${name}=${value}`).join('&')}`;
    const expected = oracleValues(reports, query);
    // Only these two functions round differently from the oracle.
    const tolerance = query.function === 'rate' || query.function === 'p95' ? 1e-9 : 0;
    const isRight = ({ hostId, value }: Ranked): boolean =>
      Math.abs(value - (expected.get(hostId) ?? Number.NaN)) <= tolerance;
    const { hosts, total, partial } = await get<Ranking>(system, `${path}&k=1000`);
    if (partial || total !== expected.size || hosts.length !== total || !hosts.every(isRight))
      differences.push(
        `seed ${SEED}: ${path}: ${JSON.stringify({ partial, hosts, expected: [...expected] })}`,
      );
    for (const [order, sign] of Object.entries({ top: -1, bottom: 1 })) {
      const ranked = hosts.toSorted((a, b) => sign * (a.value - b.value) || (a.hostId < b.hostId ? -1 : 1));
      // An odd k cuts a tie.
      const first = await get<Ranking>(system, `${path}&k=5&order=${order}`);
      if (!isDeepStrictEqual(first.hosts, ranked.slice(0, 5)))
        differences.push(`seed ${SEED}: ${path}&order=${order}: ${JSON.stringify(first.hosts)}`);
    }
  }
  return differences;
}

/** Waits for the hourly rollups of some hosts. They are built from the summaries of the hours' windows. */
async function untilSummarised(system: QuerySystem): Promise<void> {
  for (const host of ['web-0', 'web-4', 'db-0', 'db-4'])
    for (let start = START; start < START + FLEET_SECONDS; start += HOUR) {
      const path = `metrics?host=${host}&start=${start}&end=${start + HOUR}&step=${HOUR}`;
      await vi.waitUntil(async () => (await get<{ tier: string }>(system, path)).tier === 'hours', WAIT);
    }
}

test.concurrent.each(['the embedded store', 'Redis'])(
  'Top-K on %s equals the oracle, with ties, missing hosts and late reports',
  { timeout: 600_000 },
  async (store) => {
    const redis = store === 'Redis' ? await required(startRedis()) : undefined;
    if (redis !== undefined) servers.push(redis);
    const flags = redis === undefined ? [] : ['--redis-url', redis.url, '--redis-codec', 'columns'];
    const system = await QuerySystem.start(2, [...SHORT_WINDOW, ...flags]);
    systems.push(system);
    await system.send(punctual.map(reportOf));
    expect(await differencesAt(system, punctual), 'in the log').toEqual([]);
    await system.moveLogToStore();
    await untilSummarised(system);
    expect(await differencesAt(system, punctual), 'in the store').toEqual([]);
    expect(await differencesAt(system, all), 'the late reports change results').not.toEqual([]);
    await system.send(all.filter(isLate).map(reportOf));
    expect(await differencesAt(system, all), 'with late reports').toEqual([]);
    await untilSummarised(system);
    expect(await differencesAt(system, all), 'with summarised late reports').toEqual([]);
  },
);
