/** The hosts that can have a series of a selector. Each function returns undefined for "any host". */
import { compileMatcher, type Labels, type Matcher } from '@ringwatch/promql';
import { hostOfSeries, mayBeReportJob, ownerOfSeries, REPORT_JOBS } from '@ringwatch/samples';
import { INSTANCE } from './host-labels.ts';
import { listedValues } from './series-filter.ts';

export type HostIds = readonly string[] | undefined;

/** The labels that `hostOfSeries` reads, in its order of precedence. */
export const HOST_LABELS = ['host_name', INSTANCE, 'host', 'job'];
const HOST_WITHOUT_LABELS = hostOfSeries(() => undefined);

export function hasSameTarget(a: Labels, b: Labels): boolean {
  return HOST_LABELS.every((name) => a[name] === b[name]);
}

export function reportHostsOf(matchers: readonly Matcher[]): HostIds {
  return acceptsAny(matchers, 'job', REPORT_JOBS) ? listedValues(matchers, INSTANCE) : [];
}

/** The owners of imported and recorded series. */
export function sampleHostsOf(matchers: readonly Matcher[]): HostIds {
  return unionOf([importHostsOf(matchers), recordedHostsOf(matchers)]);
}

/** The owners of the series that rules derive from reports. See `ownerOfSeries`. */
function recordedHostsOf(matchers: readonly Matcher[]): HostIds {
  const mayMatch =
    acceptsAny(matchers, 'job', ['', ...REPORT_JOBS]) || acceptsAny(matchers, 'host_name', ['']);
  return mayMatch ? listedValues(matchers, INSTANCE)?.filter((instance) => instance !== '') : [];
}

function acceptsAny(matchers: readonly Matcher[], label: string, values: readonly string[]): boolean {
  const tests = matchers.filter(({ name }) => name === label).map(compileMatcher);
  return values.some((value) => tests.every((test) => test(value)));
}

/**
 * A label determines the host only if the matchers rule out all labels of higher precedence. For example,
 * `{instance="a:9100"}` also matches a series with `host_name="b"`, which belongs to the host `b`.
 */
export function importHostsOf(matchers: readonly Matcher[]): HostIds {
  const hostIds = new Set<string>();
  for (const name of HOST_LABELS) {
    const values = listedValues(matchers, name);
    if (values === undefined) return undefined;
    const hosts = values.map((value) => hostOfSeries((label) => (label === name ? value : undefined)));
    for (const [i, hostId] of hosts.entries()) if (values[i] !== '' || name === 'job') hostIds.add(hostId);
    if (!hosts.includes(HOST_WITHOUT_LABELS)) break;
  }
  return [...hostIds];
}

/** Parsed expressions are cached, so their matchers recur. */
const possibleHosts = new WeakMap<readonly Matcher[], Record<'all' | 'reported', HostIds>>();

export function possibleHostsOf(matchers: readonly Matcher[]): Record<'all' | 'reported', HostIds> {
  const known = possibleHosts.get(matchers);
  if (known !== undefined) return known;
  const reported = reportHostsOf(matchers);
  const hosts = { reported, all: unionOf([reported, sampleHostsOf(matchers)]) };
  possibleHosts.set(matchers, hosts);
  return hosts;
}

export function unionOf(lists: readonly HostIds[]): HostIds {
  return lists.includes(undefined) ? undefined : [...new Set(lists.flatMap((hostIds) => hostIds ?? []))];
}

export function intersectionOf(a: HostIds, b: HostIds): HostIds {
  if (a === undefined || b === undefined) return a ?? b;
  const inB = new Set(b);
  return a.filter((hostId) => inB.has(hostId));
}

/** Whether a series with these labels may be stored under two hosts. See `SplitSeries`. */
export function mayBeSplit(labels: Labels): boolean {
  if (!mayBeReportJob(labels['job'])) return false;
  if (labels['host_name'] === undefined && !/[:[]/.test(labels['instance'] ?? '')) return false;
  const label = (name: string): string | undefined => labels[name];
  return ownerOfSeries(label, true) !== ownerOfSeries(label, false);
}
