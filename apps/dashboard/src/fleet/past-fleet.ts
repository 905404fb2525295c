/**
 * Builds the fleet as of a time in the past, in the same kind of store that holds live reports.
 *
 * 1. Each host's last two reports are replayed in order, so that rates can be computed.
 * 2. A host without a report was offline if it had reported earlier and the response is complete. If the
 *    response is partial, its status is unknown, so it is omitted and counted.
 * 3. Machines without reports come from instant queries at that time.
 */
import { signal } from '@preact/signals';
import { PARTIAL } from '../chart/prometheus-api.ts';
import type { KnownHost, PastReport } from '../live/rest.ts';
import type { SeenReport } from '../live/subscription.ts';
import type { FleetMetric } from './fleet-metrics.ts';
import { FleetStore } from './fleet-store.ts';
import { NO_IMPORTED_HOSTS, type ImportedHosts } from './imported-hosts.ts';

export interface PastResponses {
  /** Newest first within each host. */
  readonly reports: readonly PastReport[];
  readonly missing: readonly string[];
  readonly known: readonly Omit<KnownHost, 'status' | 'lastSeen' | 'kind'>[];
  readonly imported?: ImportedHosts;
}

export interface PastFleet {
  readonly store: FleetStore;
  /** The gaps that the gateway reported, plus the number of hosts omitted because of them. */
  readonly missing: readonly string[];
}

/** @param at Unix seconds. */
export function pastFleet(metric: FleetMetric, at: number, answers: PastResponses): PastFleet {
  const { reports, missing, known, imported = NO_IMPORTED_HOSTS } = answers;
  const time = { nowMs: signal(at * 1_000), isPast: true };
  const store = new FleetStore(metric, () => ({ cutOffSinceMs: undefined, heardAtMs: Infinity }), time);
  const reported = new Set(reports.map(({ hostId }) => hostId));
  const silent = known.filter(
    ({ hostId, firstSeen, source }) => source !== 'samples' && firstSeen <= at && !reported.has(hostId),
  );
  const shown = [...reports, ...(missing.length === 0 ? silent : [])];
  const hosts = shown.map(({ hostId, intervalMs = 0, labels = {} }) => ({
    host: hostId,
    intervalMs,
    labels,
  }));
  store.receive(hosts.toReversed(), seen(reports).toReversed());
  store.setImported(imported);
  const gaps = [...new Set([...missing, ...imported.warnings.map((text) => text.slice(PARTIAL.length))])];
  if (missing.length === 0 || silent.length === 0) return { store, missing: gaps };
  const count = silent.length === 1 ? 'one host is' : `${silent.length} hosts are`;
  return { store, missing: [...gaps, `${count} not shown because data is missing`] };
}

/** Converts the reports. Equal key lists share one array, as they do in a subscription. */
function seen(reports: readonly PastReport[]): SeenReport[] {
  const lists = new Map<string, readonly string[]>();
  return reports.map(({ hostId, timestamp, metrics }) => {
    const own = Object.keys(metrics);
    const text = own.join('\n');
    const keys = lists.get(text) ?? own;
    lists.set(text, keys);
    const values = Object.values(metrics);
    return { host: hostId, timestamp, keys, values, seenAtMs: timestamp * 1_000, older: false };
  });
}
