/** Binary operators whose result is an instant vector. */
import { EvaluationError } from '../errors.ts';
import { filterLabels, formatLabels, Grouper, sortByLabels, withLabels, withoutName } from '../labels.ts';
import type { Labels } from '../series-source.ts';
import { isComparison, isSetOperator, typeOf, type Binary, type Grouping } from '../syntax/ast.ts';
import {
  isFull,
  SAME_LABELS,
  SERIES_BYTES,
  SERIES_WORK,
  type Evaluation,
  type Grid,
  type VectorStream,
} from './evaluation.ts';
import { SampleOperator } from './histogram-operators.ts';
import { OPERATIONS, type FloatOperator } from './operators.ts';
import { withoutNames } from './select.ts';
import { sampleAt, type Sample, type StepSeries } from './step-series.ts';

const ALL_LABELS: Grouping = { keeps: false, labels: [] };
/** In `present` of the "one" side of a join: the step has a value, and a series has matched it. */
const MATCHED = 2;

export function binary(evaluation: Evaluation, node: Binary, grid: Grid): VectorStream {
  if (node.operator === 'or') return evaluation.merged(union(evaluation, node, grid));
  if (isSetOperator(node.operator)) return intersect(evaluation, node, grid);
  if (typeOf(node.left) === 'scalar' || typeOf(node.right) === 'scalar')
    return withScalar(evaluation, node, grid);
  const conflict =
    node.group === undefined
      ? SAME_LABELS
      : 'multiple matches for labels: grouping labels must ensure unique matches';
  return evaluation.merged(join(evaluation, node, grid), conflict);
}

/** A comparison without `bool` removes samples, and leaves values and names as they are. */
function isFilter({ operator, returnsBool }: Binary): boolean {
  return isComparison(operator) && !returnsBool;
}

async function* withScalar(evaluation: Evaluation, node: Binary, grid: Grid): VectorStream {
  const isScalarLeft = typeOf(node.left) === 'scalar';
  const [scalarNode, vectorNode] = isScalarLeft ? [node.left, node.right] : [node.right, node.left];
  const scalars = await evaluation.scalar(scalarNode, grid);
  const apply = OPERATIONS[node.operator as FloatOperator];
  const filters = isFilter(node);
  const trims = node.trims === true;
  const operator = new SampleOperator(evaluation, node);
  const changeFloats = ({ values, present }: StepSeries): void => {
    const [lefts, rights] = isScalarLeft ? [scalars, values] : [values, scalars];
    for (let step = 0; step < grid.count; step++) {
      const result = apply(lefts[step] as number, rights[step] as number);
      if (filters) (present[step] as number) &= result;
      else values[step] = result;
    }
  };
  const dropFloats = ({ present }: StepSeries): void => {
    operator.rejectTypes('float', 'float');
    present.fill(0);
  };
  const changeSample = (sample: Sample, step: number): Sample | undefined => {
    const scalar = scalars[step] as number;
    return isScalarLeft ? operator.apply(scalar, sample, sample) : operator.apply(sample, scalar);
  };
  const input = evaluation.vector(vectorNode, grid);
  const stream = evaluation.map(input, trims ? dropFloats : changeFloats, changeSample);
  yield* filters ? stream : withoutNames(evaluation, stream, vectorNode);
}

/** The steps at which each match group has a series. */
class Presence {
  readonly #byGroup = new Map<string, Uint8Array>();
  readonly #grouper: Grouper;

  constructor(
    private readonly evaluation: Evaluation,
    { matching = ALL_LABELS }: Binary,
    private readonly grid: Grid,
  ) {
    this.#grouper = new Grouper(matching);
  }

  add({ labels, present }: StepSeries): void {
    const key = this.#grouper.keyOf(labels);
    const known = this.#byGroup.get(key);
    if (known === undefined) {
      this.evaluation.hold(SERIES_BYTES + this.grid.count);
      this.#byGroup.set(key, new Uint8Array(present));
      return;
    }
    for (let step = 0; step < known.length; step++) (known[step] as number) |= present[step] as number;
  }

  /** Keeps the steps of a series at which its group is present (`wanted` = 1) or absent (0). */
  filter({ labels, present }: StepSeries, wanted: 0 | 1): void {
    const known = this.#byGroup.get(this.#grouper.keyOf(labels));
    for (let step = 0; step < present.length; step++) if ((known?.[step] ?? 0) !== wanted) present[step] = 0;
  }

  release(): void {
    this.evaluation.hold(-this.#byGroup.size * (SERIES_BYTES + this.grid.count));
  }
}

async function* union(evaluation: Evaluation, node: Binary, grid: Grid): VectorStream {
  const left = new Presence(evaluation, node, grid);
  yield* evaluation.map(evaluation.vector(node.left, grid), (series) => left.add(series));
  yield* evaluation.map(evaluation.vector(node.right, grid), (series) => left.filter(series, 0));
  left.release();
}

/** `and` and `unless`. */
async function* intersect(evaluation: Evaluation, node: Binary, grid: Grid): VectorStream {
  const right = new Presence(evaluation, node, grid);
  for await (const batch of evaluation.vector(node.right, grid))
    for (const series of batch) right.add(series);
  yield* evaluation.map(evaluation.vector(node.left, grid), (series) =>
    right.filter(series, node.operator === 'and' ? 1 : 0),
  );
  right.release();
}

/** Holds the "one" side in memory, and streams the "many" side past it. Results may have equal labels. */
async function* join(evaluation: Evaluation, node: Binary, grid: Grid): VectorStream {
  const isManyRight = node.group?.side === 'right';
  const filters = isFilter(node);
  const trims = node.trims === true;
  const grouper = new Grouper(node.matching ?? ALL_LABELS);
  const ones = await evaluation.collect(evaluation.vector(isManyRight ? node.left : node.right, grid));
  const groups = new Map<string, StepSeries[]>();
  for (const series of ones) {
    const key = grouper.keyOf(series.labels);
    const members = groups.get(key);
    if (members === undefined) groups.set(key, [series]);
    else members.push(series);
    const pause = evaluation.work(SERIES_WORK);
    if (pause !== undefined) await pause;
  }

  const hasMany = new Uint8Array(grid.count);
  const checkedGroups = new Set<readonly StepSeries[]>();
  for await (const batch of evaluation.vector(isManyRight ? node.right : node.left, grid)) {
    let results: StepSeries[] = [];
    for (const many of batch) {
      for (let step = 0; step < grid.count; step++) (hasMany[step] as number) |= many.present[step] as number;
      const group = groups.get(grouper.keyOf(many.labels)) ?? [];
      // An ambiguous group fails here, before its pairs are computed.
      if (group.length > 1 && !checkedGroups.has(group)) checkUnique(node, grouper, group, many.present);
      if (group.length > 1) checkedGroups.add(group);
      for (const one of group) {
        if (node.group === undefined) markMatches(many, one);
        const result =
          group.length === 1 ? many : { ...many, values: many.values.slice(), present: many.present.slice() };
        result.labels = resultLabels(node, grouper, many.labels, one.labels);
        result.dropsName &&= filters;
        if (node.returnsBool) evaluation.dropName(result);
        const hasOnlyFloats = many.histograms === undefined && one.histograms === undefined;
        if (hasOnlyFloats && !trims) combineFloats(node, result, one);
        else await combineSamples(evaluation, node, result, one);
        if (result.present.includes(1)) results.push(result);
        if (isFull(results)) {
          yield results;
          results = [];
        }
        const pause = evaluation.work(SERIES_WORK + 3 * grid.count);
        if (pause !== undefined) await pause;
      }
    }
    if (results.length > 0) yield results;
  }
  for (const group of groups.values()) checkUnique(node, grouper, group, hasMany);

  evaluation.release(ones);
}

/** Checks a one-to-one match. A pair counts as a match even if a comparison removes it. */
function markMatches(many: StepSeries, { present }: StepSeries): void {
  for (let step = 0; step < present.length; step++) {
    if (many.present[step] === 0 || present[step] === 0) continue;
    if (present[step] === MATCHED)
      throw new EvaluationError(
        'multiple matches for labels: many-to-one matching must be explicit (group_left/group_right)',
      );
    present[step] = MATCHED;
  }
}

/** The "one" side may have only one series per group, at the steps at which the "many" side is not empty. */
function checkUnique(node: Binary, grouper: Grouper, group: readonly StepSeries[], steps: Uint8Array): void {
  for (let step = 0; group.length > 1 && step < steps.length; step++) {
    const present = steps[step] === 1 ? group.filter((series) => series.present[step] !== 0) : [];
    if (present.length < 2) continue;
    const [first, second] = sortByLabels(
      present.map(({ labels }) => labels),
      (labels) => labels,
    ) as [Labels, Labels];
    const side = node.group?.side === 'right' ? 'left' : 'right';
    throw new EvaluationError(
      `found duplicate series for the match group ${formatLabels(grouper.labelsOf(first))} ` +
        `on the ${side} hand-side of the operation: [${formatLabels(first)}, ${formatLabels(second)}];` +
        'many-to-many matching not allowed: matching labels must be unique on one side',
    );
  }
}

/** Replaces the values of `many` with the results. */
function combineFloats(node: Binary, many: StepSeries, one: StepSeries): void {
  const apply = OPERATIONS[node.operator as FloatOperator];
  const filters = isFilter(node);
  const { values, present } = many;
  const lefts = node.group?.side === 'right' ? one.values : values;
  const rights = node.group?.side === 'right' ? values : one.values;
  for (let step = 0; step < values.length; step++) {
    if (one.present[step] === 0) present[step] = 0;
    if (present[step] === 0) continue;
    const value = apply(lefts[step] as number, rights[step] as number);
    values[step] = filters ? (lefts[step] as number) : value;
    present[step] = filters ? value : 1;
  }
}

/** As {@link combineFloats}, for samples of any type. */
function combineSamples(
  evaluation: Evaluation,
  node: Binary,
  many: StepSeries,
  one: StepSeries,
): Promise<void> {
  const operator = new SampleOperator(evaluation, node);
  const [lefts, rights] = node.group?.side === 'right' ? [one, many] : [many, one];
  return evaluation.fill(many, (step) => {
    const left = sampleAt(lefts, step);
    const right = sampleAt(rights, step);
    return left === undefined || right === undefined ? undefined : operator.apply(left, right);
  });
}

function resultLabels(
  { operator, matching, group }: Binary,
  grouper: Grouper,
  many: Labels,
  one: Labels,
): Labels {
  const labels = isComparison(operator) ? many : withoutName(many);
  if (group !== undefined)
    return group.labels.length === 0
      ? labels
      : withLabels(
          labels,
          group.labels.map((name) => [name, one[name]]),
        );
  if (matching === undefined) return labels;
  // Unlike a grouper, `ignoring` keeps the metric name of a comparison.
  if (matching.keeps || !isComparison(operator)) return grouper.labelsOf(labels);
  return filterLabels(labels, (name) => !matching.labels.includes(name));
}
