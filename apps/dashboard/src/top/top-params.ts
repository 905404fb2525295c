/** The URL parameters of the Top page, apart from its time range. */
import type { TopFunction, TopSource } from '@ringwatch/dashboards';

export const FUNCTION_TITLES = {
  avg: 'Average',
  max: 'Maximum',
  min: 'Minimum',
  last: 'Last value',
  rate: 'Rate',
  p95: '95th percentile',
} as const satisfies Record<TopFunction, string>;

export interface TopParams {
  readonly source: TopSource;
  /** Undefined selects `rate` for a counter, and otherwise `avg`. */
  readonly function: TopFunction | undefined;
  readonly k: number;
  readonly order: 'top' | 'bottom';
  /** Host labels, each as `name=value`. */
  readonly labels: readonly string[];
}

const DEFAULT_SOURCE: TopSource = { kind: 'measure', text: 'cpu' };
const K_DEFAULT = 10;
/** The page's limit, because each row has a sparkline. The API allows 1,000. */
const K_MAX = 100;

export function parseTopParams(query: URLSearchParams): TopParams {
  const kind = (['expr', 'metric', 'measure'] as const).find((name) => query.has(name));
  const name = query.get('function') ?? '';
  const k = Number(query.get('k'));
  return {
    source: kind === undefined ? DEFAULT_SOURCE : { kind, text: query.get(kind) ?? '' },
    function: Object.hasOwn(FUNCTION_TITLES, name) ? (name as TopFunction) : undefined,
    k: Number.isInteger(k) && k > 0 ? Math.min(k, K_MAX) : K_DEFAULT,
    order: query.get('order') === 'bottom' ? 'bottom' : 'top',
    labels: query.getAll('label').filter(Boolean),
  };
}

export function addTopParams(query: URLSearchParams, params: TopParams): void {
  const { kind, text } = params.source;
  if (kind !== DEFAULT_SOURCE.kind || text !== DEFAULT_SOURCE.text) query.set(kind, text);
  if (params.function !== undefined) query.set('function', params.function);
  if (params.k !== K_DEFAULT) query.set('k', String(params.k));
  if (params.order !== 'top') query.set('order', params.order);
  for (const label of params.labels) query.append('label', label);
}
