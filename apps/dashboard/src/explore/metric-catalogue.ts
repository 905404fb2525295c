/** Joins the metric names with their metadata, and suggests a first query for each metric. */
import { selectorOf } from '@ringwatch/host-measures';
import { PROMETHEUS_API } from '../chart/prometheus-api.ts';
import { probeKinds } from '../histograms/probe-kinds.ts';
import { getJson } from '../live/rest.ts';
import type { TimeSpan } from '../route.ts';
import { AGENT_HELP } from './agent-help.ts';
import type { QueryChoice } from './query-choices.ts';

/** The metadata by metric family. */
type Families = Readonly<Record<string, readonly { readonly type: string; readonly help: string }[]>>;

interface Listing<Data> {
  readonly data: Data;
  readonly warnings?: readonly string[];
}

export interface Catalogue {
  readonly metrics: readonly QueryChoice[];
  readonly warnings: readonly string[];
}

/** The gateway truncates a longer list, with a warning. */
const METRICS_MAX = 50_000;
const PROBE_TIMEOUT_MS = 10_000;
/** The suffixes that cumulative series add to the name of their family. */
const CUMULATIVE_SUFFIX = /_(total|bucket|count|sum)$/;

/** @throws {Problem} */
export function loadMetricNames(
  { start, end }: TimeSpan,
  signal: AbortSignal,
): Promise<Listing<readonly string[]>> {
  const path = `${PROMETHEUS_API}/label/__name__/values?start=${start}&end=${end}&limit=${METRICS_MAX}`;
  return getJson(path, signal);
}

/** @throws {Problem} */
export async function loadCatalogue(span: TimeSpan, signal: AbortSignal): Promise<Catalogue> {
  const [names, families] = await Promise.all([
    loadMetricNames(span, signal),
    getJson<Listing<Families>>(`${PROMETHEUS_API}/metadata?limit=${METRICS_MAX}`, signal),
  ]);
  return {
    metrics: names.data.map((name) => describeMetric(name, families.data)),
    warnings: [...(names.warnings ?? []), ...(families.warnings ?? [])],
  };
}

export function describeMetric(name: string, families: Families): QueryChoice {
  const own = families[name] ?? families[name.replace(CUMULATIVE_SUFFIX, '')];
  const stated = own?.[0]?.type ?? 'unknown';
  const type = stated === 'unknown' ? '' : stated;
  const help = own?.[0]?.help || AGENT_HELP.get(name) || '';
  // The family of a classic histogram has no series of its own name.
  const isNative = type === 'histogram' && families[name] !== undefined && !name.endsWith('_bucket');
  return { name, type, help, query: isNative ? quantileQuery(name) : firstQuery(name, type) };
}

/** Checks the samples of a metric that looks like a gauge, because a sender may deliver no metadata. */
export async function confirmQuery({ name, type, query }: QueryChoice, span: TimeSpan): Promise<string> {
  if (query !== selectorOf(name) || AGENT_HELP.has(name) || type === 'gaugehistogram') return query;
  // The query itself reports an outage.
  const kinds = await probeKinds([name], [[]], span, AbortSignal.timeout(PROBE_TIMEOUT_MS)).catch(
    () => undefined,
  );
  if (kinds?.get(name) === 'histogram') return quantileQuery(name);
  return kinds?.get(name) === 'delta' ? firstQuery(name, 'counter') : query;
}

function quantileQuery(name: string): string {
  return `histogram_quantile(0.95, sum(rate(${selectorOf(name)}[5m])))`;
}

function firstQuery(name: string, type: string): string {
  const selector = selectorOf(name);
  const isCumulative = type === 'counter' || (type !== 'gauge' && CUMULATIVE_SUFFIX.test(name));
  if (!isCumulative) return selector;
  const rate = `rate(${selector}[5m])`;
  return name.endsWith('_bucket') ? `histogram_quantile(0.95, sum by (le) (${rate}))` : rate;
}
