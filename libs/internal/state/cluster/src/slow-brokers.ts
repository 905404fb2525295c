/**
 * Finds the brokers that run but are far slower than their peers, and takes leadership from them.
 *
 * 1. The healthy brokers act, because a slow broker may be unable to. Its Raft thread only has to transfer.
 * 2. Slowness is relative to the lower median of the other brokers, so equal load moves nothing, and one
 *    broker's recent stall excuses no other.
 * 3. A broker whose Raft thread responds, but from which nobody has a heartbeat, has a hung main thread. Only
 *    a majority may conclude that, or both sides of a firewall would take the other's groups.
 * 4. A broker gets no leadership for a while after it was slow, and for twice as long after each relapse.
 *
 * Tested by the simulation in libs/internal/testing/src/slow-simulation.
 */
import type { NodeId } from '@ringwatch/raft';
import type { Delay, SlowResource } from './delay-meter.ts';
import type { MovedGroup } from './group-moves.ts';

/** This broker's knowledge of a broker that serves requests. */
export interface BrokerProgress {
  /** The time since any broker had a heartbeat from it. */
  readonly silentMs: number;
  /** Whether its Raft thread responds to this broker, but its gRPC port does not. */
  readonly isOnlyRaftRunning: boolean;
  /** Its latest report. Undefined if that is old or missing. */
  readonly delay: Delay | undefined;
}

interface Episode {
  readonly resource: SlowResource;
  readonly lastMs: number;
  readonly recoveryMs: number;
}

/** Heartbeats come every second. */
export const HUNG_MS = 2_500;
/**
 * An isolated broker loses its peers up to a second apart, and must not count the later ones as witnesses.
 */
const CURRENT_MS = 1_400;
/** A load that hits all brokers shows in their reports within this time. */
const CONFIRM_MS = 2_000;
const SLOW_MS = 500;
const SLOW_FACTOR = 4;
/** A broker counts as slow for this long after the last evidence. */
const LINGER_MS = 5_000;
const RECOVERY_MS = { first: 30_000, max: 960_000 };
/** An episode is forgotten this long after its recovery. */
const RELAPSE_MS = 600_000;

export class SlowBrokers {
  readonly #episodes = new Map<NodeId, Episode>();
  #suspectedSinceMs = new Map<NodeId, number>();
  #responsive: ReadonlySet<NodeId> = new Set();
  #nowMs = 0;

  constructor(private readonly self: NodeId) {}

  /** @param brokers all that serve requests, or did so when they fell silent. */
  update(brokers: ReadonlyMap<NodeId, BrokerProgress>, nowMs: number): void {
    const all = [...brokers];
    this.#nowMs = nowMs;
    this.#responsive = new Set(all.filter(([, { silentMs }]) => silentMs < HUNG_MS).map(([node]) => node));
    for (const [node, { lastMs, recoveryMs }] of this.#episodes)
      if (nowMs - lastMs > recoveryMs + RELAPSE_MS) this.#episodes.delete(node);
    const suspectedSinceMs = new Map<NodeId, number>();
    for (const node of brokers.keys()) {
      const resource = this.#judge(node, brokers);
      if (resource === undefined) continue;
      const sinceMs = this.#suspectedSinceMs.get(node) ?? nowMs;
      suspectedSinceMs.set(node, sinceMs);
      const isCertain = !this.#responsive.has(node) || this.slowResourceOf(node) !== undefined;
      if (isCertain || nowMs - sinceMs >= CONFIRM_MS) this.#record(node, resource);
    }
    this.#suspectedSinceMs = suspectedSinceMs;
  }

  /** Undefined unless the broker is slow now. */
  slowResourceOf(node: NodeId): SlowResource | undefined {
    const episode = this.#episodes.get(node);
    return episode !== undefined && this.#nowMs - episode.lastMs < LINGER_MS ? episode.resource : undefined;
  }

  /** Whether the broker is slow, or is about to count as slow. */
  isSuspect(node: NodeId): boolean {
    return this.#suspectedSinceMs.has(node) || this.slowResourceOf(node) !== undefined;
  }

  /** Whether the broker serves requests, sends heartbeats, and is not slow. */
  isFast(node: NodeId): boolean {
    return this.#responsive.has(node) && this.slowResourceOf(node) === undefined;
  }

  /** The brokers that are slow, or have not stayed fast for long enough to lead again. */
  get unfit(): NodeId[] {
    const recent = [...this.#episodes].filter(
      ([, { lastMs, recoveryMs }]) => this.#nowMs - lastMs < recoveryMs,
    );
    return recent.map(([node]) => node);
  }

  /**
   * Requests the leadership of a group whose leader is slow, if it is this broker's turn.
   * @param number spreads the groups over the healthy voters. It must be the same on all brokers.
   */
  async takeOver(
    group: Pick<MovedGroup, 'lead' | 'members' | 'transferLeadership'>,
    number: number,
  ): Promise<void> {
    if (this.slowResourceOf(group.lead) === undefined) return;
    const { unfit } = this;
    const fast = (group.members?.voters ?? []).filter((node) => this.isFast(node)).toSorted((a, b) => a - b);
    const fit = fast.filter((node) => !unfit.includes(node));
    const successors = fit.length > 0 ? fit : fast;
    if (successors[number % successors.length] === this.self) await group.transferLeadership(this.self);
  }

  #judge(node: NodeId, brokers: ReadonlyMap<NodeId, BrokerProgress>): SlowResource | undefined {
    const { silentMs, isOnlyRaftRunning, delay } = brokers.get(node) as BrokerProgress;
    const limitMs = SLOW_FACTOR * this.#findUsualDelayMs(node, brokers);
    if (silentMs >= HUNG_MS) {
      const hasMajority =
        [...brokers.values()].filter((one) => one.silentMs < CURRENT_MS).length > brokers.size / 2;
      return isOnlyRaftRunning && hasMajority && silentMs >= limitMs ? 'main-thread' : undefined;
    }
    return delay !== undefined && delay.sustainedMs >= Math.max(SLOW_MS, limitMs)
      ? delay.resource
      : undefined;
  }

  /** An observer that is stalling itself misses heartbeats, so its own delay is a lower bound. */
  #findUsualDelayMs(node: NodeId, brokers: ReadonlyMap<NodeId, BrokerProgress>): number {
    const others = [...brokers].flatMap(([other, { delay }]) =>
      other === node ? [] : (delay?.recentMs ?? []),
    );
    const medianMs = others.toSorted((a, b) => a - b)[(others.length - 1) >> 1] ?? Infinity;
    return node === this.self
      ? medianMs
      : Math.max(medianMs, brokers.get(this.self)?.delay?.sustainedMs ?? Infinity);
  }

  #record(node: NodeId, resource: SlowResource): void {
    const known = this.#episodes.get(node);
    const isRelapse = known !== undefined && this.#nowMs - known.lastMs >= known.recoveryMs;
    const recoveryMs = Math.min(
      RECOVERY_MS.max,
      (known?.recoveryMs ?? RECOVERY_MS.first) * (isRelapse ? 2 : 1),
    );
    this.#episodes.set(node, { resource, lastMs: this.#nowMs, recoveryMs });
  }
}
