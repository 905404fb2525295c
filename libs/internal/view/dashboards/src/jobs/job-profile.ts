/** Finds out which conventions the metrics of a job follow. */
import { promqlString, selectorOf } from '@ringwatch/host-measures';
import type { MetricKinds } from '../pages/metric-kinds.ts';
import { PROCESS_MEASURES, PROTOCOLS, RUNTIME_METRIC, type Protocol } from './conventions.ts';
import { hasMachines } from './machines-row.ts';

/** Lists names among the series of a selector. */
export interface JobLister {
  metricNames(selector: string): Promise<readonly string[]>;
  labelNames(selector: string): Promise<readonly string[]>;
  metricKinds(names: readonly string[], matchers: readonly string[]): Promise<MetricKinds>;
}

export interface Timer {
  /** The name without `_count`, `_sum` or `_bucket`. */
  readonly family: string;
  readonly hasBuckets: boolean;
  readonly unit: 's' | 'ms';
  /** Whether it has the operation labels of the counter. */
  readonly hasOperations: boolean;
}

/** The metrics of the requests that a job serves in one protocol. */
export interface Requests {
  readonly protocol: Protocol;
  /** The metric that counts them. It may be a timer's `_count`. */
  readonly counter: string;
  readonly statusLabel: string | undefined;
  readonly operationLabels: readonly string[];
  readonly timer: Timer | undefined;
}

export interface JobProfile {
  readonly job: string;
  /** The names that have series. */
  readonly stored: ReadonlySet<string>;
  /** Also has the `_count`, `_sum` and `_bucket` of each native histogram, which `JobQueries` translates. */
  readonly metrics: ReadonlySet<string>;
  /** The kinds of the metrics that the dashboard may show. */
  readonly kinds: MetricKinds;
  readonly requests: readonly Requests[];
}

/** Other names could contain a reference to a variable, and follow no convention. */
const PLAIN_METRIC = /^[A-Za-z_][\w:]{0,199}$/;

const HISTOGRAM_PART = /_(?:bucket|sum|count)$/;
export const OTHER_METRICS_MAX = 12;

/**
 * Makes one listing of metric names, one request for kinds, and at most two listings of labels per protocol.
 * @param narrowing further matchers, such as those of one host.
 */
export async function discoverJob(
  job: string,
  lister: JobLister,
  narrowing: readonly string[] = [],
): Promise<JobProfile> {
  const matchers = [`job=${promqlString(job)}`, ...narrowing];
  const names = await lister.metricNames(`{${matchers.join(', ')}}`);
  const stored = new Set(names.filter((name) => PLAIN_METRIC.test(name)).sort());
  const kinds = await lister.metricKinds(listShowable(stored), matchers);
  const histograms = [...stored].filter((name) => kinds.get(name) === 'histogram');
  const parts = histograms.flatMap((name) => [`${name}_count`, `${name}_sum`, `${name}_bucket`]);
  const metrics = new Set([...stored, ...parts]);
  const labelsOf = async (name: string | undefined): Promise<readonly string[]> =>
    name === undefined ? [] : lister.labelNames(selectorOf(storedNameOf(name, kinds), ...matchers));
  const requests = await Promise.all(PROTOCOLS.map((protocol) => findRequests(protocol, metrics, labelsOf)));
  return { job, stored, metrics, kinds, requests: requests.filter((found) => found !== undefined) };
}

/** Returns the native histogram that a `_count`, `_sum` or `_bucket` stands for, or else the name itself. */
export function storedNameOf(name: string, kinds: MetricKinds): string {
  const family = name.replace(HISTOGRAM_PART, '');
  return kinds.get(family) === 'histogram' ? family : name;
}

/** Lists the application's own metrics, with one name for each histogram or summary. */
export function listOwnFamilies(metrics: ReadonlySet<string>): string[] {
  // Each machine's page has the other metrics of node exporter.
  const isExporter = hasMachines(metrics);
  const isOwn = (name: string): boolean =>
    !RUNTIME_METRIC.test(name) && !(isExporter && name.startsWith('node_'));
  const familyOf = (name: string): string => {
    const family = name.replace(HISTOGRAM_PART, '');
    return metrics.has(`${family}_sum`) && metrics.has(`${family}_count`) ? family : name;
  };
  return [...new Set([...metrics].filter(isOwn).map(familyOf))];
}

/** Lists the names whose kind matters. The kinds of all names would need a read of the whole job. */
function listShowable(stored: ReadonlySet<string>): string[] {
  const timers = PROTOCOLS.flatMap((protocol) => protocol.timers);
  const totals = PROCESS_MEASURES.flatMap(({ metrics }) => metrics.map(({ name }) => name));
  // The timer and the counter of each protocol are no "other metrics".
  const own = listOwnFamilies(stored).slice(0, OTHER_METRICS_MAX + 2 * PROTOCOLS.length);
  return [...stored].filter(
    (name) =>
      own.includes(name) || totals.includes(`${name}_sum`) || timers.some((timer) => timer.test(name)),
  );
}

async function findRequests(
  protocol: Protocol,
  metrics: ReadonlySet<string>,
  labelsOf: (name: string | undefined) => Promise<readonly string[]>,
): Promise<Requests | undefined> {
  const families = [...metrics]
    .filter((name) => name.endsWith('_count'))
    .map((name) => name.slice(0, -'_count'.length))
    .filter((name) => metrics.has(`${name}_sum`));
  const family = findName(protocol.timers, families);
  const timerCount = family && `${family}_count`;
  const ownCounter = findName(protocol.counters, [...metrics]);
  const [timerLabels, counterLabels] = await Promise.all([labelsOf(timerCount), labelsOf(ownCounter)]);
  const statusOf = (labels: readonly string[]): string | undefined =>
    protocol.statusLabels.find((name) => labels.includes(name));
  // Often only the counter has the status, which would multiply the series of a histogram.
  const usesCounter = ownCounter !== undefined && statusOf(timerLabels) === undefined;
  const counter = usesCounter ? ownCounter : timerCount;
  if (counter === undefined) return undefined;
  const labels = usesCounter ? counterLabels : timerLabels;
  const operation = protocol.operationLabels.find((names) => labels.includes(names.at(-1) ?? ''));
  const operationLabels = operation?.filter((name) => labels.includes(name)) ?? [];
  const requests = { protocol, counter, statusLabel: statusOf(labels), operationLabels };
  if (family === undefined) return { ...requests, timer: undefined };
  const timer: Timer = {
    family,
    hasBuckets: metrics.has(`${family}_bucket`),
    unit: family.endsWith('_seconds') ? 's' : 'ms',
    hasOperations: operationLabels.every((name) => timerLabels.includes(name)),
  };
  return { ...requests, timer };
}

/** Of several names that match a pattern, the shortest has no prefix of a library or subsystem. */
function findName(patterns: readonly RegExp[], names: readonly string[]): string | undefined {
  const byLength = names.toSorted((a, b) => a.length - b.length);
  return patterns.flatMap((pattern) => byLength.find((name) => pattern.test(name)) ?? []).at(0);
}
