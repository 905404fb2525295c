/**
 * In-process {@link PeerTransport} for tests, simulations and examples. Nodes join a hub, which delivers the
 * messages that they flush. Each direction of a link can be cut separately.
 *
 * 1. Handlers are called only from callbacks passed to `schedule`, which controls the timing. Messages
 *    between two nodes arrive in order, regardless of the order of those callbacks.
 * 2. A cut link silently drops its messages, like a network. A node that closes resets its connections, like
 *    a process that exits.
 *
 * Tested by peer-transport.spec.ts.
 */
import { assert, Fault } from '@ringwatch/kernel';
import type { Message, NodeId } from '@ringwatch/raft';
import type {
  GroupId,
  GroupMessage,
  PeerHandler,
  PeerTransport,
  SnapshotSink,
  SnapshotSource,
} from './peer-transport.ts';

/** Maximum number of messages in flight from one node to another. Further messages are dropped. */
export const MESSAGES_WAITING_MAX = 16_384;

/**
 * Runs `callback` later, for example in the next event-loop tick or after a virtual delay. The callback is a
 * delivery from node `from` to node `to`, or a local event if the two are equal.
 */
export type Schedule = (callback: () => void, from: NodeId, to: NodeId) => void;

/** Connects the nodes of one process. */
export class MemoryHub {
  readonly schedule: Schedule;
  readonly #nodes = new Map<NodeId, MemoryTransport>();
  readonly #cuts = new Map<NodeId, Set<NodeId>>();

  constructor(schedule: Schedule) {
    this.schedule = schedule;
  }

  /** Creates a node's transport. Addresses are ignored. @throws {Fault} `already_exists` for a joined id. */
  join(id: NodeId): MemoryTransport {
    if (this.#nodes.has(id)) throw new Fault('already_exists', `node ${id} has already joined the hub`);
    const transport = new MemoryTransport(this, id);
    this.#nodes.set(id, transport);
    return transport;
  }

  /** Drops all messages from one node to the other until the link is healed. */
  cut(from: NodeId, to: NodeId): void {
    this.#cuts.set(from, (this.#cuts.get(from) ?? new Set()).add(to));
  }

  heal(from: NodeId, to: NodeId): void {
    this.#cuts.get(from)?.delete(to);
  }

  isCut(from: NodeId, to: NodeId): boolean {
    return this.#cuts.get(from)?.has(to) ?? false;
  }

  /** Returns node `to` if it has joined and accepts messages from `from`. */
  reach(from: NodeId, to: NodeId): MemoryTransport | undefined {
    const node = this.#nodes.get(to);
    return node?.takesFrom(from) === true ? node : undefined;
  }

  /** Removes a node, which its peers observe as a connection reset. */
  leave(id: NodeId): void {
    this.#nodes.delete(id);
    for (const [other, node] of this.#nodes) {
      if (!this.isCut(id, other)) this.schedule(() => node.unreachable(id, true), id, other);
    }
  }
}

/** The outgoing link from this node to a peer. */
interface Link {
  /** Messages queued since the last flush. */
  queued: GroupMessage[];
  /** Batches that are flushed but not yet delivered. */
  readonly batches: GroupMessage[][];
  /** Total number of messages in `queued` and `batches`. */
  waiting: number;
  dropped: boolean;
  readonly transfers: Transfer[];
}

/** A snapshot transfer. Only the first transfer of a link makes progress. */
interface Transfer {
  readonly snapshot: GroupMessage;
  readonly chunks: SnapshotSource;
  readonly done: (accepted: boolean) => void;
  /** The receiving transport. If the node rejoins under the same id, the transfer fails. */
  target?: MemoryTransport;
  sink?: SnapshotSink | undefined;
}

export class MemoryTransport implements PeerTransport {
  readonly #hub: MemoryHub;
  readonly #id: NodeId;
  readonly #links = new Map<NodeId, Link>();
  #handler: PeerHandler | undefined;
  #closed = false;

  /** Use {@link MemoryHub.join}. */
  constructor(hub: MemoryHub, id: NodeId) {
    this.#hub = hub;
    this.#id = id;
  }

  start(handler: PeerHandler): void {
    assert(this.#handler === undefined, 'the transport is already started');
    this.#handler = handler;
  }

  setPeers(addresses: ReadonlyMap<NodeId, string>): void {
    for (const id of this.#links.keys()) if (!addresses.has(id)) this.#removeLink(id);
    for (const id of addresses.keys()) {
      if (id === this.#id || this.#links.has(id)) continue;
      this.#links.set(id, { queued: [], batches: [], waiting: 0, dropped: false, transfers: [] });
    }
  }

  send(to: NodeId, group: GroupId, message: Message): void {
    const link = this.#links.get(to);
    if (link === undefined) return;
    if (link.waiting >= MESSAGES_WAITING_MAX) {
      link.dropped = true;
      return;
    }
    link.waiting++;
    link.queued.push({ group, message });
  }

  flush(): void {
    for (const [to, link] of this.#links) {
      if (link.queued.length > 0) {
        link.batches.push(link.queued);
        link.queued = [];
        this.#hub.schedule(() => this.#deliver(to, link), this.#id, to);
      }
      if (!link.dropped) continue;
      link.dropped = false;
      this.#hub.schedule(() => this.unreachable(to, false), this.#id, this.#id);
    }
  }

  sendSnapshot(
    to: NodeId,
    snapshot: GroupMessage,
    chunks: SnapshotSource,
    done: (accepted: boolean) => void,
  ): void {
    const transfer: Transfer = { snapshot, chunks, done };
    const link = this.#links.get(to);
    if (link === undefined) this.#hub.schedule(() => end(transfer, false), this.#id, this.#id);
    else if (link.transfers.push(transfer) === 1)
      this.#hub.schedule(() => this.#advanceTransfer(to, link), this.#id, to);
  }

  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    for (const id of this.#links.keys()) this.#removeLink(id);
    this.#hub.leave(this.#id);
  }

  takesFrom(id: NodeId): boolean {
    return this.#handler !== undefined && this.#links.has(id);
  }

  unreachable(id: NodeId, reset: boolean): void {
    if (this.#links.has(id)) this.#handler?.onUnreachable(id, reset);
  }

  #removeLink(id: NodeId): void {
    const link = this.#links.get(id);
    this.#links.delete(id);
    if (link === undefined) return;
    link.batches.length = 0;
    for (const transfer of link.transfers.splice(0)) {
      transfer.sink?.abort();
      end(transfer, false);
    }
  }

  #deliver(to: NodeId, link: Link): void {
    const batch = link.batches.shift();
    if (batch === undefined) return;
    link.waiting -= batch.length;
    if (this.#hub.isCut(this.#id, to)) return;
    const target = this.#hub.reach(this.#id, to);
    if (target === undefined) this.unreachable(to, false);
    else target.#handler?.onMessages(this.#id, batch);
  }

  /** Advances the link's first snapshot transfer by one step. */
  #advanceTransfer(to: NodeId, link: Link): void {
    const [transfer] = link.transfers;
    if (transfer === undefined) return;
    const again = (): void => this.#hub.schedule(() => this.#advanceTransfer(to, link), this.#id, to);
    const ended = (accepted: boolean): void => {
      if (link.transfers[0] !== transfer) return;
      link.transfers.shift();
      end(transfer, accepted);
      if (link.transfers.length > 0) again();
    };
    const target = this.#hub.isCut(this.#id, to) ? undefined : this.#hub.reach(this.#id, to);
    const outcome = this.#step(transfer, target);
    if (outcome === 'moved') again();
    else if (outcome === 'complete') transfer.sink?.finish(ended);
    else ended(false);
  }

  #step(transfer: Transfer, target: MemoryTransport | undefined): 'moved' | 'complete' | 'failed' {
    const { snapshot, chunks, sink } = transfer;
    if (sink === undefined) {
      if (target === undefined) return 'failed';
      transfer.target = target;
      transfer.sink = target.#handler?.onSnapshot(this.#id, snapshot);
      return transfer.sink === undefined ? 'failed' : 'moved';
    }
    try {
      if (target !== transfer.target) throw new Fault('unavailable', 'the node is gone');
      const chunk = chunks.next();
      if (chunk === undefined) return 'complete';
      sink.write(chunk);
      return 'moved';
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      sink.abort();
      return 'failed';
    }
  }
}

function end({ chunks, done }: Transfer, accepted: boolean): void {
  chunks.close();
  done(accepted);
}
