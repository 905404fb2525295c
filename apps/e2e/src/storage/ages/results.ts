/** The results of a broker and of the model in one form, and their comparison. */
import type { Labels } from '@ringwatch/metrics';
import { evaluate, formatLabels, parse } from '@ringwatch/promql';
import { HOUR_MS } from '../../ageing/fleet-model.ts';
import type { ResultSeries } from '../../prometheus/compare-responses.ts';
import type { PlainModel } from './plain-model.ts';
import type { AgedRequest } from './requests.ts';

/** Rollups round their sums. */
const TOLERANCE = 1e-9;

type Point = readonly [timeMs: number, value: number];
/** By the formatted labels of a series, or by a label's value. An entry of a listing has no points. */
export type Result = ReadonlyMap<string, readonly Point[]>;
export type Comparison = (actual: readonly Point[], expected: readonly Point[]) => string | undefined;

export async function askModel(model: PlainModel, request: AgedRequest): Promise<Result> {
  if ('selectors' in request) {
    const series = model.list(request.selectors[0], request);
    const values = series.flatMap((labels) => labels[request.name] ?? []);
    return parseResult(request, request.kind === 'series' ? series : values);
  }
  const time = request.kind === 'query' ? request.endMs : request;
  const source = model.sourceFor(request.expression);
  const { value } = await evaluate(parse(request.expression), { source, time });
  const series = 'series' in value ? value.series : [];
  return new Map(
    series.map(({ labels, timestamps, values }) => [
      formatLabels(labels),
      Array.from(values, (one, i): Point => [timestamps[i] as number, one]),
    ]),
  );
}

/** @param data the field `data` of a response of the Prometheus API. */
export function parseResult({ kind }: AgedRequest, data: unknown): Result {
  if (kind === 'label_values') return new Map((data as string[]).map((value) => [value, []]));
  if (kind === 'series') return new Map((data as Labels[]).map((labels) => [formatLabels(labels), []]));
  const { result } = data as { result: ResultSeries[] };
  const parsed = new Map<string, Point[]>();
  for (const { metric, value, values = [] } of result) {
    const points = parsed.getOrInsert(formatLabels(metric), []);
    for (const [seconds, text] of value ? [value] : values)
      points.push([Math.round(seconds * 1_000), Number(text)]);
  }
  return parsed;
}

/** Describes the first difference, if there is one. */
export function findDifference(actual: Result, expected: Result, compare: Comparison): string | undefined {
  for (const [key, points] of actual)
    if (!expected.has(key)) return `${key} is unexpected, with ${describe(points[0])}`;
  for (const [key, points] of expected) {
    const own = actual.get(key);
    if (own === undefined) return `${key} is missing, with ${describe(points[0])}`;
    const difference = compare(own, points);
    if (difference !== undefined) return `${key} ${difference}`;
  }
  return undefined;
}

export const compareExactly: Comparison = (actual, expected) => {
  for (let i = 0; i < Math.max(actual.length, expected.length); i++)
    if (!isSamePoint(actual[i], expected[i]))
      return `has ${describe(actual[i])}, expected ${describe(expected[i])}`;
  return undefined;
};

/** Requires only that the series begins and ends within an hour of its expected times. */
export const compareWithinAnHour: Comparison = (actual, expected) => {
  for (const at of [0, -1])
    if (!(Math.abs((actual.at(at)?.[0] ?? NaN) - (expected.at(at)?.[0] ?? NaN)) < HOUR_MS))
      return `has ${describe(actual.at(at))}, expected it within an hour of ${describe(expected.at(at))}`;
  return undefined;
};

function isSamePoint(actual: Point | undefined, expected: Point | undefined): boolean {
  if (actual === undefined || expected === undefined || actual[0] !== expected[0]) return false;
  return Math.abs(actual[1] - expected[1]) <= TOLERANCE * Math.abs(expected[1]);
}

function describe(point: Point | undefined): string {
  return point === undefined ? 'no point' : `${point[1]} at ${new Date(point[0]).toISOString()}`;
}
