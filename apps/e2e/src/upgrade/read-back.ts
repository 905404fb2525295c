/** Assertions that a running system holds what a fixture recorded. */
import { rmSync } from 'node:fs';
import { BrokerQueries } from '@ringwatch/broker-client';
import { reportsOfResponse, toPlain, type PlainReport } from '@ringwatch/metrics';
import { expect, onTestFinished, vi } from 'vitest';
import { startRedis, type Server } from '../../../../tools/services/index.mjs';
import { shiftedClockEnv, unpackFixture, type Fixture, type FixtureId } from './fixture.ts';
import { HISTORY_HOSTS, HISTORY_START, HOUR, NOW } from './fixture-reports.ts';
import { restoreRedis } from './redis-dump.ts';

export interface OpenedFixture extends Fixture {
  /** Present for a Redis fixture. */
  readonly server: Server | undefined;
}

/** The system restarts this long after the release stopped. */
const DOWNTIME_MS = 60_000;
export const WAIT = { timeout: 60_000, interval: 100 };

/** Unpacks a fixture and shifts the clock of the processes that the current test starts. */
export async function openFixture(id: FixtureId, downtimeMs = DOWNTIME_MS): Promise<OpenedFixture> {
  const fixture = unpackFixture(id);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(fixture.folder, { recursive: true, force: true });
  });
  for (const [name, value] of Object.entries(shiftedClockEnv(fixture.stoppedAtMs + downtimeMs)))
    vi.stubEnv(name, value);
  if (id.store === 'embedded') return { ...fixture, server: undefined };
  const server = await startRedis();
  if (server.reason !== undefined) throw new Error(server.reason);
  onTestFinished(() => server.stop());
  await restoreRedis(server.url, fixture.redis);
  return { ...fixture, server };
}

/** A client of one broker, closed after the current test. */
export function connect(grpc: string): BrokerQueries {
  const broker = new BrokerQueries({ brokers: [grpc], deadlineMs: 30_000 });
  onTestFinished(() => broker.close());
  return broker;
}

/** Every report of a host, or undefined if the response is partial. */
export async function historyOf(
  broker: BrokerQueries,
  hostId: string,
  range = { start: HISTORY_START, end: NOW + HOUR },
): Promise<PlainReport[] | undefined> {
  const when = { $case: 'range', value: range } as const;
  const reply = await broker.getMetrics({ hostId, when, metrics: [], limit: 0 });
  return reply.completeness?.partial === true ? undefined : reportsOfResponse(reply).map(toPlain);
}

function byHost(reports: readonly PlainReport[]): [string, PlainReport[]][] {
  const hostIds = new Set(reports.map(({ hostId }) => hostId));
  const sorted = reports.toSorted((a, b) => a.timestamp - b.timestamp);
  return Array.from(hostIds, (id) => [id, sorted.filter(({ hostId }) => hostId === id)]);
}

/** The first response that claims to be complete must have exactly the acknowledged reports. */
export async function expectAcknowledged(broker: BrokerQueries, fixture: Fixture): Promise<void> {
  for (const [hostId, expected] of byHost(fixture.acknowledged)) {
    expect(await vi.waitUntil(() => historyOf(broker, hostId), WAIT)).toEqual(expected);
    const { labels, latestTimestamp } = await broker.getHost({ hostId });
    expect({ hostId, labels, latestTimestamp }).toEqual({
      hostId,
      labels: expected.findLast((report) => report.labels !== undefined)?.labels ?? {},
      latestTimestamp: expected.at(-1)?.timestamp,
    });
  }
  for (const hostId of fixture.absentHosts)
    await expect(historyOf(broker, hostId)).rejects.toMatchObject({ code: 'not_found' });
}

/** The agent delivers its buffer some time after the start. */
export async function expectBuffered(broker: BrokerQueries, fixture: Fixture): Promise<void> {
  for (const [hostId, expected] of byHost(fixture.buffered))
    await expect.poll(() => historyOf(broker, hostId), WAIT).toEqual(expected);
}

/**
 * Hourly steps of each host and of the fleet match the acknowledged reports.
 * @param tier the tier that must answer for a host, if the release stored summaries.
 */
export async function expectSummaries(broker: BrokerQueries, fixture: Fixture, tier?: string): Promise<void> {
  const range = { start: HISTORY_START, end: HISTORY_START + 2 * HOUR };
  const maxima = (hostId: string): number[] =>
    [range.start, range.start + HOUR].map((start) => {
      const inHour = fixture.acknowledged.filter(
        (report) => report.hostId === hostId && report.timestamp >= start && report.timestamp < start + HOUR,
      );
      return Math.max(...inHour.map(({ metrics }) => metrics.load1 as number));
    });
  for (const hostId of HISTORY_HOSTS) {
    const steps = { seconds: HOUR, aggregations: [{ metric: 'load1', function: 'max' }] };
    const when = { $case: 'range', value: range } as const;
    const reply = await broker.getMetrics({ hostId, when, metrics: ['load1'], limit: 0, steps });
    expect(reportsOfResponse(reply).map((step) => toPlain(step).metrics.load1)).toEqual(maxima(hostId));
    if (tier !== undefined) expect(reply.tier).toBe(tier);
  }
  const request = { metric: 'load1', range, stepSeconds: HOUR, function: 'max', together: 'sum', labels: {} };
  const { steps } = await broker.aggregateHosts(request);
  const sums = [0, 1].map((hour) => HISTORY_HOSTS.reduce((sum, id) => sum + (maxima(id)[hour] as number), 0));
  expect(steps.map(({ value }) => value)).toEqual(sums);
}
