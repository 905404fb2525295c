/** Runs selectors, common range functions and their aggregation in the C++ kernels of `@ringwatch/top-k`. */
import {
  RANGE_FUNCTIONS,
  SampleTable,
  STEPS_MAX,
  type GroupFunction,
  type RangeFunction,
  type RangeSpec,
  type Totals,
} from '@ringwatch/top-k/internal';
import { CounterNameCheck } from '../functions/counter-names.ts';
import { WINDOW_FUNCTIONS } from '../functions/window-functions.ts';
import { METRIC_NAME } from '../matcher.ts';
import type { Labels, SelectRequest, Series, SeriesTable } from '../series-source.ts';
import { unwrap, type Expression, type RangeSelector, type Selector } from '../syntax/ast.ts';
import {
  emptySeries,
  isFull,
  SERIES_WORK,
  WORK_PER_CHECKPOINT,
  type Evaluation,
  type Grid,
  type StepSeries,
  type VectorStream,
} from './evaluation.ts';
import { instantRequest, latestAtSteps, selectRequest, toSamples, withoutMarkers } from './select.ts';

export class KernelPlan {
  private readonly request: SelectRequest;
  private readonly spec: RangeSpec;
  /** The times of an instant selector; undefined for a range function. */
  private readonly instants: Grid | undefined;
  private readonly counterNames: CounterNameCheck | undefined;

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
      ? instantRequest(node, ends, rangeMs)
      : selectRequest(node.selector, ends, rangeMs);
    this.spec = { function: name, steps: ends.count, startMs: ends.startMs, stepMs: ends.stepMs, rangeMs };
    this.instants = isInstant ? ends : undefined;
    if (WINDOW_FUNCTIONS[name]?.isForCounters === true)
      this.counterNames = new CounterNameCheck(evaluation, argument);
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
    for await (const inputs of this.#inputs()) {
      for (const input of inputs) {
        const [table, spec] = this.#prepare(input);
        for (let column = 0; column < table.size; column++) {
          const result = emptySeries(table.labels(column), spec.steps);
          const progress = { step: 0, hasValue: false };
          while (progress.step < spec.steps) {
            table.samples.apply(column, spec, result, progress);
            const pause = this.#afterCall(table, progress.step);
            if (pause !== undefined) await pause;
          }
          if (!progress.hasValue) continue;
          this.counterNames?.check(result.labels[METRIC_NAME]);
          batch.push(result);
          if (!isFull(batch)) continue;
          yield batch;
          batch = [];
        }
      }
    }
    if (batch.length > 0) yield batch;
  }

  /** Adds the result of each series to the totals of its group, without allocating the result. */
  async fold(
    reduction: GroupFunction,
    totalsOf: (table: SeriesTable, column: number) => Totals,
  ): Promise<void> {
    for await (const inputs of this.#inputs()) {
      for (const input of inputs) {
        const [table, spec] = this.#prepare(input);
        for (let column = 0; column < table.size; column++) {
          const [totals, progress] = [totalsOf(table, column), { step: 0, hasValue: false }];
          while (progress.step < spec.steps) {
            table.samples.fold(column, spec, reduction, totals, progress);
            const pause = this.#afterCall(table, progress.step);
            if (pause !== undefined) await pause;
          }
          if (progress.hasValue) this.counterNames?.check(table.label(column, METRIC_NAME));
        }
      }
    }
  }

  #afterCall({ samples }: SeriesTable, step: number): Promise<void> | undefined {
    const { steps, rangeMs, stepMs } = this.spec;
    // Overlapping ranges visit a sample several times.
    const visits = samples.rows * Math.min(steps, Math.ceil(rangeMs / stepMs));
    return this.evaluation.work(
      step < steps ? WORK_PER_CHECKPOINT : SERIES_WORK + steps + Math.min(visits, WORK_PER_CHECKPOINT),
    );
  }

  #inputs(): AsyncIterable<readonly (SeriesTable | Series)[]> {
    const { source, signal } = this.evaluation.settings;
    return source.selectTables?.(this.request, signal) ?? source.select(this.request, signal);
  }

  /** The kernels know no staleness markers, so a series that has one is rewritten without them. */
  #prepare(input: SeriesTable | Series): readonly [SeriesTable, RangeSpec] {
    const { spec, instants } = this;
    if ('samples' in input) return [input, spec];
    if (input.stale?.includes(1) !== true) return [new SingleSeries(input), spec];
    if (instants === undefined) return [new SingleSeries(withoutMarkers(input)), spec];
    const stepped = latestAtSteps(input, instants, spec.rangeMs, 'values') ?? emptySeries(input.labels, 0);
    return [new SingleSeries(toSamples(stepped, instants)), { ...spec, rangeMs: 1 }];
  }
}

class SingleSeries implements SeriesTable {
  readonly samples: SampleTable;
  readonly size = 1;
  readonly hasLabelSets = true;

  constructor(private readonly series: Series) {
    this.samples = new SampleTable(series.timestamps, series.values);
  }

  labels(): Labels {
    return this.series.labels;
  }

  label(_column: number, name: string): string | undefined {
    return this.series.labels[name];
  }
}
