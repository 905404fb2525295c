/** Runs selectors, common range functions and their aggregation in the C++ kernels of `@ringwatch/top-k`. */
import {
  RANGE_FUNCTIONS,
  STEPS_MAX,
  type GroupFunction,
  type RangeFunction,
  type Totals,
} from '@ringwatch/top-k';
import { CounterNameCheck } from '../functions/counter-names.ts';
import { slideOverHistograms } from '../functions/histogram-slider.ts';
import { WINDOW_FUNCTIONS } from '../functions/window-functions.ts';
import type { SelectRequest, Series, SeriesTable } from '../series-source.ts';
import { unwrap, type Expression, type RangeSelector, type Selector } from '../syntax/ast.ts';
import { isFull, type Evaluation, type Grid, type VectorStream } from './evaluation.ts';
import { emptySeries, type StepSeries } from './step-series.ts';
import { KernelCursor, type RunColumn } from './kernel-cursor.ts';
import { instantRequest, latestSamplesAtSteps, selectRequest, withoutMarkers } from './select.ts';

export class KernelPlan {
  private readonly request: SelectRequest;

  private readonly cursor: KernelCursor;

  /** Evaluates a series that has histograms, in place of the kernels. */
  private readonly bypass: (series: Series) => Promise<StepSeries>;

  private constructor(
    private readonly evaluation: Evaluation,
    name: RangeFunction,
    argument: Expression,
    grid: Grid,
  ) {
    const node = unwrap(argument) as Selector | RangeSelector;
    const isInstant = node.kind === 'selector';
    const ends = evaluation.shifted(grid, node);
    const rangeMs = isInstant ? evaluation.settings.lookbackMs : evaluation.durationMs(node.range);
    this.request = isInstant
      ? instantRequest(node, ends, rangeMs, evaluation)
      : selectRequest(node.selector, ends, rangeMs, { function: name, notes: evaluation });
    const spec = { function: name, steps: ends.count, startMs: ends.startMs, stepMs: ends.stepMs, rangeMs };
    const counterNames =
      WINDOW_FUNCTIONS[name]?.isForCounters === true ? new CounterNameCheck(evaluation, argument) : undefined;
    this.cursor = new KernelCursor(spec, isInstant ? ends : undefined, counterNames);
    const call = { name, argument, position: argument.position, grid, ends, rangeMs, counterNames };
    this.bypass = isInstant
      ? (series) => latestSamplesAtSteps(evaluation, series, ends, rangeMs, node)
      : (series) => slideOverHistograms(evaluation, call, withoutMarkers(series));
  }

  /** Returns undefined unless `node` is a selector or range function that the kernels can evaluate. */
  static of(evaluation: Evaluation, node: Expression, grid: Grid): KernelPlan | undefined {
    if (!evaluation.settings.usesKernels || grid.count > STEPS_MAX) return undefined;
    if (node.kind === 'selector') return new KernelPlan(evaluation, 'last_over_time', node, grid);
    if (node.kind !== 'call') return undefined;
    const [name, argument] = [RANGE_FUNCTIONS.find((one) => one === node.name), node.args[0]];
    if (name === undefined || argument === undefined || unwrap(argument).kind !== 'range') return undefined;
    return new KernelPlan(evaluation, name, argument, grid);
  }

  /** The result of each series, with its metric name. */
  async *series(): VectorStream {
    let batch: StepSeries[] = [];
    let result: StepSeries;
    const run: RunColumn = (table, column, spec, progress) => {
      if (progress.step === 0) result = emptySeries(table.labels(column), spec.steps);
      table.samples.apply(column, spec, result, progress);
      if (progress.step === spec.steps && progress.hasValue) batch.push(result);
    };
    for await (const inputs of this.#inputs()) {
      this.cursor.begin(inputs);
      while (!this.cursor.isDone) {
        const pause = this.evaluation.work(this.cursor.advance(run));
        if (pause !== undefined) await pause;
        const bypassed = this.cursor.takeHistogramSeries();
        const stepped = bypassed && (await this.bypass(bypassed));
        if (stepped?.present.includes(1) === true) batch.push(stepped);
        if (!isFull(batch)) continue;
        yield batch;
        batch = [];
      }
    }
    if (batch.length > 0) yield batch;
  }

  /**
   * Adds the result of each series to the totals of its group, without allocating the result.
   * @param addBypassed receives the result of each series that has histograms.
   */
  async fold(
    reduction: GroupFunction,
    totalsOf: (table: SeriesTable, column: number) => Totals,
    addBypassed: (series: StepSeries) => Promise<void>,
  ): Promise<void> {
    const run: RunColumn = (table, column, spec, progress) =>
      table.samples.fold(column, spec, reduction, totalsOf(table, column), progress);
    for await (const inputs of this.#inputs()) {
      this.cursor.begin(inputs);
      while (!this.cursor.isDone) {
        const pause = this.evaluation.work(this.cursor.advance(run));
        if (pause !== undefined) await pause;
        const bypassed = this.cursor.takeHistogramSeries();
        if (bypassed !== undefined) await addBypassed(await this.bypass(bypassed));
      }
    }
  }

  #inputs(): AsyncIterable<readonly (SeriesTable | Series)[]> {
    const { source, signal } = this.evaluation.settings;
    return source.selectTables?.(this.request, signal) ?? source.select(this.request, signal);
  }
}
