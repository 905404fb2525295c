/** The periods in which the alerts of a chart's hosts fired. */
import { useMemo } from 'preact/hooks';
import { stepFor } from '@ringwatch/dashboards';
import type { Labels } from '../chart/prometheus-api.ts';
import { usePolled } from '../chart/use-polled.ts';
import type { TimeSpan } from '../route.ts';
import { instancePattern } from '../samples/host-series.ts';
import { hostOf, levelOf, type AlertLevel } from './active-alerts.ts';
import { getHistory, type History, type Period } from './history-api.ts';

export interface AlertPeriod extends TimeSpan {
  readonly name: string;
  readonly labels: Labels;
  readonly hostId: string;
  readonly level: AlertLevel;
  /** Infinity if the alert still fired at the end of the range. */
  readonly end: number;
}

const NONE: readonly AlertPeriod[] = [];
/** A longer list of hosts may exceed the length of matchers. */
const SELECTED_HOSTS_MAX = 20;
const RELOAD_SECONDS = { min: 15, max: 300 };
const SHARED_MS = 15_000;
const TIMEOUT_MS = 30_000;

/** The charts of a page share one request for the alerts of all hosts. */
const sharedRequests = new Map<string, Promise<History>>();

/** Returns the newest period first, and reloads as a live span moves. A failure returns no periods. */
export function useAlertPeriods(hosts: readonly string[] = [], span: TimeSpan): readonly AlertPeriod[] {
  const rounded = roundSpan(span);
  const { value = NONE } = usePolled(
    hosts.length === 0 ? '' : JSON.stringify([hosts, rounded]),
    async () => (hosts.length === 0 ? [] : selectPeriods(await loadPeriods(rounded, hosts), hosts)),
    undefined,
  );
  const shown = value.filter(({ start, end }) => start < span.end && end > span.start);
  // A new array redraws the plot.
  return useMemo(() => shown, [value, shown.length, shown[0]]);
}

/** Widens a span, so that it is the same for charts that were refreshed at slightly different times. */
function roundSpan({ start, end }: TimeSpan): TimeSpan {
  const seconds = Math.round(end - start);
  const grid = Math.min(RELOAD_SECONDS.max, Math.max(RELOAD_SECONDS.min, stepFor(seconds)));
  const roundedEnd = Math.ceil(end / grid) * grid;
  return { start: Math.max(0, roundedEnd - grid - seconds), end: roundedEnd };
}

async function loadPeriods(span: TimeSpan, hosts: readonly string[]): Promise<readonly Period[]> {
  const all = await getSharedHistory(span, '');
  if (all.warnings.length === 0 || hosts.length > SELECTED_HOSTS_MAX) return all.periods;
  // In an alert storm, the history of all hosts is truncated.
  const pattern = hosts.map(instancePattern).join('|');
  const own = await getSharedHistory(span, `instance=~${JSON.stringify(pattern)}`);
  const isSelected = new RegExp(`^(${pattern})$`);
  const others = all.periods.filter(({ labels }) => !isSelected.test(labels['instance'] ?? ''));
  return [...own.periods, ...others].sort((a, b) => b.start - a.start);
}

function getSharedHistory(span: TimeSpan, matchers: string): Promise<History> {
  const key = JSON.stringify([span, matchers]);
  const shared = sharedRequests.get(key);
  if (shared !== undefined) return shared;
  const history = getHistory(span, matchers, AbortSignal.timeout(TIMEOUT_MS));
  sharedRequests.set(key, history);
  setTimeout(() => sharedRequests.delete(key), SHARED_MS);
  return history;
}

/** Keeps the periods of `hosts`. Heartbeats have the severity `none`, and always fire. */
export function selectPeriods(periods: readonly Period[], hosts: readonly string[]): AlertPeriod[] {
  const wanted = new Set(hosts);
  return periods.flatMap(({ labels, start, end, isFiring }) => {
    const hostId = hostOf(labels);
    if (hostId === undefined || !wanted.has(hostId) || labels['severity'] === 'none') return [];
    const name = labels['alertname'] ?? '';
    return { name, labels, hostId, level: levelOf(labels), start, end: isFiring ? Infinity : end };
  });
}
