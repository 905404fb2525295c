/** Loads the machines that run node exporter, with instant queries. */
import {
  HOST_LABELS,
  LAST_SCRAPE,
  REPLICA_LABELS,
  SILENCE_MAX_SECONDS,
  sourceExpr,
} from '@ringwatch/host-measures';
import { ownerOfSeries } from '@ringwatch/samples';
import { isPartial, queryInstant, type Labels } from '../chart/prometheus-api.ts';
import { instanceMatchers } from '../chart/promql-text.ts';
import { knownHosts, type KnownHost } from '../live/rest.ts';
import { presentSeconds } from '../live/server-clock.ts';
import type { FleetMetric } from './fleet-metrics.ts';
import { statusAfter, UNSTATED_INTERVAL_MS, type HostStatus } from './host-status.ts';

/** A machine without reports. */
export interface ImportedMachine {
  readonly status: HostStatus;
  /** The time of its last successful scrape, or 0 if that is unknown. */
  readonly seenAtMs: number;
  /** The labels of its target. Undefined if the target has no recent series. */
  readonly labels: Labels | undefined;
}

export interface ImportedHosts {
  readonly machines: ReadonlyMap<string, ImportedMachine>;
  /** By host id and metric id. A host with reports uses them for the metrics that its reports lack. */
  readonly values: ReadonlyMap<string, ReadonlyMap<string, number>>;
  readonly warnings: readonly string[];
}

interface Row {
  readonly labels: Labels;
  readonly value: number;
}

export const NO_IMPORTED_HOSTS: ImportedHosts = { machines: new Map(), values: new Map(), warnings: [] };

const POLL_MIN_MS = 5_000;
const POLL_MAX_MS = 60_000;
const POLL_MS_PER_HOST = 15;
/** More targets are queried in batches, so that machines with many cores do not exceed the series limit. */
const UNBATCHED_TARGETS_MAX = 300;
const NO_LIMIT = 0;
const RATES = { window: `${SILENCE_MAX_SECONDS}s`, isInstant: true };
const HIDDEN_LABELS = new Set(['__name__', ...HOST_LABELS, ...REPLICA_LABELS]);

/** The interval grows with the hosts, so that the load on the servers does not. */
export function pollIntervalMs(hosts: number): number {
  return Math.min(POLL_MAX_MS, Math.max(POLL_MIN_MS, hosts * POLL_MS_PER_HOST));
}

/** @param at Unix seconds, or undefined for the present. @throws {Problem} */
export async function loadImportedHosts(
  metrics: readonly FleetMetric[],
  at: number | undefined,
  signal: AbortSignal,
): Promise<ImportedHosts> {
  const warnings: string[] = [];
  const query = async (expr: string): Promise<Row[]> => {
    const result = await queryInstant(expr, at, NO_LIMIT, signal);
    warnings.push(...result.warnings.filter((warning) => isPartial(warning)));
    return result.series.map(({ metric, values }) => ({ labels: metric, value: Number(values[0]?.[1]) }));
  };
  const [listed, targets] = await Promise.all([
    knownHosts(signal, { source: 'samples', kind: 'machine' }),
    query(LAST_SCRAPE),
  ]);
  const known = listed.filter(({ kind }) => kind === 'machine');
  if (known.length === 0 && targets.length === 0) return NO_IMPORTED_HOSTS;
  const values = await loadValues(metrics, batchesOf(targets), query);
  const scrapes = highestByHost(targets);
  const machines = new Map<string, ImportedMachine>();
  for (const host of known) {
    const { hostId, firstSeen } = host;
    const scrape = scrapes.get(hostId);
    if (at === undefined) machines.set(hostId, presentMachine(host, scrape));
    else if (scrape !== undefined) machines.set(hostId, pastMachine(scrape, at));
    else if (values.has(hostId)) machines.set(hostId, withoutScrape('online'));
    else if (firstSeen <= at)
      machines.set(hostId, withoutScrape(warnings.length > 0 ? 'unknown' : 'offline'));
  }
  return { machines, values, warnings };
}

/** At most one query per metric is in flight. */
async function loadValues(
  metrics: readonly FleetMetric[],
  batches: readonly string[][],
  query: (expr: string) => Promise<Row[]>,
): Promise<ImportedHosts['values']> {
  const values = new Map<string, Map<string, number>>();
  const load = async (metric: FleetMetric): Promise<void> => {
    const parts: Row[][] = [];
    for (const batch of batches) parts.push(await query(sourceExpr(metric, 'exporter', batch, RATES)));
    for (const [hostId, { value }] of highestByHost(parts.flat())) {
      const own = values.get(hostId) ?? new Map<string, number>();
      own.set(metric.id, value);
      values.set(hostId, own);
    }
  };
  await Promise.all(metrics.map(load));
  return values;
}

/** Returns the matchers of each query. */
function batchesOf(targets: readonly Row[]): string[][] {
  if (targets.length <= UNBATCHED_TARGETS_MAX) return [[]];
  const instances = new Set(targets.map(({ labels }) => labels['instance'] ?? ''));
  return instanceMatchers([...instances].sort()).map((matcher) => [matcher]);
}

function highestByHost(rows: readonly Row[]): ReadonlyMap<string, Row> {
  const byHost = new Map<string, Row>();
  for (const row of rows) {
    if (!Number.isFinite(row.value)) continue;
    const hostId = ownerOfSeries((name) => row.labels[name], false);
    if (row.value > (byHost.get(hostId)?.value ?? -Infinity)) byHost.set(hostId, row);
  }
  return byHost;
}

/** A failed scrape makes a machine offline at once, as in the rule `HostOffline`. */
function presentMachine({ status, lastSeen }: KnownHost, scrape: Row | undefined): ImportedMachine {
  if (scrape !== undefined) return withScrape(scrape.value === 0 ? 'offline' : status, scrape);
  // Failed scrapes advance `lastSeen` too.
  const isFailing = status === 'offline' && presentSeconds() - lastSeen < SILENCE_MAX_SECONDS;
  return withoutScrape(status, isFailing ? 0 : lastSeen * 1_000);
}

function pastMachine(scrape: Row, at: number): ImportedMachine {
  return withScrape(statusAfter(((at - scrape.value) * 1_000) / UNSTATED_INTERVAL_MS), scrape);
}

function withScrape(status: HostStatus, { labels, value }: Row): ImportedMachine {
  const shown = Object.entries(labels).filter(([name]) => !HIDDEN_LABELS.has(name));
  return { status, seenAtMs: value * 1_000, labels: Object.fromEntries(shown) };
}

function withoutScrape(status: HostStatus, seenAtMs = 0): ImportedMachine {
  return { status, seenAtMs, labels: undefined };
}
