/** Passes selected series to the kernels. Hot path: it is synchronous, and allocates nothing per series. */
import { SampleTable, type Progress, type RangeSpec } from '@ringwatch/top-k';
import type { CounterNameCheck } from '../functions/counter-names.ts';
import { NO_LABELS } from '../labels.ts';
import { METRIC_NAME } from '../matcher.ts';
import type { Labels, Series, SeriesTable } from '../series-source.ts';
import { SERIES_WORK, WORK_PER_CHECKPOINT, type Grid } from './evaluation.ts';
import { emptySeries } from './step-series.ts';
import { latestAtSteps, toSamples, withoutMarkers } from './select.ts';

/** Calls a kernel for the next steps of a column. */
export type RunColumn = (table: SeriesTable, column: number, spec: RangeSpec, progress: Progress) => void;

const NO_SAMPLES = new Float64Array(0);

export class KernelCursor {
  readonly #single = new SingleSeries();
  readonly #progress: Progress = { step: 0, hasValue: false };
  /** Overlapping ranges visit a sample several times. */
  readonly #visitsPerSample: number;
  #inputs: readonly (SeriesTable | Series)[] = [];
  #input = 0;
  /** Undefined until the current input is opened. */
  #table: SeriesTable | undefined;
  #tableSpec: RangeSpec;
  #column = 0;

  /** @param instants the times of an instant selector; undefined for a range function. */
  constructor(
    private readonly spec: RangeSpec,
    private readonly instants: Grid | undefined,
    private readonly counterNames: CounterNameCheck | undefined,
  ) {
    this.#tableSpec = spec;
    this.#visitsPerSample = Math.min(spec.steps, Math.ceil(spec.rangeMs / spec.stepMs));
  }

  get isDone(): boolean {
    return this.#input === this.#inputs.length;
  }

  begin(inputs: readonly (SeriesTable | Series)[]): void {
    this.#inputs = inputs;
    this.#input = 0;
  }

  /** Returns and skips the next input if it has histograms, which the kernels cannot evaluate. */
  takeHistogramSeries(): Series | undefined {
    const input = this.#inputs[this.#input];
    if (input === undefined || !hasHistograms(input)) return undefined;
    this.#input++;
    return input;
  }

  /**
   * Continues for a bounded amount of work, so that the caller can pause, or up to a series with histograms.
   * @returns the work done.
   */
  advance(run: RunColumn): number {
    let work = 0;
    while (work < WORK_PER_CHECKPOINT && !this.isDone) {
      const input = this.#inputs[this.#input] as SeriesTable | Series;
      if (hasHistograms(input)) break;
      this.#table ??= this.#open(input);
      if (this.#column < this.#table.size) work += this.#runColumn(this.#table, run);
      if (this.#column < this.#table.size) continue;
      this.#table = undefined;
      this.#column = 0;
      this.#input++;
    }
    return work;
  }

  #runColumn(table: SeriesTable, run: RunColumn): number {
    const progress = this.#progress;
    const { steps } = this.spec;
    run(table, this.#column, this.#tableSpec, progress);
    if (progress.step < steps) return WORK_PER_CHECKPOINT;
    if (progress.hasValue && this.counterNames?.isDone === false)
      this.counterNames.check(table.label(this.#column, METRIC_NAME));
    progress.step = 0;
    progress.hasValue = false;
    this.#column++;
    return SERIES_WORK + steps + Math.min(table.samples.rows * this.#visitsPerSample, WORK_PER_CHECKPOINT);
  }

  /** The kernels know no staleness markers, so a series that has one is rewritten without them. */
  #open(input: SeriesTable | Series): SeriesTable {
    const { spec, instants } = this;
    this.#tableSpec = spec;
    if ('samples' in input) return input;
    if (input.isReduced) this.#tableSpec = { ...spec, function: 'last_over_time', rangeMs: 1 };
    if (input.stale?.includes(1) !== true) return this.#single.hold(input);
    if (instants === undefined) return this.#single.hold(withoutMarkers(input));
    const stepped = latestAtSteps(input, instants, spec.rangeMs, 'values') ?? emptySeries(input.labels, 0);
    this.#tableSpec = { ...spec, rangeMs: 1 };
    return this.#single.hold(toSamples(stepped, instants));
  }
}

function hasHistograms(input: SeriesTable | Series): input is Series & { histograms: object } {
  return (input as Partial<Series>).histograms !== undefined;
}

class SingleSeries implements SeriesTable {
  readonly samples = new SampleTable(NO_SAMPLES, NO_SAMPLES);
  readonly size = 1;
  readonly hasLabelSets = true;
  #labels = NO_LABELS;

  hold({ labels, timestamps, values, counts }: Series): this {
    this.#labels = labels;
    this.samples.replace(timestamps, values, counts);
    return this;
  }

  labels(): Labels {
    return this.#labels;
  }

  label(_column: number, name: string): string | undefined {
    return this.#labels[name];
  }
}
