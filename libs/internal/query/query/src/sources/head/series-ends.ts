/**
 * Adds a staleness marker where a series of an agent has ended: at the first report that lacks the series
 * although its source is complete. Only instant selectors need the markers, so they are derived, not stored.
 */
import { SOURCE_BY_METRIC } from '@ringwatch/metrics';
import { METRIC_NAME, type Labels } from '@ringwatch/promql';
import { firstAbove } from '@ringwatch/promql/internal';
import type { SampleBuffer, Samples, TimeSpan } from '@ringwatch/series-index';
import type { HostOrigin } from './host-origin.ts';

/** The ends of one host's series within one request. */
export class SeriesEnds {
  /** The times of the reports in which a source was complete, by the id of the series that says so. */
  readonly #completeTimes = new Map<number, Float64Array>();

  constructor(
    private readonly host: HostOrigin,
    private readonly span: TimeSpan,
    private readonly buffer: SampleBuffer,
  ) {}

  /** @param samples have no markers. */
  mark(labels: Labels, samples: Samples): Samples {
    const source = SOURCE_BY_METRIC.get(labels[METRIC_NAME] ?? '');
    const completeId = source === undefined ? undefined : this.host.completeIds?.get(source);
    if (completeId === undefined || !this.#mayLackReports(samples.timestamps)) return samples;
    return insertMarkers(samples, this.#readCompleteTimes(completeId));
  }

  /** Hot path: most series are in every report, and need no further read. */
  #mayLackReports(timestamps: Float64Array): boolean {
    const { newest, intervalMs } = this.host.latest;
    const untilMs = Math.min(this.span.endMs, Math.round(newest * 1_000));
    if (untilMs - (timestamps.at(-1) as number) >= intervalMs) return true;
    for (let row = 1; row < timestamps.length; row++)
      if ((timestamps[row] as number) - (timestamps[row - 1] as number) > intervalMs) return true;
    return false;
  }

  #readCompleteTimes(id: number): Float64Array {
    const known = this.#completeTimes.get(id);
    if (known !== undefined) return known;
    const samples = this.host.head.read(id, this.span, this.buffer);
    const times = samples?.timestamps.filter((_, row) => samples.values[row] === 1) ?? new Float64Array(0);
    this.#completeTimes.set(id, times);
    return times;
  }
}

function insertMarkers(samples: Samples, completeTimes: Float64Array): Samples {
  const timestamps: number[] = [];
  const values: number[] = [];
  const stale: number[] = [];
  let next = firstAbove(completeTimes, samples.timestamps[0] as number);
  for (const [row, timeMs] of samples.timestamps.entries()) {
    timestamps.push(timeMs);
    values.push(samples.values[row] as number);
    stale.push(0);
    while ((completeTimes[next] ?? Infinity) <= timeMs) next++;
    const completeMs = completeTimes[next] ?? Infinity;
    if (completeMs >= (samples.timestamps[row + 1] ?? Infinity)) continue;
    timestamps.push(completeMs);
    values.push(Number.NaN);
    stale.push(1);
  }
  if (timestamps.length === samples.timestamps.length) return samples;
  return {
    timestamps: Float64Array.from(timestamps),
    values: Float64Array.from(values),
    stale: Uint8Array.from(stale),
  };
}
