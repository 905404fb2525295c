/** Evaluates the aggregations that keep a running result per group, and not their input. */
import { GROUP_FUNCTIONS, Totals } from '@ringwatch/top-k';
import { Grouper } from '../labels.ts';
import { METRIC_NAME } from '../matcher.ts';
import type { Labels, SeriesTable } from '../series-source.ts';
import { unwrap, type Aggregation, type Grouping, type Reduction } from '../syntax/ast.ts';
import { SERIES_WORK, type Evaluation, type Grid, type VectorStream } from './evaluation.ts';
import { HistogramGroup } from './histogram-groups.ts';
import { HistogramNotes } from './histogram-notes.ts';
import { KernelPlan } from './kernel-plan.ts';
import { REDUCERS } from './reductions.ts';
import { mayMixNames } from './select.ts';
import { dropHistograms, type StepSeries } from './step-series.ts';

export const ONE_GROUP: Grouping = { keeps: true, labels: [] };

interface Group {
  readonly result: StepSeries;
  readonly totals: Totals;
  histograms: HistogramGroup | undefined;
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
    const result = evaluation.newSeries(grouper.labelsOf(labels), grid);
    const group = { result, totals: new Totals(count), histograms: undefined };
    groups.set(key, group);
    return group;
  };
  const groupOf = ({ labels, dropsName }: StepSeries): Group => {
    const key = grouper.keyOf(labels);
    const group = groups.get(key) ?? open(key, labels);
    group.result.dropsName ||= dropsName;
    return group;
  };
  const addMixed = async (series: StepSeries): Promise<void> => {
    const group = groupOf(series);
    if (operator === 'sum' || operator === 'avg') {
      group.histograms ??= new HistogramGroup(evaluation, operator, operand.position, count);
      await group.histograms.add(series);
      dropHistograms(series);
    } else if (operator !== 'count' && operator !== 'group') {
      const hasDropped = dropHistograms(series);
      if (hasDropped) new HistogramNotes(evaluation, operand.position).ignoredInAggregation(operator);
    }
    add(group.totals, series);
  };
  const reduction = GROUP_FUNCTIONS.find((one) => one === operator);
  // The kernels skip the removal of metric names, so they run only where names cannot affect the result.
  const needsNames =
    evaluation.settings.delaysNameRemoval || grouping.labels.includes(METRIC_NAME) || mayMixNames(operand);
  const plan = needsNames ? undefined : KernelPlan.of(evaluation, unwrap(operand), grid);
  if (plan !== undefined && reduction !== undefined) {
    const totalsOf = (table: SeriesTable, column: number): Totals => {
      const key = grouper.keyAt(table, column);
      return (groups.get(key) ?? open(key, table.labels(column))).totals;
    };
    await plan.fold(reduction, totalsOf, addMixed);
  } else {
    for await (const batch of evaluation.vector(operand, grid)) {
      for (const series of batch) {
        if (series.histograms === undefined) add(groupOf(series).totals, series);
        else await addMixed(series);
      }
      await evaluation.work(batch.length * (SERIES_WORK + count));
    }
  }
  for (const { result, totals, histograms } of groups.values()) {
    for (let step = 0; step < count; step++) {
      result.values[step] = finish(totals, step);
      result.present[step] = totals.counts[step] === 0 ? 0 : 1;
    }
    evaluation.hold(-count * Totals.BYTES_PER_STEP);
    if (histograms !== undefined) await histograms.finish(result);
    const pause = evaluation.work(count);
    if (pause !== undefined) await pause;
  }
  yield* evaluation.emit(Array.from(groups.values(), ({ result }) => result));
}
