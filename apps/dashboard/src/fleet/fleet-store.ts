/**
 * Holds every host that the page knows, with its latest reading of the selected metric.
 *
 * Hot path: hosts are mutated in place, and `changed` is incremented once per protocol frame. The map reads
 * them on the next animation frame.
 */
import { signal, type ReadonlySignal } from '@preact/signals';
import type { WireHost } from '@ringwatch/live';
import { naturalOrder } from '../format/natural-order.ts';
import { formatAge } from '../format/units.ts';
import type { SeenReport, SubscriptionSink } from '../live/subscription.ts';
import type { FleetMetric, Reading } from './fleet-metrics.ts';
import { statusAfter, UNSTATED_INTERVAL_MS, type HostStatus } from './host-status.ts';
import type { ImportedHosts, ImportedMachine } from './imported-hosts.ts';

/** The state of the page's own connection, which host statuses depend on. */
export interface FleetContext {
  /** When the page stopped receiving reports, in its wall time. Undefined while it is receiving. */
  readonly cutOffSinceMs: number | undefined;
  /** The start of an outage of the brokers, in the page's wall time. */
  readonly outageSinceMs?: number | undefined;
  /** When the page last received a frame, in its wall time. */
  readonly heardAtMs: number;
}

/** The reference time for statuses and ages: the present, or a time in the past. */
export interface FleetTime {
  /** Unix milliseconds. */
  readonly nowMs: ReadonlySignal<number>;
  readonly isPast: boolean;
}

/** Allowance for delivery latency before a host counts as late. */
const ARRIVAL_SLACK_MS = 250;
/** A healthy connection delivers a frame at least this often. Longer silence is not blamed on hosts. */
const HEARING_SLACK_MS = 1_500;

export interface FleetHost {
  readonly id: string;
  labels: Readonly<Record<string, string>>;
  intervalMs: number;
  /** When the newest report arrived, in the page's wall time, or 0 if there is none. */
  seenAtMs: number;
  now: Reading | undefined;
  /** The reading before `now`, which rates need. */
  before?: Reading | undefined;
  /** The values of its imported series, by metric id. */
  imported?: ReadonlyMap<string, number> | undefined;
  /** The status of a machine without reports. */
  importedStatus?: HostStatus | undefined;
  value: number | undefined;
  /** Recent values for the sparkline, oldest first. */
  readonly trail: number[];
}

/** Maximum number of values in a sparkline. */
export const TRAIL_MAX = 60;

export class FleetStore implements SubscriptionSink {
  readonly #hosts = new Map<string, FleetHost>();
  #sorted: FleetHost[] | undefined = [];
  /** The ids of the hosts that have reports. */
  readonly #reporting = new Set<string>();
  #imported: ImportedHosts | undefined;
  #isImportedOutdated = false;
  /** Bumped when anything changed. */
  readonly changed = signal(0);

  constructor(
    readonly metric: FleetMetric,
    private readonly context: () => FleetContext,
    readonly time: FleetTime,
  ) {}

  get hasReports(): boolean {
    return this.#reporting.size > 0;
  }

  reset(): void {
    for (const hostId of this.#reporting) this.#hosts.delete(hostId);
    this.#reporting.clear();
    this.#sorted = undefined;
  }

  receive(hosts: readonly WireHost[], reports: readonly SeenReport[]): void {
    if (hosts.length > 0) this.#sorted = undefined; // Labels affect the order too.
    for (const { host, labels, intervalMs } of hosts)
      Object.assign(this.#reportingHost(host), { labels, intervalMs });
    for (const report of reports) {
      if (report.older) continue; // Only the newest report is shown.
      const host = this.#reportingHost(report.host);
      host.before = host.now;
      host.now = report;
      host.seenAtMs = report.seenAtMs;
      this.#updateValue(host);
    }
    this.changed.value++;
  }

  /**
   * Replaces the machines without reports, and the imported values of all hosts.
   * @param isOutdated true if the last refresh failed.
   */
  setImported(imported: ImportedHosts, isOutdated = false): void {
    this.#isImportedOutdated = isOutdated;
    if (imported === this.#imported) return;
    this.#imported = imported;
    for (const hostId of imported.machines.keys()) this.#host(hostId);
    for (const host of this.#hosts.values()) {
      host.imported = imported.values.get(host.id);
      if (this.#reporting.has(host.id)) host.value = valueOf(host, this.metric);
      else this.#updateMachine(host, imported.machines.get(host.id));
    }
    this.changed.value++;
  }

  forget(hostIds: readonly string[]): void {
    for (const hostId of hostIds) {
      this.#hosts.delete(hostId);
      this.#reporting.delete(hostId);
    }
    this.#sorted = undefined;
    this.changed.value++;
  }

  /** Returns all hosts in natural order, demo hosts last. The array is reused until the hosts change. */
  hosts(): readonly FleetHost[] {
    this.#sorted ??= [...this.#hosts.values()].sort(byDemoThenName);
    return this.#sorted;
  }

  statusOf(host: FleetHost, nowMs: number): HostStatus {
    const { cutOffSinceMs, heardAtMs, outageSinceMs } = this.context();
    const intervalMs = host.intervalMs || UNSTATED_INTERVAL_MS;
    const heardUntilMs = cutOffSinceMs ?? Math.min(nowMs, heardAtMs + HEARING_SLACK_MS);
    const missed = (heardUntilMs - host.seenAtMs - ARRIVAL_SLACK_MS) / intervalMs;
    const status = host.importedStatus ?? statusAfter(missed);
    if (outageSinceMs !== undefined && status !== 'online') {
      const wasOffline = statusAfter((outageSinceMs - host.seenAtMs) / intervalMs) === 'offline';
      return wasOffline ? 'offline' : 'unknown';
    }
    const isOutdated = host.importedStatus !== undefined && this.#isImportedOutdated;
    return status !== 'offline' && (isOutdated || cutOffSinceMs !== undefined) ? 'unknown' : status;
  }

  /** Formats the age of the newest report: `3 s ago`, or `3 s before` when viewing the past. */
  ageOf({ seenAtMs }: FleetHost): string {
    const { nowMs, isPast } = this.time;
    if (seenAtMs === 0) return '–';
    return `${formatAge(nowMs.value - seenAtMs)} ${isPast ? 'before' : 'ago'}`;
  }

  #updateMachine(host: FleetHost, machine: ImportedMachine | undefined): void {
    if (machine === undefined) return this.forget([host.id]);
    const { status, seenAtMs, labels = host.labels } = machine;
    if (JSON.stringify(labels) !== JSON.stringify(host.labels)) this.#sorted = undefined;
    host.labels = labels;
    host.importedStatus = status;
    host.seenAtMs = seenAtMs || host.seenAtMs;
    this.#updateValue(host);
  }

  #updateValue(host: FleetHost): void {
    host.value = valueOf(host, this.metric);
    if (host.value === undefined) return;
    host.trail.push(host.value);
    if (host.trail.length > TRAIL_MAX) host.trail.shift();
  }

  #reportingHost(id: string): FleetHost {
    const host = this.#host(id);
    if (this.#reporting.has(id)) return host;
    this.#reporting.add(id);
    host.imported = this.#imported?.values.get(id);
    host.importedStatus = undefined;
    host.value = valueOf(host, this.metric);
    return host;
  }

  #host(id: string): FleetHost {
    const known = this.#hosts.get(id);
    if (known !== undefined) return known;
    const nothing = { labels: {}, intervalMs: 0, seenAtMs: 0, now: undefined, value: undefined };
    const host: FleetHost = { id, ...nothing, before: undefined, trail: [] };
    this.#hosts.set(id, host);
    this.#sorted = undefined;
    return host;
  }
}

export type HostReadings = Pick<FleetHost, 'now' | 'before' | 'imported'>;

/** Returns a host's value from its reports, or else from its imported series. */
export function valueOf({ now, before, imported }: HostReadings, metric: FleetMetric): number | undefined {
  return (now && metric.measure(now, before)) ?? imported?.get(metric.id);
}

/** Returns true if the page shows imported series for the host, because it has no such reports. */
export function isImported({ importedStatus, imported, now }: FleetHost): boolean {
  return importedStatus !== undefined || (imported !== undefined && !now?.keys.length);
}

function byDemoThenName(a: FleetHost, b: FleetHost): number {
  return Number(isDemo(a.labels)) - Number(isDemo(b.labels)) || byName(a, b);
}

export function byName(a: FleetHost, b: FleetHost): number {
  return naturalOrder(a.id, b.id);
}

/** Returns true for the synthetic hosts of a demo. */
export function isDemo(labels: Readonly<Record<string, string>>): boolean {
  return labels['synthetic'] === 'true';
}
