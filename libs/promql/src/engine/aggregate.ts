/** Evaluates the aggregation operators. */
import { rank } from '@ringwatch/top-k';
import { EvaluationError } from '../errors.ts';
import { checkQuantiles } from '../functions/call.ts';
import { isValidLabelName } from '../functions/label-functions.ts';
import { quantileOf } from '../functions/statistics.ts';
import { formatHistogram } from '../histogram/histogram-text.ts';
import { Grouper, sortByLabels, withLabels } from '../labels.ts';
import { unwrap, type Aggregation, type Expression, type StringLiteral } from '../syntax/ast.ts';
import { formatDecimal, formatSampleValue, quote } from '../text.ts';
import {
  longKeyBytes,
  onlyFloats,
  SERIES_WORK,
  type Evaluation,
  type Grid,
  type VectorStream,
} from './evaluation.ts';
import { HistogramNotes } from './histogram-notes.ts';
import { ONE_GROUP, reduce } from './reduce.ts';
import type { Sample, StepSeries } from './step-series.ts';

export function aggregate(evaluation: Evaluation, node: Aggregation, grid: Grid): VectorStream {
  switch (node.operator) {
    case 'topk':
    case 'bottomk':
      return selectExtremes(evaluation, node, grid);
    case 'quantile':
      return quantiles(evaluation, node, grid);
    case 'count_values':
      return countValues(evaluation, node, grid);
    default:
      return reduce(evaluation, node, node.operator, grid);
  }
}

/** Removes the histograms from the input of an aggregation that ranks floats. */
function ignoreHistograms(evaluation: Evaluation, node: Aggregation, input: VectorStream): VectorStream {
  const { position } = node.operator === 'quantile' ? node.operand : node;
  return onlyFloats(input, () =>
    new HistogramNotes(evaluation, position).ignoredInAggregation(node.operator),
  );
}

/** The held series of each group, in the order of their labels, so that ties do not depend on the source. */
async function collectGroups(
  evaluation: Evaluation,
  input: VectorStream,
  grouper: Grouper,
): Promise<StepSeries[][]> {
  const groups = new Map<string, StepSeries[]>();
  const all = await evaluation.collect(input);
  for (const series of sortByLabels(all, ({ labels }) => labels)) {
    const key = grouper.keyOf(series.labels);
    if (groups.get(key)?.push(series) === undefined) groups.set(key, [series]);
    const pause = evaluation.work(SERIES_WORK);
    if (pause !== undefined) await pause;
  }
  return [...groups.values()];
}

/** @param contenders replaces the operand, and must include all of its winners. */
export async function* selectExtremes(
  evaluation: Evaluation,
  node: Aggregation,
  grid: Grid,
  contenders?: VectorStream,
): VectorStream {
  const ks = await evaluation.scalar(node.parameter as Expression, grid);
  if (ks.some(Number.isNaN)) throw new EvaluationError('Parameter value is NaN');
  const huge = ks.find((k) => k >= 2 ** 63);
  if (huge !== undefined)
    throw new EvaluationError(`Scalar value ${formatSampleValue(huge)} overflows int64`);
  const order = node.operator === 'topk' ? 'top' : 'bottom';
  const results: StepSeries[] = [];
  const input = contenders ?? ignoreHistograms(evaluation, node, evaluation.vector(node.operand, grid));
  for (const group of await collectGroups(evaluation, input, new Grouper(node.grouping ?? ONE_GROUP))) {
    // Winners come first, in the order of the first step at which they win.
    const ordered = new Set<StepSeries>();
    const values = new Float64Array(group.length);
    for (let step = 0; step < grid.count; step++) {
      const candidates = group.filter(({ present }) => present[step] === 1);
      for (const [i, candidate] of candidates.entries()) {
        values[i] = candidate.values[step] as number;
        candidate.present[step] = 0;
      }
      for (const index of rank(values.subarray(0, candidates.length), ks[step] as number, order)) {
        const winner = candidates[index] as StepSeries;
        winner.present[step] = 1;
        ordered.add(winner);
      }
      const pause = evaluation.work(5 * group.length);
      if (pause !== undefined) await pause;
    }
    for (const series of new Set([...ordered, ...group])) results.push(series);
  }
  yield* evaluation.emit(results);
}

async function* quantiles(evaluation: Evaluation, node: Aggregation, grid: Grid): VectorStream {
  const qs = await evaluation.scalar(node.parameter as Expression, grid);
  checkQuantiles(evaluation, qs, node.parameter as Expression);
  const grouper = new Grouper(node.grouping ?? ONE_GROUP);
  const results: StepSeries[] = [];
  const input = ignoreHistograms(evaluation, node, evaluation.vector(node.operand, grid));
  for (const group of await collectGroups(evaluation, input, grouper)) {
    const labels = grouper.labelsOf((group[0] as StepSeries).labels);
    const result = evaluation.newSeries(
      labels,
      grid,
      group.some(({ dropsName }) => dropsName),
    );
    const sample = new Float64Array(group.length);
    for (let step = 0; step < grid.count; step++) {
      let size = 0;
      for (const { values, present } of group)
        if (present[step] === 1) sample[size++] = values[step] as number;
      result.values[step] = quantileOf(qs[step] as number, sample.subarray(0, size));
      result.present[step] = size === 0 ? 0 : 1;
      const pause = evaluation.work(20 + 10 * group.length);
      if (pause !== undefined) await pause;
    }
    evaluation.release(group);
    results.push(result);
  }
  yield* evaluation.emit(results);
}

async function* countValues(
  evaluation: Evaluation,
  { parameter, operand, grouping = ONE_GROUP }: Aggregation,
  grid: Grid,
): VectorStream {
  const label = (unwrap(parameter as Expression) as StringLiteral).value;
  if (!isValidLabelName(label)) throw new EvaluationError(`invalid label name ${quote(label)}`);
  const grouper = new Grouper(
    grouping.keeps ? { keeps: true, labels: [...grouping.labels, label] } : grouping,
  );
  const results = new Map<string, StepSeries>();
  for await (const batch of evaluation.vector(operand, grid)) {
    for (const { labels, values, present, histograms } of batch) {
      let result: StepSeries | undefined;
      let known: Sample = Number.NaN;
      for (let step = 0; step < grid.count; step++) {
        if (present[step] === 0) continue;
        const sample = histograms?.[step] ?? (values[step] as number);
        if (result === undefined || !Object.is(sample, known)) {
          known = sample;
          const text = typeof sample === 'number' ? formatDecimal(sample) : formatHistogram(sample);
          const labelled = withLabels(labels, [[label, text]]);
          const key = grouper.keyOf(labelled);
          if (!results.has(key)) evaluation.hold(longKeyBytes(key));
          result = results.get(key) ?? evaluation.newSeries(grouper.labelsOf(labelled), grid);
          results.set(key, result);
          await evaluation.work(SERIES_WORK + key.length);
        }
        (result.values[step] as number)++;
        result.present[step] = 1;
      }
    }
  }
  yield* evaluation.emit(results.values());
}
