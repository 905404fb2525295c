/**
 * Finds the broken links between running brokers by comparing their views, and routes leadership around them.
 *
 * 1. A link is broken if one end cannot reach the other end, although that broker runs: a third broker
 *    reaches it, or its own view is current. A stopped broker therefore has no broken link.
 * 2. Views arrive with a delay, so they disagree briefly whenever a broker stops or starts. A link counts as
 *    broken only after {@link CONFIRM_MS}.
 * 3. Leadership moves only to a voter with fewer broken links, so it cannot circle.
 */
import type { NodeId } from '@ringwatch/raft';
import { isCaughtUpIn, type MovedGroup } from './group-moves.ts';

/** One broker's view of its links. */
export interface LinkView {
  /** The arrival time of the view, on this broker's monotonic clock. */
  readonly atMs: number;
  /** By peer: the time since the peer confirmed that messages reach it. */
  readonly silentMs: ReadonlyMap<NodeId, number>;
}

type Link = readonly [NodeId, NodeId];

const REACHED_MS = 1_000;
const UNREACHABLE_MS = 2_500;
/** Heartbeats carry the views every second. This age tolerates a few late heartbeats. */
const VIEW_AGE_MS_MAX = 4_000;
const CONFIRM_MS = 3_000;

export class BrokenLinks {
  #suspectedSinceMs = new Map<string, number>();
  #broken: readonly Link[] = [];
  #running: ReadonlySet<NodeId> = new Set();

  /**
   * @param views the latest view of each broker, including this broker.
   * @param isSlow a slow broker is silent although its links work.
   */
  update(
    views: ReadonlyMap<NodeId, LinkView>,
    nowMs: number,
    isSlow = (_node: NodeId): boolean => false,
  ): void {
    const current = new Map([...views].filter(([, { atMs }]) => nowMs - atMs < VIEW_AGE_MS_MAX));
    const suspectedSinceMs = new Map<string, number>();
    const broken: Link[] = [];
    this.#running = findRunning(current);
    for (const [key, link] of findSuspectedLinks(current, this.#running)) {
      if (link.some(isSlow)) continue;
      const sinceMs = this.#suspectedSinceMs.get(key) ?? nowMs;
      suspectedSinceMs.set(key, sinceMs);
      if (nowMs - sinceMs >= CONFIRM_MS) broken.push(link);
    }
    this.#suspectedSinceMs = suspectedSinceMs;
    this.#broken = broken;
  }

  /** Returns the running brokers to which the link of `node` is broken. */
  peersCutFrom(node: NodeId): NodeId[] {
    const links = this.#broken.filter((link) => link.includes(node));
    return links.map(([low, high]) => (low === node ? high : low));
  }

  /** Returns the running brokers with more broken links than the best-connected. They should not lead. */
  findPoorlyConnected(): Set<NodeId> {
    const nodes = [...this.#running];
    const fewest = Math.min(...nodes.map((node) => this.#countAt(node)));
    return new Set(nodes.filter((node) => this.#countAt(node) > fewest));
  }

  /** Transfers a group that this broker leads to a better-connected voter, if one has caught up. */
  async routeAround(group: MovedGroup): Promise<void> {
    if (!group.isLeader) return;
    const ownCount = this.#countAt(group.lead);
    const better = (group.members?.voters ?? []).filter((node) => this.#countAt(node) < ownCount);
    if (better.length === 0) return;
    const status = await group.status();
    const successor = better.find((node) => isCaughtUpIn(status, node));
    if (successor !== undefined) await group.transferLeadership(successor);
  }

  #countAt(node: NodeId): number {
    return this.peersCutFrom(node).length;
  }
}

function findRunning(views: ReadonlyMap<NodeId, LinkView>): Set<NodeId> {
  const running = new Set(views.keys());
  for (const view of views.values())
    for (const [peer, silentMs] of view.silentMs) if (silentMs <= REACHED_MS) running.add(peer);
  return running;
}

function findSuspectedLinks(
  views: ReadonlyMap<NodeId, LinkView>,
  running: ReadonlySet<NodeId>,
): Map<string, Link> {
  const links = new Map<string, Link>();
  for (const [node, view] of views) {
    for (const [peer, silentMs] of view.silentMs) {
      if (silentMs < UNREACHABLE_MS || !running.has(peer)) continue;
      const link: Link = [Math.min(node, peer), Math.max(node, peer)];
      links.set(link.join(' '), link);
    }
  }
  return links;
}
