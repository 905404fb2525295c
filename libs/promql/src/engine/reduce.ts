/** Evaluates the aggregations that keep a running result per group, and not their input. */
import { GROUP_FUNCTIONS, Totals } from '@ringwatch/top-k/internal';
import { Grouper } from '../labels.ts';
import { METRIC_NAME } from '../matcher.ts';
import type { Labels } from '../series-source.ts';
import { unwrap, type Aggregation, type Grouping, type Reduction } from '../syntax/ast.ts';
import { SERIES_WORK, type Evaluation, type Grid, type StepSeries, type VectorStream } from './evaluation.ts';
import { KernelPlan } from './kernel-plan.ts';
import { REDUCERS } from './reductions.ts';
import { mayMixNames } from './select.ts';

export const ONE_GROUP: Grouping = { keeps: true, labels: [] };

interface Group {
  readonly result: StepSeries;
  readonly totals: Totals;
}

export async function* reduce(
  evaluation: Evaluation,
  { operand, grouping = ONE_GROUP }: Aggregation,
  operator: Reduction,
  grid: Grid,
): VectorStream {
  const { add, finish } = REDUCERS[operator];
  const { count } = grid;
  const grouper = new Grouper(grouping);
  const groups = new Map<string, Group>();
  const open = (key: string, labels: Labels): Group => {
    evaluation.hold(count * Totals.BYTES_PER_STEP);
    const group = { result: evaluation.newSeries(grouper.labelsOf(labels), grid), totals: new Totals(count) };
    groups.set(key, group);
    return group;
  };
  const reduction = GROUP_FUNCTIONS.find((one) => one === operator);
  // The kernels skip the removal of metric names, so they run only where names cannot affect the result.
  const needsNames =
    evaluation.settings.delaysNameRemoval || grouping.labels.includes(METRIC_NAME) || mayMixNames(operand);
  const plan = needsNames ? undefined : KernelPlan.of(evaluation, unwrap(operand), grid);
  if (plan !== undefined && reduction !== undefined) {
    await plan.fold(reduction, (table, column) => {
      const key = grouper.keyAt(table, column);
      return (groups.get(key) ?? open(key, table.labels(column))).totals;
    });
  } else {
    for await (const batch of evaluation.vector(operand, grid)) {
      for (const series of batch) {
        const key = grouper.keyOf(series.labels);
        const group = groups.get(key) ?? open(key, series.labels);
        group.result.dropsName ||= series.dropsName;
        add(group.totals, series);
      }
      await evaluation.work(batch.length * (SERIES_WORK + count));
    }
  }
  for (const { result, totals } of groups.values()) {
    for (let step = 0; step < count; step++) {
      result.values[step] = finish(totals, step);
      result.present[step] = totals.counts[step] === 0 ? 0 : 1;
    }
    evaluation.hold(-count * Totals.BYTES_PER_STEP);
    const pause = evaluation.work(count);
    if (pause !== undefined) await pause;
  }
  yield* evaluation.emit(Array.from(groups.values(), ({ result }) => result));
}
