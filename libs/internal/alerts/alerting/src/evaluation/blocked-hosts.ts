/**
 * Keeps `HostOffline` from blaming a host whose data ringwatch does not accept. Such a host gets no new
 * alert, and its pending alert is removed. After the outage it therefore has the rule's whole `for` to
 * deliver its buffer. A firing alert continues. While many hosts return, no further alert begins to fire.
 */
import type { Clock } from '@ringwatch/kernel';
import { mayBeReportJob } from '@ringwatch/samples';
import { retireAlerts, stateOf, type Alert, type Alerts } from '../rule-state.ts';

/** Returns a test for the hosts whose partition accepts no writes, or undefined if all partitions do. */
export type FindBlockedHosts = () => ((hostId: string) => boolean) | undefined;

/** The time that a fleet may take to return after an outage or a restart. */
const RECOVERY_MS = 5 * 60_000;
/** A fleet is still returning for this long after this many hosts have returned between two evaluations. */
const RETURNING = { ms: 35_000, hosts: 10 };

/** Follows the evaluations of `HostOffline` in one leader's term. */
export class BlockedHosts {
  #hadBlockedHosts = false;
  /** Monotonic times. */
  #returnsUntilMs = -Infinity;
  #recoversUntilMs: number;
  /** The alerts of the previous evaluation, including the omitted alerts. */
  #offline: readonly string[] = [];

  constructor(
    private readonly clock: Clock,
    private readonly findBlockedHosts: FindBlockedHosts | undefined,
  ) {
    this.#recoversUntilMs = clock.monotonicMs() + RECOVERY_MS;
  }

  /** @param before the alerts before the evaluation that gave `after`. */
  omitFrom(before: Alerts, after: Alerts, timeMs: number): Alerts {
    const nowMs = this.clock.monotonicMs();
    const isBlocked = this.#findLastingBlock();
    if (isBlocked !== undefined) this.#recoversUntilMs = nowMs + RECOVERY_MS;
    const returned = this.#countReturned(after);
    if (returned >= RETURNING.hosts)
      this.#returnsUntilMs = Math.min(nowMs + RETURNING.ms, this.#recoversUntilMs);
    const unblocked = isBlocked === undefined ? after : omitBlockedHosts(before, after, isBlocked, timeMs);
    // The other hosts wait for their handshakes, or behind the buffers of these hosts.
    return nowMs < this.#returnsUntilMs ? deferFiring(before, unblocked) : unblocked;
  }

  /** An election during one evaluation must not restart the `for` of a host that is really offline. */
  #findLastingBlock(): ReturnType<FindBlockedHosts> {
    const isBlocked = this.findBlockedHosts?.();
    const hasLasted = this.#hadBlockedHosts;
    this.#hadBlockedHosts = isBlocked !== undefined;
    return hasLasted ? isBlocked : undefined;
  }

  #countReturned(alerts: Alerts): number {
    const isOffline = (id: string): boolean => {
      const alert = alerts.get(id);
      return alert !== undefined && stateOf(alert) !== 'resolved';
    };
    const returned = this.#offline.filter((id) => !isOffline(id));
    this.#offline = [...alerts.keys()].filter(isOffline);
    return returned.length;
  }
}

/** A deferred alert keeps its age, so a dead host pages as soon as the fleet has returned. */
function deferFiring(before: Alerts, after: Alerts): Alerts {
  const kept = new Map(after);
  for (const [id, alert] of after) {
    const known = before.get(id);
    if (!isFiring(alert) || isFiring(known)) continue;
    if (known === undefined) kept.delete(id);
    else kept.set(id, known);
  }
  return kept;
}

function omitBlockedHosts(
  before: Alerts,
  after: Alerts,
  isBlocked: (hostId: string) => boolean,
  timeMs: number,
): Alerts {
  const kept = new Map(after);
  const withdrawn = new Map<string, Alert>();
  for (const [id, { labels }] of after) {
    // A scraper retries its batches in order, so any blocked partition stops the samples of all its targets.
    const isScraped = !mayBeReportJob(labels['job']);
    if (!isScraped && !isBlocked(labels['instance'] ?? '')) continue;
    const known = before.get(id);
    if (isFiring(known)) continue;
    kept.delete(id);
    if (known !== undefined) withdrawn.set(id, known);
  }
  // A withdrawn alert may carry a resolution that is still to be sent.
  return new Map([...kept, ...retireAlerts(withdrawn, timeMs)]);
}

function isFiring(alert: Alert | undefined): boolean {
  return alert !== undefined && stateOf(alert) === 'firing';
}
