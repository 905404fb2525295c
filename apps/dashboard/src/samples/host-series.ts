/** Finds the imported series of a host. */
import { literalPattern, promqlString } from '@ringwatch/host-measures';
import { PROMETHEUS_API } from '../chart/prometheus-api.ts';
import { instanceMatchers } from '../chart/promql-text.ts';
import { getJson } from '../live/rest.ts';
import type { TimeSpan } from '../route.ts';

/** Matchers that all apply, such as `['host_name=""', 'instance="db-1:9100"']`. */
export type Matchers = readonly string[];

export interface HostMetrics {
  /** For each metric name, the alternatives that select its series. They have no series in common. */
  readonly byName: ReadonlyMap<string, readonly Matchers[]>;
  readonly warnings: readonly string[];
}

const PSEUDO_HOST_PREFIX = 'job:';

/** Matches each `instance` that names the host: with any port or line end, and in brackets as for IPv6. */
export function instancePattern(hostId: string): string {
  const escaped = literalPattern(hostId);
  const port = String.raw`(:\d{1,5})?`;
  return String.raw`(${escaped}${hostId.includes(':') ? '' : port}|\[${escaped}\]${port})[\r\n]*`;
}

/**
 * Inverts the rule that assigns a series to its host. The instances are listed, because brokers then read
 * only this host, whereas a pattern makes them read all hosts.
 */
export function hostMatchers(hostId: string, instances: readonly string[]): Matchers[] {
  const [id, job] = [promqlString(hostId), promqlString(hostId.slice(PSEUDO_HOST_PREFIX.length))];
  const unnamed = ['host_name=""', 'instance=""'];
  return [
    [`host_name=${id}`],
    ...instanceMatchers(instances).map((matcher) => ['host_name=""', matcher]),
    [...unnamed, `host=${id}`],
    ...(hostId.startsWith(PSEUDO_HOST_PREFIX) ? [[...unnamed, 'host=""', `job=${job}`]] : []),
  ];
}

/**
 * Lists the host's metrics within `span`. @param more further matchers for every series. @throws {Problem}
 */
export async function loadHostMetrics(
  hostId: string,
  more: Matchers,
  { start, end }: TimeSpan,
  signal: AbortSignal,
): Promise<HostMetrics> {
  const warnings: string[] = [];
  const valuesOf = async (label: string, matchers: Matchers): Promise<readonly string[]> => {
    const selector = `{${['__name__!=""', ...matchers].join(', ')}}`;
    const query = new URLSearchParams({ 'match[]': selector, start: String(start), end: String(end) });
    const path = `${PROMETHEUS_API}/label/${label}/values?${query.toString()}`;
    const response = await getJson<{ data: readonly string[]; warnings?: readonly string[] }>(path, signal);
    warnings.push(...(response.warnings ?? []));
    return response.data;
  };
  const pattern = `instance=~${promqlString(instancePattern(hostId))}`;
  const instances = await valuesOf('instance', ['host_name=""', pattern, ...more]);
  const alternatives = hostMatchers(hostId, instances).map((matchers) => [...matchers, ...more]);
  const names = await Promise.all(alternatives.map((matchers) => valuesOf('__name__', matchers)));
  const byName = new Map<string, Matchers[]>();
  for (const [i, matchers] of alternatives.entries())
    for (const name of names[i] ?? []) byName.set(name, [...(byName.get(name) ?? []), matchers]);
  return { byName, warnings };
}
