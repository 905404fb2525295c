/** Tracks the times in which the brokers may not accept reports, so that a host's silence proves nothing. */
import type { Cluster } from '@ringwatch/contracts';
import type { SourceStatus } from '@ringwatch/live';

export interface BrokerOutage {
  /** A host that was offline before this time is still offline. Times are the page's wall time. */
  readonly sinceMs: number;
  readonly untilMs: number;
}

/** The page notices an outage within this time, and agents reconnect within this time after it. */
const SETTLE_MS = 15_000;
/** A broker that has been silent for longer has missed a heartbeat. */
const MISSED_HEARTBEAT_MS = 2_500;

/** True while a partition has no leader, or the agents of a lost broker may still be reconnecting. */
export function isFailingOver({ members, partitions }: Pick<Cluster, 'members' | 'partitions'>): boolean {
  const hasLostBroker = members.some(
    ({ silentMs }) => silentMs > MISSED_HEARTBEAT_MS && silentMs < SETTLE_MS,
  );
  return hasLostBroker || partitions.some(({ leader }) => leader === undefined);
}

export class OutageTracker {
  #healthyAtMs = 0;
  #outage: BrokerOutage | undefined;

  /** Returns the current outage, if there is one. */
  observe(source: SourceStatus | undefined, hasFailover: boolean, nowMs: number): BrokerOutage | undefined {
    if (source === undefined || source.state === 'connecting') return this.#outage;
    const isDown = source.state !== 'live' || (source.unreachablePartitions ?? 0) > 0;
    const { sinceMs = this.#healthyAtMs - SETTLE_MS, untilMs = 0 } = this.#outage ?? {};
    if (isDown) this.#outage = { sinceMs, untilMs: nowMs + SETTLE_MS };
    else if (hasFailover) this.#outage = { sinceMs, untilMs };
    else if (nowMs >= untilMs) {
      this.#outage = undefined;
      this.#healthyAtMs = nowMs;
    }
    return this.#outage;
  }
}
