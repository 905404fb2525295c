/** Reduces a raw series to its hourly aggregates. */
import { isCounter, joinStats, summariseValues } from '@ringwatch/metrics';
import { appendSamples, roundSums, type Rollup } from '@ringwatch/samples';
import { fromRollups, fromSummaries, toSampleSeries } from '../format/rollup-rows.ts';
import { bisect, columnOf, REPORTS_KEY, type BlockSeries, type Rows } from '../format/series.ts';

const HOUR_SECONDS = 3_600;

/** @param windowSeconds reports are summarised by window first, as the summaries of a store are. */
export function rollUp(series: BlockSeries, windowSeconds: number): BlockSeries {
  const { id } = series;
  if (id.origin === 'reported') {
    const hours = id.key === REPORTS_KEY ? countReports(series) : summariseHours(series, windowSeconds);
    return { id: { ...id, valueType: 'summary' }, ...fromSummaries(hours) };
  }
  const rollups: Rollup[] = [];
  const ofCounter = isCounter(id.key);
  appendSamples(rollups, toSampleSeries(series));
  for (const rollup of rollups) roundSums(rollup, ofCounter);
  return { id: { ...id, valueType: 'rollup' }, ...fromRollups(rollups) };
}

function countReports({ times }: Rows): Map<number, [number]> {
  return new Map(Array.from(splitByTime(times, HOUR_SECONDS), ({ start, from, to }) => [start, [to - from]]));
}

function summariseHours(series: BlockSeries, windowSeconds: number): Map<number, Float64Array> {
  const values = columnOf(series, 0);
  const ofCounter = isCounter(series.id.key);
  const hours = new Map<number, Float64Array>();
  const seconds = HOUR_SECONDS % windowSeconds === 0 ? windowSeconds : HOUR_SECONDS;
  for (const { start, from, to } of splitByTime(series.times, seconds)) {
    const stats = summariseValues(values.subarray(from, to), ofCounter);
    const hour = start - (start % HOUR_SECONDS);
    const known = hours.get(hour);
    if (known === undefined) hours.set(hour, stats);
    else joinStats(known, 0, stats, 0, ofCounter);
  }
  return hours;
}

/** Yields the rows of each interval that has any. */
function* splitByTime(
  times: Float64Array,
  seconds: number,
): Generator<{ start: number; from: number; to: number }> {
  for (let from = 0; from < times.length;) {
    const start = Math.floor((times[from] as number) / seconds) * seconds;
    const to = bisect(times.length, (row) => (times[row] as number) >= start + seconds);
    yield { start, from, to };
    from = to;
  }
}
