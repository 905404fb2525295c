/** Reduces the frequent reports of a raw block to rollups of at most a minute. */
import { isCounter, roundSums, type Rollup } from '@ringwatch/metrics';
import type { BlockInfo } from '../format/block-index.ts';
import { MINUTE_MS } from '../format/minute-blocks.ts';
import { fromRollups } from '../format/rollup-rows.ts';
import { ALL_TIME, columnOf, REPORTS_KEY, type BlockSeries } from '../format/series.ts';
import type { BlockReader } from '../read/block-reader.ts';
import { BlockScan } from '../read/block-scan.ts';
import { readAllSeries } from './all-series.ts';

/** With longer intervals, rollups would add more than a third to the size of the samples. */
const INTERVAL_MS_MAX = 3_000;
/** Two larger values could have an infinite sum. */
const SUMMAND_MAX = Number.MAX_VALUE / MINUTE_MS;

/** Ignores the block's tombstones, because a reader applies them to both blocks. */
export async function* rollUpMinutes(reader: BlockReader, info: BlockInfo): AsyncGenerator<BlockSeries> {
  const block = { ...info, tombstones: [] };
  const hostIds = [...(await reader.hosts(block)).reported.keys()].sort();
  const scan = new BlockScan(reader, [block], ALL_TIME);
  const frequent = new Set<string>();
  for await (const batch of scan.read(
    await scan.find({ hostIds: { reported: hostIds }, names: [REPORTS_KEY] }),
  ))
    for (const { id, times } of batch) if (isFrequent(times)) frequent.add(id.hostId);
  if (frequent.size === 0) return;
  const accepts = ({ origin, hostId, key }: BlockSeries['id']): boolean =>
    origin === 'reported' && key !== REPORTS_KEY && frequent.has(hostId);
  // The series of a host share their array of times.
  const rounded = new WeakMap<Float64Array, Float64Array>();
  for await (const series of readAllSeries(reader, [block], ALL_TIME, accepts)) {
    const timesMs = rounded.getOrInsertComputed(series.times, toMilliseconds);
    const { times, columns } = fromRollups(splitIntoRollups(series, timesMs));
    yield {
      id: { ...series.id, valueType: 'rollup' },
      times: times.map((timeMs) => timeMs / 1_000),
      columns,
    };
  }
}

function toMilliseconds(seconds: Float64Array): Float64Array {
  return seconds.map((time) => Math.round(time * 1_000));
}

/** Gaps do not count, so a host that was down for most of the block keeps its rollups. */
function isFrequent(times: Float64Array): boolean {
  let minutes = 0;
  let untilMs = -Infinity;
  for (const time of times) {
    if (time * 1_000 <= untilMs) continue;
    untilMs = minuteEndMs(time * 1_000);
    minutes++;
  }
  return times.length * INTERVAL_MS_MAX >= minutes * MINUTE_MS;
}

/**
 * Hot path. A fall of a counter begins a new rollup, so that rates need only the first and the last values.
 * As in a query, NaN is no sample, and the first sample of a millisecond wins.
 */
function splitIntoRollups(series: BlockSeries, timesMs: Float64Array): Rollup[] {
  const values = columnOf(series, 0);
  const ofCounter = isCounter(series.id.key);
  const rollups: Rollup[] = [];
  for (let row = 0; row < values.length;) {
    const first = values[row] as number;
    const firstMs = timesMs[row] as number;
    row++;
    if (Number.isNaN(first)) continue;
    const untilMs = isHuge(first) ? firstMs : minuteEndMs(firstMs);
    let lastMs = firstMs;
    let last = first;
    let min = first;
    let max = first;
    let sum = first;
    let count = 1;
    for (; row < values.length; row++) {
      const value = values[row] as number;
      const timeMs = timesMs[row] as number;
      if (Number.isNaN(value) || timeMs === lastMs) continue;
      if (timeMs > untilMs || isHuge(value) || (ofCounter && value < last)) break;
      if (value < min) min = value;
      if (value > max) max = value;
      lastMs = timeMs;
      last = value;
      sum += value;
      count++;
    }
    const staleMs = Number.NaN;
    const rollup = {
      firstMs,
      lastMs,
      staleMs,
      count,
      first,
      last,
      min,
      max,
      sum,
      falls: 0,
      loss: 0,
      dips: 0,
    };
    if (count > 1) roundSums(rollup, ofCounter);
    rollups.push(rollup);
  }
  return rollups;
}

function isHuge(value: number): boolean {
  return Math.abs(value) > SUMMAND_MAX && Number.isFinite(value);
}

function minuteEndMs(timeMs: number): number {
  return Math.ceil(timeMs / MINUTE_MS) * MINUTE_MS;
}
