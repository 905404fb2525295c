/** Joins the list of targets with the `probe_*` series of the agents' checks and of blackbox exporters. */
import { SILENCE_MAX_SECONDS } from '@ringwatch/host-measures';
import { queryInstant, type Labels, type QueryResult } from '../chart/prometheus-api.ts';
import { presentSeconds } from '../live/server-clock.ts';
import type { Target } from './target-row.tsx';

export interface CheckResults {
  /** By the key of the target's labels. */
  readonly probes: ReadonlyMap<string, Probe>;
  readonly warnings: readonly string[];
}

interface Probe {
  readonly labels: Labels;
  readonly checkedSeconds: number;
  /** By metric name. */
  readonly values: Record<string, number>;
}

const PROBES_MAX = 2_000;
const METRICS = [
  'probe_success',
  'probe_duration_seconds',
  'probe_ssl_earliest_cert_expiry',
  'probe_ssl_last_chain_expiry_timestamp_seconds',
  'probe_http_status_code',
  'probe_failed_due_to_regex',
  'probe_ip_addr_hash',
];
const TRUNCATED = `Certificates and blackbox probes are shown for at most ${PROBES_MAX} checks.`;

/** @throws {Problem} */
export async function loadCheckResults(signal: AbortSignal): Promise<CheckResults> {
  const times = await queryInstant('timestamp(probe_success)', undefined, PROBES_MAX, signal);
  if (times.series.length === 0) return { probes: new Map(), warnings: [] };
  const selector = `{__name__=~"${METRICS.join('|')}"}`;
  const values = await queryInstant(selector, undefined, METRICS.length * PROBES_MAX, signal);
  const warnings = times.truncated ? [TRUNCATED, ...values.warnings] : values.warnings;
  return { probes: groupProbes(times.series, values.series), warnings };
}

export function groupProbes(times: QueryResult['series'], series: QueryResult['series']): Map<string, Probe> {
  const probes = new Map<string, Probe>();
  for (const { metric, values } of times)
    probes.set(keyOf(metric), { labels: metric, checkedSeconds: Number(values[0]?.[1]), values: {} });
  for (const { metric, values } of series) {
    const { __name__: name = '', ...labels } = metric;
    const probe = probes.get(keyOf(labels));
    if (probe !== undefined) probe.values[name] = Number(values[0]?.[1]);
  }
  return probes;
}

export function isAgentCheck({ discoveredLabels }: Target): boolean {
  return '__check__' in discoveredLabels;
}

/** Marks the targets that are checks, and adds the probes that no agent lists, as from remote_write. */
export function withCheckResults(
  targets: readonly Target[],
  probes: CheckResults['probes'],
  now = presentSeconds(),
): Target[] {
  const unlisted = new Map(probes);
  const listed = targets.map((target): Target => {
    const key = keyOf(target.labels ?? {});
    const probe = probes.get(key);
    unlisted.delete(key);
    if (isAgentCheck(target)) return { ...target, check: { expirySeconds: expiryOf(probe) } };
    // A failed scrape of a blackbox exporter says nothing about the probed server.
    return probe === undefined || target.health !== 'up' ? target : { ...target, ...describeProbe(probe) };
  });
  const others = [...unlisted.values()].map((probe) => ({
    scrapePool: probe.labels['job'] ?? '',
    agent: '',
    discoveredLabels: {},
    labels: probe.labels,
    ...describeProbe(probe),
    ...describeStopped(probe, now),
  }));
  return [...listed, ...others];
}

/** A result stays in queries for five minutes after its check has stopped. */
function describeStopped({ labels, values, checkedSeconds }: Probe, now: number): Partial<Target> {
  // An agent lists the checks that it runs. Only blackbox exporter writes the hash of the address.
  const isOfAgent = 'host_name' in labels && !('probe_ip_addr_hash' in values);
  if (isOfAgent) return { health: 'unknown', lastError: 'no agent lists this check; its last result is old' };
  if (now - checkedSeconds <= SILENCE_MAX_SECONDS) return {};
  return { health: 'unknown', lastError: `no result for over ${SILENCE_MAX_SECONDS} s` };
}

function describeProbe(probe: Probe): Partial<Target> {
  const { labels, values, checkedSeconds } = probe;
  const success = values['probe_success'];
  const failed = success === 0 ? 'down' : 'unknown';
  return {
    health: success === 1 ? 'up' : failed,
    scrapeUrl: labels['instance'] ?? '',
    lastError: success === 0 ? explainFailure(probe) : '',
    lastScrape: new Date(1_000 * checkedSeconds).toISOString(),
    lastScrapeDuration: values['probe_duration_seconds'] ?? Number.NaN,
    check: { expirySeconds: expiryOf(probe) },
  };
}

/** Blackbox exporter's series show only some causes. */
function explainFailure({ values }: Probe): string {
  const status = values['probe_http_status_code'] ?? 0;
  if (values['probe_failed_due_to_regex'] === 1) return 'the response does not have the expected content';
  if (status !== 0) return `failed with status ${status}`;
  return "no valid response; the prober's log has the cause, such as a timeout or a rejected certificate";
}

/** The verified chain has the root, and none of the needless certificates that a server may send. */
function expiryOf(probe: Probe | undefined): number | undefined {
  const verified = probe?.values['probe_ssl_last_chain_expiry_timestamp_seconds'] ?? 0;
  // Blackbox exporter reports the year 1 if it has verified no chain.
  return verified > 0 ? verified : probe?.values['probe_ssl_earliest_cert_expiry'];
}

function keyOf(labels: Labels): string {
  return JSON.stringify(Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1)));
}
