/**
 * Finds the running brokers whose gRPC port this broker cannot reach, although Raft may work.
 *
 * The silence is counted in the peer's heartbeats, because one thread sends them and accepts gRPC
 * connections. A peer that is frozen, overloaded, starting or stopping therefore has no broken link.
 */
import type { NodeId } from '@ringwatch/raft';
import type { Peers } from '../routing/peers.ts';

/** A connection needs three round trips, and each heartbeat follows a round trip and a pause. */
const HEARTBEATS_MAX = 3;

interface Outage {
  readonly heartbeats: number;
  readonly lastHeartbeatMs: number;
}

export class ForwardingLinks {
  #outages = new Map<NodeId, Outage>();

  constructor(private readonly peers: Pick<Peers, 'isDisconnected' | 'connect'>) {}

  /** @param serving the arrival time of the last heartbeat of each peer that serves requests. */
  update(serving: ReadonlyMap<NodeId, number>): void {
    const outages = new Map<NodeId, Outage>();
    for (const [node, lastHeartbeatMs] of serving) {
      if (!this.peers.isDisconnected(node)) continue;
      const outage = this.#outages.get(node) ?? { heartbeats: 0, lastHeartbeatMs };
      outages.set(node, outage);
      if (lastHeartbeatMs === outage.lastHeartbeatMs) continue;
      outages.set(node, { heartbeats: outage.heartbeats + 1, lastHeartbeatMs });
      // After the peer has given up its leaderships, no write would notice the repair.
      this.peers.connect(node);
    }
    this.#outages = outages;
  }

  isCut(node: NodeId): boolean {
    const heartbeats = this.#outages.get(node)?.heartbeats ?? 0;
    return heartbeats >= HEARTBEATS_MAX && this.peers.isDisconnected(node);
  }
}
