/** Collects the exponential histograms of one request. */
import {
  HistogramWriter,
  RequestBudget,
  type HistogramLimits,
  type RequestHistograms,
} from '@ringwatch/samples';
import { HistogramDeltas, type HistogramSample } from './delta-sums.ts';
import { createZeroHistogram, toHistogram } from './exponential-point.ts';
import type { DataPoint } from './messages.ts';

type Position = Omit<HistogramSample, 'histogram'>;

export class ExponentialSamples {
  readonly #writer: HistogramWriter;
  readonly #deltas: HistogramDeltas;
  /** Bounds the keys of the data points. The writer bounds their cells. */
  readonly #budget = new RequestBudget();
  #points = 0;

  constructor(private readonly limits: HistogramLimits) {
    this.#writer = new HistogramWriter(limits);
    this.#deltas = new HistogramDeltas(limits);
  }

  /** @param point a valid point, or undefined for a staleness marker. */
  addPoint(position: Position, point: DataPoint | undefined, isDelta: boolean): void {
    this.#budget.charge(1, position.key.length);
    this.#points++;
    const sample = { ...position, histogram: point && toHistogram(point, isDelta, this.limits.schemaMax) };
    if (isDelta) this.#deltas.add(sample);
    else this.#write(sample);
  }

  addZero(position: Position): void {
    this.#write({ ...position, histogram: createZeroHistogram(this.limits.schemaMax) });
  }

  finish(): RequestHistograms | undefined {
    for (const sample of this.#deltas.list()) this.#write(sample);
    return this.#writer.finish();
  }

  /** A sample is one data point, unless it is a sum of deltas or a zero. The result is then an estimate. */
  countRefusedPoints({ written, refused }: { readonly written: number; readonly refused: number }): number {
    return written === 0 ? this.#points : Math.min(refused, this.#points);
  }

  #write({ hostId, key, timeMs, histogram }: HistogramSample): void {
    if (histogram === undefined) this.#writer.addStale(hostId, key, timeMs);
    else this.#writer.add(hostId, key, timeMs, histogram);
  }
}
