/**
 * The recent history of a small fleet: one chart per measure, with one line per host. It uses the same
 * measures as the cells, so each reading of a host becomes one value per chart.
 */
import type { WireHost } from '@ringwatch/live';
import type { SeenReport, SubscriptionSink } from '../live/subscription.ts';
import type { Column } from '../chart/columns.ts';
import { HostWindow } from '../host/host-window.ts';
import type { Panel } from '../host/panel.ts';
import { shownName } from '../shell/shown-name.ts';
import { FLEET_METRICS, type FleetMetric, type Reading } from './fleet-metrics.ts';

/** The charted measures. Uptime would be a flat line. */
export const TREND_METRICS: readonly FleetMetric[] = FLEET_METRICS.filter(({ id }) => id !== 'uptime');

/** Names of all metrics that the charts need. */
export const TREND_NAMES: readonly string[] = TREND_METRICS.flatMap(({ names }) => names);

/** Readings kept per host, so that the rate of a late report can be computed from its predecessor. */
const READINGS_KEPT = 16;

export class FleetTrend implements SubscriptionSink {
  readonly window = new HostWindow();
  /** The recent readings of each host, oldest first. */
  readonly #recent = new Map<string, Reading[]>();
  readonly #intervals = new Map<string, number>();
  #awaitsSnapshot = false;

  /** @param onSnapshot called with the newest timestamp if earlier data may be missing, for a backfill. */
  constructor(private readonly onSnapshot: (newest: number) => void) {}

  reset(): void {
    this.#awaitsSnapshot = true;
    this.#recent.clear();
  }

  receive(hosts: readonly WireHost[], reports: readonly SeenReport[]): void {
    for (const { host, intervalMs } of hosts) this.#intervals.set(host, intervalMs);
    if (hosts.length > 0) {
      const intervalMs = Math.max(...this.#intervals.values());
      this.window.about.value = { host: '', labels: {}, intervalMs };
    }
    for (const report of reports) {
      this.#put(report.host, report, this.#insertReading(report));
      this.window.seenAtMs = report.seenAtMs;
    }
    const newest = reports.reduce((most, { timestamp }) => Math.max(most, timestamp), -Infinity);
    if (this.#awaitsSnapshot && newest > -Infinity) {
      this.#awaitsSnapshot = false;
      this.onSnapshot(newest);
    }
    this.window.changed.value++;
  }

  refill(): void {
    const { newest } = this.window;
    if (newest !== undefined) this.onSnapshot(newest + 1); // The window's timestamps are truncated.
  }

  /** Adds a host's queried reports, oldest first. */
  merge(
    hostId: string,
    past: readonly { timestamp: number; metrics: Readonly<Record<string, number>> }[],
  ): void {
    let before: Reading | undefined;
    for (const { timestamp, metrics } of past) {
      const reading = { timestamp, keys: Object.keys(metrics), values: Object.values(metrics) };
      this.#put(hostId, reading, before);
      before = reading;
    }
    this.window.changed.value++;
  }

  forget(hostIds: readonly string[]): void {
    for (const hostId of hostIds) this.#recent.delete(hostId);
  }

  /** Adds a report to its host's recent readings, and returns the reading that precedes it. */
  #insertReading(report: SeenReport): Reading | undefined {
    const recent = this.#recent.get(report.host) ?? [];
    this.#recent.set(report.host, recent);
    const at = recent.findLastIndex(({ timestamp }) => !report.older || timestamp < report.timestamp) + 1;
    const before = recent[at - 1];
    recent.splice(at, 0, report);
    if (recent.length > READINGS_KEPT) recent.shift();
    return before;
  }

  /** Hosts report at different offsets within a second, so timestamps are truncated to the second. */
  #put(hostId: string, now: Reading, before: Reading | undefined): void {
    for (const { id, measure } of TREND_METRICS) {
      const value = measure(now, before);
      if (value !== undefined) this.window.put(Math.floor(now.timestamp), keyOf(id, hostId), value);
    }
  }
}

/** Returns a chart for each measure that any of `hostIds` has, with one line per host. */
export function trendPanels(hostIds: readonly string[], keys: ReadonlySet<string>): readonly Panel[] {
  return TREND_METRICS.flatMap(({ id, title, unit, full }): Panel[] => {
    const series = hostIds.flatMap((hostId, colour) => {
      const key = keyOf(id, hostId);
      if (!keys.has(key)) return [];
      return [
        {
          label: shownName(hostId),
          colour,
          read: (reader: Parameters<Panel['series'][0]['read']>[0]) =>
            bridged(reader.times, reader.values(key), reader.gapSeconds),
        },
      ];
    });
    if (series.length === 0) return [];
    return [{ id: `trend-${id}`, title, unit, kind: 'lines', ...(full !== undefined && { full }), series }];
  });
}

/**
 * Interpolates a column at the timestamps of other hosts' points, which are not gaps of this host. Intervals
 * longer than `gapSeconds` stay empty.
 */
export function bridged(times: readonly number[], column: Column, gapSeconds: number): Column {
  const filled = [...column];
  let before = -1;
  for (let i = 0; i < column.length; i++) {
    const value = column[i];
    if (typeof value !== 'number') continue;
    const from = column[before];
    const start = times[before];
    const end = times[i] as number;
    if (typeof from === 'number' && start !== undefined && end - start <= gapSeconds) {
      for (let j = before + 1; j < i; j++) {
        filled[j] = from + ((value - from) * ((times[j] as number) - start)) / (end - start);
      }
    }
    before = i;
  }
  return filled;
}

function keyOf(metric: string, hostId: string): string {
  return `${metric} ${hostId}`;
}
