/** Provides the hosts of the fleet page, either live or as of a time in the past. */
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { isCutOff } from '@ringwatch/live-client';
import { usePolled, type Polled } from '../chart/use-polled.ts';
import { problemOf, type PastState } from '../host/chart-data.ts';
import { live } from '../live/live-state.ts';
import { knownHosts, latestAt } from '../live/rest.ts';
import { presentSeconds } from '../live/server-clock.ts';
import type { FleetMetric } from './fleet-metrics.ts';
import type { FleetStore } from './fleet-store.ts';
import {
  loadImportedHosts,
  NO_IMPORTED_HOSTS,
  pollIntervalMs,
  type ImportedHosts,
} from './imported-hosts.ts';
import { pastFleet } from './past-fleet.ts';
import { useFleetStore } from './use-fleet-store.ts';

export interface ShownFleet {
  /** Empty before the first data arrives, and if the historical query failed. */
  readonly store: FleetStore;
  /** Increases whenever the data changes. */
  readonly version: number;
  readonly past: PastState;
  /** The state of the queries for the machines that run node exporter. */
  readonly imported: Polled<ImportedHosts>;
}

interface PastQuery {
  readonly metric: FleetMetric;
  /** All metrics to load. */
  readonly metrics: readonly FleetMetric[];
  readonly at: number;
}

interface PastResult extends PastQuery {
  readonly store: FleetStore;
  readonly past: PastState;
}

const LOADING: PastState = { state: 'loading' };
const NO_PAST: PastState = { state: 'ready', missing: [] };

const refreshMs = ({ machines, values }: ImportedHosts): number =>
  pollIntervalMs(Math.max(machines.size, values.size));

/**
 * @param further the other metrics that the page needs.
 * @param at Unix seconds, or undefined for live data. While a historical query is in flight, the previous
 * view stays, unless no broker is reachable.
 */
export function useFleet(
  metric: FleetMetric,
  further: readonly FleetMetric[],
  at: number | undefined,
): ShownFleet {
  const byId = new Map([metric, ...further].map((each) => [each.id, each]));
  const key = [...byId.keys()].sort().join('\n');
  const metrics = useMemo(() => [...byId.values()], [key]);
  const names = useMemo(() => namesOf(metrics), [metrics]);
  const imported = usePolled(
    key,
    async (signal) => (at === undefined ? loadImportedHosts(metrics, undefined, signal) : NO_IMPORTED_HOSTS),
    at === undefined ? refreshMs : undefined,
  );
  const now = useFleetStore(metric, names, imported);
  const isOffline = isCutOff(live.state.value);
  const result = usePastResult(metric, metrics, at, isOffline);
  const nothing = useMemo(() => nothingAt(metric, at ?? 0), [metric, at]);
  const shown = useRef(nothing);
  if (at === undefined) shown.current = now.store;
  else if (result !== undefined) shown.current = result.store;
  else if (isOffline) shown.current = nothing;
  const past = at === undefined ? NO_PAST : (result?.past ?? LOADING);
  return { store: shown.current, version: now.version, past, imported };
}

function namesOf(metrics: readonly FleetMetric[]): string[] {
  return [...new Set(metrics.flatMap(({ names }) => names))];
}

/** Returns the query result for this metric and time, or undefined while it is pending. */
function usePastResult(
  metric: FleetMetric,
  metrics: readonly FleetMetric[],
  at: number | undefined,
  isOffline: boolean,
): PastResult | undefined {
  const [result, setResult] = useState<PastResult | undefined>(undefined);
  useEffect(() => {
    if (at === undefined || isOffline) return undefined; // Retried once a broker is reachable.
    const abort = new AbortController();
    const settle = (next: PastResult): void => {
      if (!abort.signal.aborted) setResult(next);
    };
    queryPast({ metric, metrics, at }, abort.signal).then(settle, (error: unknown) => {
      const past = { state: 'failed', problem: problemOf(error) } as const;
      settle({ metric, metrics, at, store: nothingAt(metric, at), past });
    });
    return () => abort.abort();
  }, [metric, metrics, at, isOffline]);
  return result?.metric === metric && result.metrics === metrics && result.at === at ? result : undefined;
}

async function queryPast({ metric, metrics, at }: PastQuery, signal: AbortSignal): Promise<PastResult> {
  // Clamp a future time to the present, or every host would appear offline.
  const moment = Math.min(at, presentSeconds());
  const [latest, known, imported] = await Promise.all([
    latestAt(moment, namesOf(metrics), signal),
    knownHosts(signal, { kind: 'machine' }),
    loadImportedHosts(metrics, moment, signal),
  ]);
  const { store, missing } = pastFleet(metric, moment, { ...latest, known, imported });
  return { metric, metrics, at, store, past: { state: 'ready', missing } };
}

function nothingAt(metric: FleetMetric, at: number): FleetStore {
  return pastFleet(metric, at, { reports: [], missing: [], known: [] }).store;
}
