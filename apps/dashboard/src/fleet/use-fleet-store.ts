import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { isCutOff, type ConnectionState } from '@ringwatch/live-client';
import type { Polled } from '../chart/use-polled.ts';
import { brokerOutage, live, nowMs } from '../live/live-state.ts';
import type { FleetMetric } from './fleet-metrics.ts';
import { FleetStore, type FleetContext } from './fleet-store.ts';
import type { ImportedHosts } from './imported-hosts.ts';

/** Reports arrive many times per second, so rendering is throttled to this interval. */
const FOLLOW_EVERY_MS = 200;
/** A large fleet is more expensive to paint, so it renders once per default reporting interval. */
const FOLLOW_MANY_EVERY_MS = 1_000;
const MANY_HOSTS = 200;

/**
 * Subscribes to `names`, which include those of `metric`. It returns the previous metric's hosts until new
 * data arrives, to avoid flicker.
 */
export function useFleetStore(
  metric: FleetMetric,
  names: readonly string[],
  imported: Polled<ImportedHosts>,
): { readonly store: FleetStore; readonly version: number } {
  const store = useMemo(() => {
    const context = (): FleetContext => contextOf(live.state.value, live.heardAtMs);
    return new FleetStore(metric, context, { nowMs, isPast: false });
  }, [metric, names]);
  const shown = useRef(store);
  const [version, setVersion] = useState(0);
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined;
    const unfollow = store.changed.subscribe(() => {
      const many = store.hosts().length > MANY_HOSTS;
      timer ??= setTimeout(
        () => {
          timer = undefined;
          setVersion((before) => before + 1);
        },
        many ? FOLLOW_MANY_EVERY_MS : FOLLOW_EVERY_MS,
      );
    });
    const unsubscribe = live.subscribe({ metrics: { names } }, store);
    return () => {
      unsubscribe();
      unfollow();
      clearTimeout(timer);
    };
  }, [store]);
  const { value, problem } = imported;
  useLayoutEffect(() => {
    if (value === undefined) return;
    store.setImported(value, problem !== undefined);
    setVersion((before) => before + 1);
  }, [store, value, problem]);
  const { phase } = live.state.value;
  if (store.hasReports || phase === 'empty') shown.current = store;
  return { store: shown.current, version };
}

function contextOf(state: ConnectionState, heardAtMs: number): FleetContext {
  const cutOffSinceMs = isCutOff(state) ? (state.dataAtMs ?? 0) : undefined;
  return { heardAtMs, cutOffSinceMs, outageSinceMs: brokerOutage.value?.sinceMs };
}
