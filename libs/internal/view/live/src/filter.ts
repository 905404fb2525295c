import { queriedSeriesKey, bareSeriesKey, metricName } from '@ringwatch/metrics';
import { compileGlob } from '@ringwatch/kernel';
import type { HostFilter, MetricFilter, SubscribeFrame } from './frame.ts';

type Filtered = Pick<SubscribeFrame, 'hosts' | 'metrics'>;

/** The compiled filters of a subscription. */
export interface LiveFilter {
  /** A canonical key, equal for subscriptions with the same filters in any order. */
  readonly key: string;
  /** The only host ids that can match, or undefined if the filter is not limited to a list of ids. */
  readonly ids: ReadonlySet<string> | undefined;
  /** True if the filter has globs, which make matching slow. */
  readonly costly: boolean;
  matchesId(hostId: string): boolean;
  matchesLabels(labels: Readonly<Record<string, string>>): boolean;
  matchesSeries(key: string): boolean;
}

/** Compiles the filters of `frame`. */
export function compileFilter(frame: Filtered): LiveFilter {
  const { hosts = {}, metrics = {} } = frame;
  const wantedLabels = Object.entries(hosts.labels ?? {});
  return {
    key: filterKey(frame),
    ids: onlyIds(hosts),
    costly: (hosts.globs?.length ?? 0) > 0 || (metrics.globs?.length ?? 0) > 0,
    matchesId: compileIds(hosts),
    matchesLabels: (has) =>
      wantedLabels.every(([name, value]) => Object.hasOwn(has, name) && has[name] === value),
    matchesSeries: compileMetrics(metrics),
  };
}

function onlyIds({ ids = [], globs = [] }: HostFilter): LiveFilter['ids'] {
  return ids.length > 0 && globs.length === 0 ? new Set(ids) : undefined;
}

function compileIds({ ids = [], globs = [] }: HostFilter): LiveFilter['matchesId'] {
  const wantedIds = new Set(ids);
  const tests = globs.map(compileGlob);
  if (wantedIds.size === 0 && tests.length === 0) return () => true;
  return (hostId) => wantedIds.has(hostId) || tests.some((test) => test(hostId));
}

function compileMetrics({ names = [], globs = [], series = [] }: MetricFilter): LiveFilter['matchesSeries'] {
  const wantedNames = new Set(names);
  const wantedSeries = new Set(series.map(queriedSeriesKey));
  const tests = globs.map(compileGlob);
  if (wantedNames.size === 0 && wantedSeries.size === 0 && tests.length === 0) return () => true;
  return (key) => {
    if (wantedSeries.has(key) || wantedNames.has(metricName(key))) return true;
    if (tests.length === 0) return false;
    const bare = bareSeriesKey(key);
    return tests.some((test) => test(bare) || (bare !== key && test(key)));
  };
}

function filterKey({ hosts = {}, metrics = {} }: Filtered): string {
  const sorted = (list: readonly string[] = []): readonly string[] => [...new Set(list)].sort();
  const labels = Object.entries(hosts.labels ?? {}).sort(([a], [b]) => (a < b ? -1 : 1));
  return JSON.stringify([
    [sorted(hosts.ids), sorted(hosts.globs), labels],
    [sorted(metrics.names), sorted(metrics.globs), sorted(metrics.series)],
  ]);
}
