/** Selects the samples between summaries in bounded memory. */
import { toSpan } from '../../model/hours.ts';
import { hasOverlappedRun } from '../../model/rolled-series.ts';
import type { RawPiece } from '../../port/summary-batch.ts';
import { createBatch, type Batch } from '../batch.ts';
import type { SourceContext } from '../source-context.ts';
import type { BatchStream, SeriesRequest, SourceRead, SummaryHints } from '../source.ts';

/** One scan holds at most this many samples of a host, so that a long range needs little memory. */
const SLAB_SAMPLES_MAX = 2_000_000;
/** The bytes that a sample may take in a growing column, with a margin for a wrong estimate. */
const SLAB_BYTES_PER_SAMPLE = 64;
/** Slabs begin whole minutes apart, so that they cut no minute rollup unless the range does. */
const MINUTE_SECONDS = 60;

type Slab = Omit<RawPiece, 'kind'>;

/** Selects a range in slabs, and jumps over the stretches without reports. */
export async function* selectSlabs(
  read: SourceRead<SeriesRequest>,
  hints: SummaryHints,
  { hostIds, ...piece }: Slab,
): BatchStream {
  const { sampleRange = piece, cohort, metrics } = hints;
  const { isFull = () => false } = read.feedback;
  const { context, request } = read;
  const end = Math.min(piece.end, sampleRange.end);
  const samples = Math.min(SLAB_SAMPLES_MAX, context.limits.memoryBytesMax / SLAB_BYTES_PER_SAMPLE);
  const slabSeconds = Math.max(MINUTE_SECONDS, floorMinutes(samples / cohort.samplesPerSecond));
  for (let start = Math.max(piece.start, sampleRange.start); start < end && !isFull();) {
    const exactRange = { start, end: Math.min(end, start + slabSeconds) };
    let hasSamples = false;
    const slab = { ...request, ...toSpan(exactRange), exactRange, hostIds };
    for await (const batches of read.selectWrapped(slab)) {
      hasSamples ||= batches.some(({ series }) =>
        series.some(({ values, condensed }) => values.length > 0 || condensed !== undefined),
      );
      if (batches.some((batch) => findOverlapped(batch).length > 0))
        yield* replaceOverlapped(read, slab, batches);
      else yield batches;
    }
    start = exactRange.end;
    if (hasSamples || start >= end) continue;
    const first = await findFirstTimestamp(context, metrics, { start, end, hostIds });
    start = first < end ? Math.min(first, start + floorMinutes(first - start)) : end;
  }
}

/** Returns the keys of the series in which two sources have data within one condensed run. */
function findOverlapped({ series, unit }: Batch): string[] {
  return series.filter((one) => hasOverlappedRun(one, unit === 's' ? 1_000 : 1)).map(({ key }) => key);
}

/** Selects the samples of these series: no source condenses a request that names keys. */
async function* replaceOverlapped(
  read: SourceRead<SeriesRequest>,
  slab: SeriesRequest,
  batches: readonly Batch[],
): BatchStream {
  for (const batch of batches) {
    const metrics = findOverlapped(batch);
    yield [
      createBatch(
        batch,
        batch.series.filter(({ key }) => !metrics.includes(key)),
      ),
    ];
    if (metrics.length === 0) continue;
    const request = { ...slab, hostIds: [batch.host.hostId], metrics, reportTimes: undefined };
    for await (const found of read.selectWrapped(request))
      yield found.map((one) =>
        createBatch(
          one,
          one.series.filter(({ key }) => metrics.includes(key)),
        ),
      );
  }
}

function floorMinutes(seconds: number): number {
  return Math.floor(seconds / MINUTE_SECONDS) * MINUTE_SECONDS;
}

/** The timestamp of the first report of any of the hosts in the range, or its end if there is none. */
async function findFirstTimestamp(
  context: SourceContext,
  metrics: readonly string[],
  { start, end, hostIds }: Slab,
): Promise<number> {
  const ranges = hostIds.map((hostId) => ({ hostId, partition: context.partitionOf(hostId), start, end }));
  let first = end;
  for await (const batch of context.read('reports', { ranges, metrics, pick: 'first', limit: 1 }, hostIds))
    for (const { reports } of batch.results) first = Math.min(first, reports.rows[0]?.timestamp ?? end);
  return first;
}
