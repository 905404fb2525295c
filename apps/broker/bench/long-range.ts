/** Measures reading one metric of one host over the whole default retention. */
import { MetricSelection, ReportAggregator } from '@ringwatch/metrics';
import { madeUpReports, madeUpSchema } from '@ringwatch/metrics/fake';
import type { RedisHistory } from '@ringwatch/metrics-store';
import { HourQuery, type StorageTarget } from '@ringwatch/replica';
import { LOG, RETENTION_MS, summarise, type Print } from './fleets.ts';

const HOUR = 3_600;
const STEP_SECONDS = 10;
const WRITTEN_TOGETHER = 8_640;
const READS = 31;
const TARGETS = { reports: 80, hours: 10 };

export async function printLongRange(
  store: RedisHistory,
  now: number,
  days: number,
  print: Print,
): Promise<void> {
  const end = Math.floor(now / HOUR) * HOUR;
  const hours = days * 24;
  const start = end - hours * HOUR;
  const rows = (end - start) / STEP_SECONDS;
  const reports = madeUpReports({ host: 1, start, rows, stepSeconds: STEP_SECONDS });
  for (let from = 0; from < rows; from += WRITTEN_TOGETHER)
    await store.write(reports.slice(from, from + WRITTEN_TOGETHER), { retentionMs: RETENTION_MS });
  await summarise(store, { hostIds: ['host-1'], partitions: 1, start, end });
  const selected = (i: number): MetricSelection => new MetricSelection([madeUpSchema.keys[i] as string]);
  const whole = await medianOf(async (i) => {
    const found = await store.range('host-1', start, end, rows + 1, selected(i));
    return found.reports.length === rows;
  });
  print(`${days} days of one metric`, whole, 'ms p50', 'target', TARGETS.reports);
  const summaries = store.summariesOf(0, LOG);
  const target = { summaries, retentionMs: () => RETENTION_MS } as unknown as StorageTarget;
  const query = new HourQuery({
    placeOf: () => ({ target, mark: () => undefined }),
    logged: { neededFor: () => 0 },
    forgotten: new Map(),
    nowMs: Date.now,
  });
  const steps = await medianOf(async (i) => {
    const aggregator = new ReportAggregator({ stepSeconds: HOUR });
    const spans = await query.spans('host-1', start, end, selected(i));
    for (const hour of spans[0]?.hours ?? []) aggregator.join({ ...hour, hostId: '', timestamp: hour.start });
    return spans[0]?.hours?.length === hours;
  });
  print(`${days} days of one metric in steps of an hour`, steps, 'ms p50', 'target', TARGETS.hours);
}

async function medianOf(read: (turn: number) => Promise<boolean>): Promise<number> {
  const took: number[] = [];
  for (let i = 0; i < READS; i++) {
    const begunMs = performance.now();
    if (!(await read(i))) throw new Error('the read returned incomplete data');
    took.push(performance.now() - begunMs);
  }
  return took.sort((a, b) => a - b)[READS >> 1] as number;
}
