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
import { UNSTATED_INTERVAL_MS, type HostStatus } from './host-status.ts';

/** The state of the page's own connection, which host statuses depend on. */
export interface FleetContext {
  /** When the page stopped receiving reports, in its wall time. Undefined while it is receiving. */
  readonly cutOffSinceMs: number | undefined;
  /** When the page last received a frame, in its wall time. */
  readonly heardAtMs: number;
}

/** The reference time for statuses and ages: the present, or a time in the past. */
export interface FleetTime {
  /** Unix milliseconds. */
  readonly nowMs: ReadonlySignal<number>;
  readonly isPast: boolean;
}

const LATE_AFTER_INTERVALS = 1.5;
const OFFLINE_AFTER_INTERVALS = 3;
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
  value: number | undefined;
  /** Recent values for the sparkline, oldest first. */
  readonly trail: number[];
}

/** Maximum number of values in a sparkline. */
export const TRAIL_MAX = 60;

export class FleetStore implements SubscriptionSink {
  readonly #hosts = new Map<string, FleetHost>();
  #sorted: FleetHost[] | undefined = [];
  /** Bumped when anything changed. */
  readonly changed = signal(0);

  constructor(
    readonly metric: FleetMetric,
    private readonly context: () => FleetContext,
    readonly time: FleetTime,
  ) {}

  reset(): void {
    this.#hosts.clear();
    this.#sorted = undefined;
  }

  receive(hosts: readonly WireHost[], reports: readonly SeenReport[]): void {
    if (hosts.length > 0) this.#sorted = undefined; // Labels affect the order too.
    for (const { host, labels, intervalMs } of hosts) Object.assign(this.#host(host), { labels, intervalMs });
    for (const report of reports) {
      if (report.older) continue; // Only the newest report is shown.
      const host = this.#host(report.host);
      host.before = host.now;
      host.now = report;
      host.seenAtMs = report.seenAtMs;
      host.value = this.metric.measure(report, host.before);
      if (host.value === undefined) continue;
      host.trail.push(host.value);
      if (host.trail.length > TRAIL_MAX) host.trail.shift();
    }
    this.changed.value++;
  }

  forget(hostIds: readonly string[]): void {
    for (const hostId of hostIds) this.#hosts.delete(hostId);
    this.#sorted = undefined;
    this.changed.value++;
  }

  /** Returns all hosts in natural order, demo hosts last. The array is reused until the hosts change. */
  hosts(): readonly FleetHost[] {
    this.#sorted ??= [...this.#hosts.values()].sort(byDemoThenName);
    return this.#sorted;
  }

  statusOf(host: FleetHost, nowMs: number): HostStatus {
    const { cutOffSinceMs, heardAtMs } = this.context();
    const intervalMs = host.intervalMs || UNSTATED_INTERVAL_MS;
    const heardUntilMs = cutOffSinceMs ?? Math.min(nowMs, heardAtMs + HEARING_SLACK_MS);
    const missed = (heardUntilMs - host.seenAtMs - ARRIVAL_SLACK_MS) / intervalMs;
    if (missed >= OFFLINE_AFTER_INTERVALS) return 'offline';
    if (cutOffSinceMs !== undefined) return 'unknown';
    return missed > LATE_AFTER_INTERVALS ? 'late' : 'online';
  }

  /** Formats the age of the newest report: `3 s ago`, or `3 s before` when viewing the past. */
  ageOf({ seenAtMs }: FleetHost): string {
    const { nowMs, isPast } = this.time;
    if (seenAtMs === 0) return '–';
    return `${formatAge(nowMs.value - seenAtMs)} ${isPast ? 'before' : 'ago'}`;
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
