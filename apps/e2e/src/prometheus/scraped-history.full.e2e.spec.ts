/**
 * A real Prometheus scrapes hosts that change their labels, lose programs and go down. Each successful scrape
 * then becomes a report with the same time, labels and values, and both servers get the same queries.
 *
 * The results may differ only at the end of a series, which Prometheus sees at its next scrape:
 *
 * 1. After the last report, `up` stays 1 for three intervals, and the other series stay for a minute.
 * 2. After a change of labels, the old series last until the first report with the new labels.
 */
// @module-tag prometheus
import { formatLabels } from '@ringwatch/promql';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { startPrometheus, type Server } from '../../../../tools/services/index.mjs';
import type { RangeMs } from '../ageing/fleet-model.ts';
import { sendReports } from '../storage/ages/history-system.ts';
import type { HostReport } from '../storage/ages/history.ts';
import { send } from './api-client.ts';
import { resultOf } from './compare-responses.ts';
import { QuerySystem } from './query-system.ts';
import { programs, programsNote, required } from './reference-programs.ts';
import { DOWN_HOST, INTERVAL_MS, ScrapedHosts } from './scraped-hosts.ts';

const SEED = Number(process.env['SEED'] ?? 1);
const STEP_MS = 250;
const UP_DELAY_MS = 3 * INTERVAL_MS;
const END_DELAY_MS = 60_000;
/** Prometheus dates the end of a removed target an interval after its last scrape, with some jitter. */
const RELABEL_DELAY_MS = 2 * INTERVAL_MS;

/** By the labels of a series and the time of a step. */
type Values = Map<string, { readonly timeMs: number; readonly value: number }>;

describe.skipIf(programs.reason !== undefined)(`a scraped history, seed ${SEED} (${programsNote})`, () => {
  const hosts = new ScrapedHosts(SEED);
  let prometheus: Server;
  let system: QuerySystem;
  let reports: readonly HostReport[];
  let range: RangeMs;

  beforeAll(async () => {
    prometheus = await required(startPrometheus({ configuration: await hosts.listen() }));
    await hosts.play();
    reports = await hosts.readReports(prometheus.url);
    const ofHosts = [...Map.groupBy(reports, ({ hostId }) => hostId).values()];
    range = {
      startMs: Math.max(...ofHosts.map((own) => (own[0] as HostReport).timeMs)),
      endMs: Math.min(...ofHosts.map((own) => (own.at(-1) as HostReport).timeMs)),
    };
    system = await QuerySystem.start(2);
    await sendReports(system.broker.http, reports);
  });

  afterAll(async () => {
    hosts.close();
    await Promise.all([prometheus?.stop(), system?.stop()]);
  });

  async function evaluate(url: string, query: string, { startMs, endMs } = range): Promise<Values> {
    const params = { query, start: startMs / 1_000, end: endMs / 1_000, step: STEP_MS / 1_000 };
    const response = await send(url, { path: 'query_range', params });
    expect(response.body).toMatchObject({ status: 'success' });
    const values: Values = new Map();
    for (const { metric, values: points = [] } of resultOf(response))
      for (const [seconds, value] of points) {
        const key = `${formatLabels(metric)} ${seconds}`;
        values.set(key, { timeMs: Math.round(seconds * 1_000), value: Number(value) });
      }
    return values;
  }

  async function evaluateBoth(query: string, within = range): Promise<[ours: Values, theirs: Values]> {
    const url = await system.api();
    return Promise.all([evaluate(url, query, within), evaluate(prometheus.url, query, within)]);
  }

  /** Returns the times in which a rule permits a difference. A scrape may also fail on a busy machine. */
  function listDelays(silenceDelayMs: number, hostIds: readonly string[]): RangeMs[] {
    return hostIds.flatMap((hostId) => {
      const own = reports.filter((report) => report.hostId === hostId);
      return own.slice(1).flatMap((next, i) => {
        const last = own[i] as HostReport;
        if (next.labels?.['env'] !== last.labels?.['env'])
          return { startMs: last.timeMs, endMs: Math.max(next.timeMs, last.timeMs + RELABEL_DELAY_MS) };
        if (next.timeMs - last.timeMs < 1.5 * INTERVAL_MS) return [];
        return { startMs: last.timeMs, endMs: Math.min(next.timeMs, last.timeMs + silenceDelayMs) };
      });
    });
  }

  async function evaluateOutside(query: string, delays: readonly RangeMs[]): Promise<object[]> {
    const isCompared = (timeMs: number) =>
      !delays.some(({ startMs, endMs }) => startMs < timeMs && timeMs < endMs);
    const both = (await evaluateBoth(query)).map((values) =>
      Object.fromEntries(
        values
          .entries()
          .filter(([, { timeMs }]) => isCompared(timeMs))
          .map(([key, { value }]) => [key, Number(value.toFixed(6))]),
      ),
    );
    expect(Object.keys(both[1] ?? {}).length).toBeGreaterThan(50);
    return both;
  }

  test.each([
    'program_resident_bytes',
    'sum(program_resident_bytes)',
    'sum by (env) (program_resident_bytes)',
    'count by (env, program) (program_resident_bytes{env=~"prod.*|test"})',
    'sum by (instance) (load1{env!="staging"})',
  ])('%s is equal, except at the end of a series', async (query) => {
    const [ours, theirs] = await evaluateOutside(query, listDelays(END_DELAY_MS, hosts.hostIds));
    expect(ours).toEqual(theirs);
  });

  test('the other hosts are equal while the series of a dead host are delayed', async () => {
    const others = hosts.hostIds.filter((hostId) => hostId !== DOWN_HOST);
    const query = `sum by (env, program) (program_resident_bytes{instance!="${DOWN_HOST}"})`;
    const [ours, theirs] = await evaluateOutside(query, listDelays(END_DELAY_MS, others));
    expect(ours).toEqual(theirs);
  });

  test.each(['up', 'sum by (env) (up)', 'up{env!="production"}'])(
    '%s is equal, except for three intervals after a last report',
    async (query) => {
      const [ours, theirs] = await evaluateOutside(query, listDelays(UP_DELAY_MS, hosts.hostIds));
      expect(ours).toEqual(theirs);
    },
  );

  test.each([
    'sum by (env) (increase(requests_total[20s]))',
    'sum by (env) (sum_over_time(load1[1m]))',
    'count_over_time(program_resident_bytes[10s])',
  ])('%s is always equal', async (query) => {
    const [ours, theirs] = await evaluateOutside(query, []);
    expect(ours).toEqual(theirs);
  });

  test('the series of a dead host end after a minute, and in Prometheus at once', async () => {
    const outage = listDelays(Infinity, [DOWN_HOST]).find(
      ({ startMs, endMs }) => endMs - startMs > END_DELAY_MS,
    );
    const { startMs, endMs } = outage as RangeMs;
    const both = await evaluateBoth(`load1{instance="${DOWN_HOST}"}`, { startMs, endMs: endMs - 1 });
    const [oursMs, theirsMs] = both.map((values) => values.size * STEP_MS);
    expect(oursMs).toBe(END_DELAY_MS);
    expect(theirsMs).toBeLessThan(UP_DELAY_MS);
  });

  test.each(hosts.hostIds)('the availability of %s is equal, apart from the delays', async (hostId) => {
    const lengthMs = range.endMs - range.startMs;
    const query = `avg_over_time(max(up{instance="${hostId}"})[${lengthMs}ms:${STEP_MS}ms])`;
    const both = await evaluateBoth(query, { ...range, startMs: range.endMs });
    const [ours = NaN, theirs = NaN] = both.map((values) => values.values().next().value?.value);
    const delaysMs = listDelays(UP_DELAY_MS, [hostId]).map(({ startMs, endMs }) => endMs - startMs);
    const delayedMs = delaysMs.reduce((sum, one) => sum + one, 0);
    expect(Math.abs(ours - theirs)).toBeLessThanOrEqual(delayedMs / lengthMs);
    expect(theirs < 0.6).toBe(hostId === DOWN_HOST);
  });
});
