/**
 * The interface through which this process's groups exchange messages with other processes. It is implemented
 * in memory (memory-transport.ts) and over TCP (tcp-transport.ts).
 *
 * 1. Messages may be lost, and may be delayed or duplicated after a reconnect. They are never altered.
 * 2. Heartbeats, votes and their responses never queue behind entries, and entries never behind a snapshot.
 * 3. The queue to each peer is bounded. Excess messages are dropped, and the peer is reported as unreachable.
 *
 * Tested by peer-transport.suite.ts and tcp-transport.isolated.spec.ts.
 */
import type { Message, NodeId } from '@ringwatch/raft';

/** Identifies a Raft group. A group has the same id in every process. */
export type GroupId = number;

/** A message and the group that it belongs to. */
export interface GroupMessage {
  readonly group: GroupId;
  readonly message: Message;
}

export interface PeerTransport {
  /** Starts delivering to `handler`. Call it once, before sending anything. */
  start(handler: PeerHandler): void;
  /** Sets the address of each peer, and closes the connections to peers that are no longer listed. */
  setPeers(addresses: ReadonlyMap<NodeId, string>): void;
  /** Queues a message, which is sent no later than the next {@link PeerTransport.flush}. */
  send(to: NodeId, group: GroupId, message: Message): void;
  /** Sends the queued messages. Called once per turn, so that all groups share a packet. */
  flush(): void;
  /**
   * Sends a `MsgSnap` and streams its data, with backpressure from the peer. Closes the source afterwards.
   * @param done called once, with whether the peer accepted the whole snapshot.
   */
  sendSnapshot(
    to: NodeId,
    snapshot: GroupMessage,
    chunks: SnapshotSource,
    done: (accepted: boolean) => void,
  ): void;
  close(): Promise<void>;
}

/** Receives a transport's events, one at a time and never from within a call to the transport. */
export interface PeerHandler {
  onMessages(from: NodeId, messages: readonly GroupMessage[]): void;
  /**
   * Reports that messages to the peer were probably lost. `reset` is true if the peer closed the connection,
   * as when its process is killed, or nothing listens at its address. It is false if the peer is only
   * unresponsive.
   */
  onUnreachable(peer: NodeId, reset: boolean): void;
  /** Reports that the peer has become reachable. */
  onReachable?(peer: NodeId): void;
  /** Called when a snapshot starts to arrive. Return undefined to decline it. */
  onSnapshot(from: NodeId, snapshot: GroupMessage): SnapshotSink | undefined;
}

/** Provides snapshot data in chunks. */
export interface SnapshotSource {
  /** Returns the next chunk, or undefined at the end. @throws {Fault} `data_loss` if it cannot be read. */
  next(): Uint8Array | undefined;
  close(): void;
  /** False while the next chunk is not available yet. If absent, the source is always ready. */
  readonly isReady?: boolean;
}

/** Consumes snapshot data in chunks. */
export interface SnapshotSink {
  /** @throws {Fault} if the chunk cannot be written, which aborts the snapshot. */
  write(chunk: Uint8Array): void;
  /**
   * Completes the snapshot after the last chunk.
   * @param done called once, with whether the data is durable and forms the announced snapshot.
   */
  finish(done: (accepted: boolean) => void): void;
  /** Discards an incomplete snapshot. */
  abort(): void;
}
