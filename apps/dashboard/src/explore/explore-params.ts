/** The URL parameters of the Explore page, apart from its time range. */
import type { Unit } from '../format/units.ts';

export interface ExploreParams {
  /** The PromQL expressions. */
  readonly queries: readonly string[];
  /** `chart` runs range queries, and `table` runs instant queries at the end of the range. */
  readonly view: 'chart' | 'table';
  readonly unit: Unit;
  /** The step in seconds, or undefined to derive it from the range. */
  readonly step: number | undefined;
  /** Whether the chart draws all loaded series, instead of the highest. */
  readonly drawsAll: boolean;
  /** Whether the value axis includes zero, instead of fitting the data. */
  readonly isFromZero: boolean;
}

export const QUERIES_MAX = 8;

export const UNIT_TITLES: Readonly<Record<Unit, string>> = {
  number: 'Number',
  percent: 'Percent (0 to 1)',
  bytes: 'Bytes',
  'bytes-per-second': 'Bytes per second',
  'per-second': 'Per second',
  seconds: 'Duration',
  instant: 'Timestamp',
  celsius: 'Celsius',
};

/** Returns whether an expression may contain a macro, such as `$__rate_interval` or `${__range}`. */
export function hasMacro(expr: string): boolean {
  return /(\$\{?|\[\[)__/.test(expr);
}

export function parseExploreParams(query: URLSearchParams): ExploreParams {
  const unit = query.get('unit') ?? '';
  const step = Number(query.get('step'));
  return {
    queries: query
      .getAll('query')
      .filter((text) => text.trim() !== '')
      .slice(0, QUERIES_MAX),
    view: query.get('view') === 'table' ? 'table' : 'chart',
    unit: Object.hasOwn(UNIT_TITLES, unit) ? (unit as Unit) : 'number',
    step: Number.isSafeInteger(step) && step > 0 ? step : undefined,
    drawsAll: query.get('series') === 'all',
    isFromZero: query.get('axis') === 'zero',
  };
}

export function addExploreParams(query: URLSearchParams, params: ExploreParams): void {
  const { queries, view, unit, step, drawsAll, isFromZero } = params;
  for (const text of queries) query.append('query', text);
  if (view !== 'chart') query.set('view', view);
  if (unit !== 'number') query.set('unit', unit);
  if (step !== undefined) query.set('step', String(step));
  if (drawsAll) query.set('series', 'all');
  if (isFromZero) query.set('axis', 'zero');
}
