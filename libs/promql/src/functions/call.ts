/** Evaluates the functions that return an instant vector. */
import { unreachable } from '@ringwatch/kernel';
import { onlyFloats, type Evaluation, type Grid, type VectorStream } from '../engine/evaluation.ts';
import { dropHistograms, type StepSeries } from '../engine/step-series.ts';
import { KernelPlan } from '../engine/kernel-plan.ts';
import { selectInstant, withoutNames } from '../engine/select.ts';
import { NO_LABELS, sortByLabels, withLabels } from '../labels.ts';
import { METRIC_NAME } from '../matcher.ts';
import type { Labels } from '../series-source.ts';
import { typeOf, unwrap, type Call, type Expression, type StringLiteral } from '../syntax/ast.ts';
import { formatSampleValue } from '../text.ts';
import { fractionEstimator, quantileEstimator } from './estimators.ts';
import { HISTOGRAM_VALUES } from './histogram-values.ts';
import { overHistograms } from './histograms.ts';
import { labelJoin, labelReplace } from './label-functions.ts';
import { overWindows } from './over-windows.ts';
import { VALUE_FUNCTIONS, type ValueFunction } from './value-functions.ts';
import { WINDOW_FUNCTIONS } from './window-functions.ts';

/** A call with its scalar arguments evaluated. `input` is its vector or range vector argument. */
interface Invocation {
  readonly evaluation: Evaluation;
  readonly call: Call;
  readonly grid: Grid;
  readonly input: Expression;
  readonly scalars: readonly Float64Array[];
}

export async function* callFunction(evaluation: Evaluation, call: Call, grid: Grid): VectorStream {
  const scalars: Float64Array[] = [];
  for (const arg of call.args) if (typeOf(arg) === 'scalar') scalars.push(await evaluation.scalar(arg, grid));
  const input =
    call.args.find((arg) => typeOf(arg) === 'vector' || typeOf(arg) === 'matrix') ?? vectorOfTime(call);
  if (call.name.includes('quantile'))
    checkQuantiles(evaluation, scalars[0] as Float64Array, call.args[0] as Expression);
  yield* invoke({ evaluation, call, grid, input, scalars });
}

function invoke(invocation: Invocation): VectorStream {
  const { evaluation, call, grid, input, scalars } = invocation;
  const nameless = (stream: VectorStream): VectorStream => withoutNames(evaluation, stream, input);
  const [windowFunction, valueFunction] = [WINDOW_FUNCTIONS[call.name], VALUE_FUNCTIONS[call.name]];
  if (windowFunction !== undefined) {
    const stream =
      KernelPlan.of(evaluation, call, grid)?.series() ??
      overWindows(evaluation, call.name, input, grid, scalars[0], call.args[0]?.position);
    return windowFunction.keepsName === true ? stream : nameless(stream);
  }
  if (valueFunction !== undefined)
    return nameless(
      evaluation.map(evaluation.vector(input, grid), (series) =>
        changeValues(series, valueFunction, scalars),
      ),
    );
  const histogramValue = HISTOGRAM_VALUES[call.name];
  if (histogramValue !== undefined)
    return nameless(
      evaluation.map(
        evaluation.vector(input, grid),
        ({ present }) => present.fill(0),
        (sample) => (typeof sample === 'number' ? undefined : histogramValue(sample)),
      ),
    );
  switch (call.name) {
    case 'vector': {
      const series = evaluation.newSeries(NO_LABELS, grid);
      series.values.set(scalars[0] as Float64Array);
      series.present.fill(1);
      return evaluation.emit([series]);
    }
    case 'timestamp':
      return nameless(timestamps(invocation));
    case 'absent':
      return absent(invocation, evaluation.vector(input, grid));
    case 'absent_over_time':
      return absent(invocation, overWindows(evaluation, 'present_over_time', input, grid));
    case 'sort':
    case 'sort_desc':
      return sortByValue(invocation);
    case 'label_replace':
    case 'label_join':
      return relabel(invocation);
    case 'histogram_quantile':
      return nameless(overHistograms(evaluation, input, grid, quantileEstimator(evaluation, input, scalars)));
    case 'histogram_fraction':
      return nameless(overHistograms(evaluation, input, grid, fractionEstimator(evaluation, input, scalars)));
  }
  return unreachable(call.name as never);
}

/** The default argument of the date functions. */
function vectorOfTime({ position }: Call): Call {
  const time: Call = { kind: 'call', position, name: 'time', args: [], type: 'scalar' };
  return { kind: 'call', position, name: 'vector', args: [time], type: 'vector' };
}

export function checkQuantiles(
  evaluation: Evaluation,
  quantiles: Float64Array,
  { position }: Expression,
): void {
  const invalid = quantiles.find((q) => !(q >= 0 && q <= 1));
  if (invalid !== undefined)
    evaluation.annotate(
      'warning',
      `quantile value should be between 0 and 1, got ${formatSampleValue(invalid)}`,
      position,
    );
}

function changeValues(
  series: StepSeries,
  change: ValueFunction,
  [first, second]: readonly Float64Array[],
): void {
  const { values, present } = series;
  dropHistograms(series);
  for (let step = 0; step < values.length; step++) {
    if (present[step] === 0) continue;
    const value = change(values[step] as number, first?.[step], second?.[step]);
    if (value === undefined) present[step] = 0;
    else values[step] = value;
  }
}

/** Only a plain selector has samples with their own times. Any other result has the evaluation time. */
function timestamps({ evaluation, grid, input }: Invocation): VectorStream {
  const node = unwrap(input);
  if (node.kind === 'selector') return selectInstant(evaluation, node, grid, 'timestamps');
  return evaluation.map(evaluation.vector(input, grid), (series) => {
    const { values } = series;
    series.histograms = undefined;
    for (let step = 0; step < grid.count; step++) values[step] = (grid.startMs + step * grid.stepMs) / 1_000;
  });
}

async function* absent({ evaluation, grid, input }: Invocation, stream: VectorStream): VectorStream {
  const result = evaluation.newSeries(impliedLabels(unwrap(input)), grid);
  result.values.fill(1);
  result.present.fill(1);
  for await (const batch of stream)
    for (const { present } of batch)
      for (let step = 0; step < grid.count; step++) if (present[step] === 1) result.present[step] = 0;
  yield* evaluation.emit([result]);
}

/** The labels that a selector's equality matchers fix. A later matcher of the same label cancels that. */
function impliedLabels(node: Expression): Labels {
  const matchers =
    node.kind === 'selector' ? node.matchers : node.kind === 'range' ? node.selector.matchers : [];
  const fixed = new Set([METRIC_NAME]);
  const changes = matchers.map(({ name, type, value }) => {
    const isFirst = type === '=' && !fixed.has(name);
    if (isFirst) fixed.add(name);
    return [name, isFirst ? value : undefined] as const;
  });
  return withLabels(NO_LABELS, changes);
}

/** Sorts by the first step, since the order matters only in an instant query. NaN comes last. */
async function* sortByValue({ evaluation, call, grid, input }: Invocation): VectorStream {
  if (evaluation.settings.query.stepMs > 0)
    evaluation.annotate(
      'warning',
      'sorting has no effect in a range query, whose series are ordered by their labels',
      call.position,
    );
  const floats = onlyFloats(evaluation.vector(input, grid));
  const all = sortByLabels(await evaluation.collect(floats), ({ labels }) => labels);
  const sign = call.name === 'sort' ? 1 : -1;
  yield* evaluation.emit(
    all.sort((a, b) => compareValues(sign * (a.values[0] as number), sign * (b.values[0] as number))),
  );
}

/** Ascending, with NaN last. */
function compareValues(a: number, b: number): number {
  return a < b ? -1 : a > b ? 1 : Number(Number.isNaN(a)) - Number(Number.isNaN(b));
}

function relabel({ evaluation, call, grid, input }: Invocation): VectorStream {
  const args = call.args.slice(1).map((arg) => (unwrap(arg) as StringLiteral).value);
  const change = call.name === 'label_replace' ? labelReplace(args) : labelJoin(args);
  const changed = evaluation.map(evaluation.vector(input, grid), (series) => {
    const labels = change(series.labels);
    if (labels === series.labels) return;
    // The new value stays in memory with the series, and may be much larger than a stored label.
    evaluation.hold(labels[args[0] as string]?.length ?? 0);
    series.dropsName &&= args[0] !== METRIC_NAME;
    series.labels = labels;
  });
  return evaluation.merged(changed);
}
