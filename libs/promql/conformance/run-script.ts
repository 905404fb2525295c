/**
 * Runs a test script. A case is skipped only when it uses experimental syntax, start timestamps, or type and
 * unit labels.
 *
 * The scripts assume delayed name removal. Each case also runs in the default mode, unless it depends on that
 * feature, and each instant query also runs as the middle step of a range query.
 */
import { Fault } from '@ringwatch/kernel';
import { SAME_LABELS } from '../src/engine/evaluation.ts';
import {
  evaluate,
  formatLabels,
  parse,
  typeOf,
  type Expression,
  type QueryResult,
  type Series,
} from '../src/index.ts';
import { NO_LABELS } from '../src/labels.ts';
import { listFields, type ScriptHistogram } from './histogram-notation.ts';
import { EXPERIMENTAL, ScriptStorage, UnsupportedFeature, type RoundTrip } from './script-storage.ts';
import { parseScript, type Eval } from './test-script.ts';

export interface Outcome {
  readonly line: number;
  readonly query: string;
  readonly status: 'passed' | 'failed' | 'skipped';
  /** The difference, or the feature. */
  readonly detail: string;
}

type Sample = number | ScriptHistogram;

const TOLERANCE = 1e-6;
const MINUTE_MS = 60_000;

/** @param roundTrip is applied to each loaded series. */
export async function runScript(text: string, roundTrip?: RoundTrip): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  let storage = new ScriptStorage(roundTrip);
  for (const command of parseScript(text)) {
    if (command.kind === 'clear') storage = new ScriptStorage(roundTrip);
    else if (command.kind === 'load') storage.load(command);
    else outcomes.push({ line: command.line, query: command.query, ...(await runCase(command, storage)) });
  }
  return outcomes;
}

async function runCase(test: Eval, source: ScriptStorage): Promise<Pick<Outcome, 'status' | 'detail'>> {
  const run = (delaysNameRemoval: boolean, time = test.time): Promise<QueryResult | Fault> =>
    Promise.resolve()
      .then(() => evaluate(parse(test.query), { source, time, delaysNameRemoval, limits: { stepsMax: 1e6 } }))
      .catch((error: unknown) => (error instanceof Fault ? error : Promise.reject(error)));
  try {
    const [delayed, immediate] = [await run(true), await run(false)];
    if (delayed instanceof Fault && delayed.reason === 'promql_experimental')
      return { status: 'skipped', detail: EXPERIMENTAL };
    const needsDelay =
      test.query.includes('__name__') || (immediate instanceof Fault && immediate.detail === SAME_LABELS);
    const difference =
      differenceOf(test, delayed, true) ??
      (needsDelay ? undefined : differenceOf(test, immediate, false)) ??
      (delayed instanceof Fault ? undefined : await differenceAsRange(test, parse(test.query), run));
    return difference === undefined
      ? { status: 'passed', detail: '' }
      : { status: 'failed', detail: difference };
  } catch (error) {
    if (error instanceof UnsupportedFeature) return { status: 'skipped', detail: error.message };
    return { status: 'failed', detail: String((error as Error).stack) };
  }
}

async function differenceAsRange(
  test: Eval,
  expression: Expression,
  run: (delays: boolean, time: Eval['time']) => Promise<QueryResult | Fault>,
): Promise<string | undefined> {
  const { time, query } = test;
  const dependsOnRange = /\b(?:start|end|step|range)\s*\(/i.test(query);
  if (typeof time !== 'number' || dependsOnRange || !['scalar', 'vector'].includes(typeOf(expression)))
    return undefined;
  const range = { startMs: time - MINUTE_MS, endMs: time + MINUTE_MS, stepMs: MINUTE_MS };
  const result = await run(true, range);
  if (result instanceof Fault) return `as a range query: ${result.detail}`;
  const middle = seriesOf(result).flatMap(({ labels, timestamps, values, histograms }) => {
    const at = timestamps.indexOf(time);
    if (at < 0) return [];
    const floats = { labels, timestamps: timestamps.slice(at, at + 1), values: values.slice(at, at + 1) };
    return [{ ...floats, histograms: histograms?.slice(at, at + 1) }];
  });
  const difference = seriesDifference(test, middle, false);
  return difference && `as a range query: ${difference}`;
}

function differenceOf(
  test: Eval,
  result: QueryResult | Fault,
  checksAnnotations: boolean,
): string | undefined {
  const expected = (kind: string): Eval['expectations'] =>
    test.expectations.filter((expectation) => expectation.kind === kind);
  if (result instanceof Fault) {
    const failures = expected('fail');
    return failures.length > 0 && failures.every(({ matches }) => matches(result.detail))
      ? undefined
      : `failed: ${result.detail}`;
  }
  if (expected('fail').length > 0) return 'expected a failure';
  for (const [kind, found] of checksAnnotations
    ? ([
        ['warn', result.warnings],
        ['info', result.infos],
      ] as const)
    : []) {
    const patterns = expected(kind);
    const isRestricted = patterns.length > 0 || expected(`no_${kind}`).length > 0;
    const isSurplus = isRestricted && found.some((text) => !patterns.some(({ matches }) => matches(text)));
    if (isSurplus || patterns.some(({ matches }) => !found.some(matches)))
      return `${kind} annotations: ${JSON.stringify(found)}`;
  }
  const { value } = result;
  if (value.type === 'string')
    return expected('string')[0]?.matches(value.value) === true ? undefined : `got "${value.value}"`;
  return seriesDifference(test, seriesOf(result), expected('ordered').length > 0);
}

function seriesOf({ value }: QueryResult): readonly Series[] {
  if ('series' in value) return value.series;
  return [
    {
      labels: NO_LABELS,
      timestamps: Float64Array.of(value.timestamp),
      values: Float64Array.of(Number(value.value)),
    },
  ];
}

function seriesDifference(
  { series, resultTimes }: Eval,
  found: readonly Series[],
  isOrdered: boolean,
): string | undefined {
  const timeOf = (i: number): number =>
    typeof resultTimes === 'number' ? resultTimes : resultTimes.startMs + i * resultTimes.stepMs;
  const expected = series
    .map(({ labels, points }) => ({
      name: formatLabels(labels),
      samples: points.flatMap((point, i) =>
        point === undefined || point === 'stale' ? [] : [[timeOf(i), point] as const],
      ),
    }))
    .filter(({ samples }) => samples.length > 0);
  const actual = found.map(({ labels, timestamps, values, histograms }) => ({
    name: formatLabels(labels),
    samples: Array.from(values, (value, i) => [timestamps[i] as number, histograms?.[i] ?? value] as const),
  }));
  const isEqual =
    actual.length === expected.length &&
    expected.every(({ name, samples }, position) => {
      const match = isOrdered ? actual[position] : actual.find((candidate) => candidate.name === name);
      const isSame = ([timeMs, value]: readonly [number, Sample], i: number): boolean =>
        match?.samples[i]?.[0] === timeMs && isSampleClose(value, match.samples[i][1]);
      return match?.name === name && match.samples.length === samples.length && samples.every(isSame);
    });
  const show = (list: typeof actual): string =>
    list.map(({ name, samples }) => `${name} ${samples.map(formatSample).join(' ')}`).join('; ');
  return isEqual ? undefined : `expected ${show(expected) || 'nothing'}, got ${show(actual) || 'nothing'}`;
}

function formatSample([timeMs, sample]: readonly [number, Sample]): string {
  if (typeof sample === 'number') return `${timeMs},${sample}`;
  const fields = Array.from(listFields(sample), ([name, value]) => `${name}:${value}`);
  return `${timeMs},{${fields.join(', ')}, ${sample.resetHint}}`;
}

function isSampleClose(expected: Sample, actual: Sample): boolean {
  if (typeof expected === 'number' && typeof actual === 'number') return isClose(expected, actual);
  if (typeof expected === 'number' || typeof actual === 'number') return false;
  if (expected.statesHint === true && expected.resetHint !== actual.resetHint) return false;
  const wanted = listFields(expected);
  const found = listFields(actual);
  return (
    wanted.size === found.size &&
    [...wanted].every(([name, value]) => found.has(name) && isClose(value, found.get(name) as number))
  );
}

function isClose(a: number, b: number): boolean {
  if (a === b || Object.is(a, b)) return true;
  return Math.abs(a - b) / Math.min(Math.abs(a) + Math.abs(b), Number.MAX_VALUE) < TOLERANCE;
}
