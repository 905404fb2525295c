/** Measures aggregations over all hosts, which are served from window summaries. */
import { mergeTotals, MetricSelection, combineSeries, type Report, type StepTotal } from '@ringwatch/metrics';
import { madeUpReports, madeUpSchema } from '@ringwatch/metrics/fake';
import type { RedisHistory } from '@ringwatch/metrics-store';
import type { HostRecord } from '@ringwatch/partition';
import { FleetQuery, type StorageTarget } from '@ringwatch/replica';

export const LOG = 'bench';
/** One day longer than the longest query, so that nothing expires during the run. */
export const RETENTION_MS = 16 * 86_400_000;
const HOUR = 3_600;
const WINDOW = 600;
const STEP_SECONDS = 10;
const PARTITIONS = 64;
/** The number of distinct histories, which hosts reuse. */
const HISTORIES = 50;
const WRITTEN_TOGETHER = 100;
const READS = 21;
/** Target latency in milliseconds, by number of hosts. */
const TARGETS = new Map([
  [1_000, 30],
  [10_000, 50],
]);

export interface SummarisedSpan {
  readonly hostIds: readonly string[];
  readonly partitions: number;
  /** Unix seconds, aligned to windows. */
  readonly start: number;
  readonly end: number;
}

/** Builds the summaries of all windows, as partitions do. */
export async function summarise(store: RedisHistory, span: SummarisedSpan): Promise<void> {
  const { hostIds, partitions, start, end } = span;
  const common = { index: 1, lifetimeMs: RETENTION_MS };
  for (let partition = 0; partition < partitions; partition++) {
    const own = hostIds.filter((_, i) => i % partitions === partition);
    const summaries = store.summariesOf(partition, LOG);
    for (let window = start; window < end; window += WINDOW)
      if (!(await summaries.make({ ...common, window, hostIds: () => own })))
        throw new Error(`window ${window} of partition ${partition} has no summary`);
    const isKnown = (): boolean => true;
    for (let hour = Math.ceil(start / HOUR) * HOUR; hour + HOUR <= end; hour += HOUR)
      if (!(await summaries.makeHour({ ...common, hour, isKnown })))
        throw new Error(`hour ${hour} of partition ${partition} has no rollups`);
  }
}

export type Print = (name: string, value: number, unit: string, against?: string, reference?: number) => void;

/** Prints the latency of averaging one metric over an hour. */
export async function printFleets(
  store: RedisHistory,
  end: number,
  fleets: readonly number[],
  print: Print,
): Promise<void> {
  const start = Math.floor(end / HOUR - 1) * HOUR;
  const histories = Array.from({ length: HISTORIES }, (_, host) =>
    madeUpReports({ host, start, rows: HOUR / STEP_SECONDS, stepSeconds: STEP_SECONDS }),
  );
  const hostIds: string[] = [];
  for (const count of fleets) {
    while (hostIds.length < count) {
      const some = Array.from({ length: WRITTEN_TOGETHER }, (_, i) => `web-${hostIds.length + i}`);
      const reports = some.flatMap((hostId, i): Report[] =>
        (histories[i % HISTORIES] as Report[]).map((report) => ({ ...report, hostId })),
      );
      await store.write(reports, { retentionMs: RETENTION_MS });
      hostIds.push(...some);
    }
    const begunMs = performance.now();
    await summarise(store, { hostIds, partitions: PARTITIONS, start, end: start + HOUR });
    const madeMs = (performance.now() - begunMs) / (HOUR / WINDOW);
    print(`summary of a window of ${count} hosts`, madeMs, 'ms');
    const took: number[] = [];
    for (let i = 0; i < READS; i++) took.push(await timeOfAverage(store, hostIds, start, i));
    print(
      `1 hour of ${count} hosts`,
      took.sort((a, b) => a - b)[READS >> 1] as number,
      'ms p50',
      'target',
      TARGETS.get(count),
    );
  }
}

async function timeOfAverage(
  store: RedisHistory,
  hostIds: readonly string[],
  start: number,
  turn: number,
): Promise<number> {
  const range = {
    start,
    end: start + HOUR,
    stepSeconds: HOUR,
    windowSeconds: WINDOW,
    budget: { reports: 0 },
    aggregation: 'avg' as const,
    isCounter: false,
    select: new MetricSelection([madeUpSchema.keys[turn % 20] as string]),
  };
  const fleets = Array.from({ length: PARTITIONS }, (_, partition) => {
    const hosts = hostIds.filter((_id, i) => i % PARTITIONS === partition);
    const summaries = {
      read: (...asked: [readonly number[], MetricSelection]) =>
        store.summariesOf(partition, LOG).read(...asked),
    };
    const target = { summaries, retentionMs: () => RETENTION_MS } as unknown as StorageTarget;
    const fleet = new FleetQuery({
      query: { range: async () => ({ reports: [], nextStart: undefined, missing: [], stalenessMs: 0 }) },
      placeOf: () => ({ target, mark: () => undefined }),
      logged: { neededFor: () => 0 },
      nowMs: Date.now,
      defer: setImmediate,
    });
    return { fleet, hosts: hosts.map((hostId) => ({ hostId, sinceIndex: 0 }) as HostRecord) };
  });
  const begunMs = performance.now();
  const answers = await Promise.all(fleets.map(({ fleet, hosts }) => fleet.totals({ ...range, hosts })));
  const total = answers
    .map(({ totals }) => totals.get(start))
    .reduce((a, b) => mergeTotals(a, b)) as StepTotal;
  const tookMs = performance.now() - begunMs;
  if (total.series !== hostIds.length || !(combineSeries(total, 'avg') > 0))
    throw new Error(`${total.series} series`);
  return tookMs;
}
