/** Provides the hosts of the fleet page, either live or as of a time in the past. */
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { isCutOff } from '@ringwatch/live-client';
import { problemOf, type PastState } from '../host/chart-data.ts';
import { live } from '../live/live-state.ts';
import { knownHosts, latestAt } from '../live/rest.ts';
import type { FleetMetric } from './fleet-metrics.ts';
import type { FleetStore } from './fleet-store.ts';
import { pastFleet } from './past-fleet.ts';
import { useFleetStore } from './use-fleet-store.ts';

export interface ShownFleet {
  /** Empty before the first data arrives, and if the historical query failed. */
  readonly store: FleetStore;
  /** Increases whenever the data changes. */
  readonly version: number;
  readonly past: PastState;
}

interface PastQuery {
  readonly metric: FleetMetric;
  /** The metric names to load. */
  readonly names: readonly string[];
  readonly at: number;
}

interface PastResult extends PastQuery {
  readonly store: FleetStore;
  readonly past: PastState;
}

const LOADING: PastState = { state: 'loading' };
const NO_PAST: PastState = { state: 'ready', missing: [] };

/**
 * @param searched further metric names that the search needs.
 * @param at Unix seconds, or undefined for live data. While a historical query is in flight, the previous
 * view stays, unless no broker is reachable.
 */
export function useFleet(
  metric: FleetMetric,
  searched: readonly string[],
  at: number | undefined,
): ShownFleet {
  const wanted = [...new Set([...metric.names, ...searched])];
  const names = useMemo(() => wanted, [wanted.join('\n')]);
  const now = useFleetStore(metric, names);
  const isOffline = isCutOff(live.state.value);
  const result = usePastResult(metric, names, at, isOffline);
  const nothing = useMemo(() => nothingAt(metric, at ?? 0), [metric, at]);
  const shown = useRef(nothing);
  if (at === undefined) shown.current = now.store;
  else if (result !== undefined) shown.current = result.store;
  else if (isOffline) shown.current = nothing;
  const past = at === undefined ? NO_PAST : (result?.past ?? LOADING);
  return { store: shown.current, version: now.version, past };
}

/** Returns the query result for this metric and time, or undefined while it is pending. */
function usePastResult(
  metric: FleetMetric,
  names: readonly string[],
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
    queryPast({ metric, names, at }, abort.signal).then(settle, (error: unknown) => {
      const past = { state: 'failed', problem: problemOf(error) } as const;
      settle({ metric, names, at, store: nothingAt(metric, at), past });
    });
    return () => abort.abort();
  }, [metric, names, at, isOffline]);
  return result?.metric === metric && result.names === names && result.at === at ? result : undefined;
}

async function queryPast({ metric, names, at }: PastQuery, signal: AbortSignal): Promise<PastResult> {
  // Clamp a future time to the present, or every host would appear offline.
  const moment = Math.min(at, Date.now() / 1_000);
  const [latest, known] = await Promise.all([latestAt(moment, names, signal), knownHosts(signal)]);
  const { store, missing } = pastFleet(metric, moment, { ...latest, known });
  return { metric, names, at, store, past: { state: 'ready', missing } };
}

function nothingAt(metric: FleetMetric, at: number): FleetStore {
  return pastFleet(metric, at, { reports: [], missing: [], known: [] }).store;
}
