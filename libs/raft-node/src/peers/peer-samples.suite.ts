/** Sample messages and wait helpers for the transport specs. */
import { EMPTY_CONF_STATE, newMessage, type Message, type NodeId } from '@ringwatch/raft';
import type { GroupMessage, PeerTransport, SnapshotSource } from '../index.ts';

/** An append from node 1 to node 2 with one entry. */
export function appendAt(index: number, data: Uint8Array = Buffer.alloc(1)): Message {
  const message = newMessage('MsgApp', 1, 2, 1);
  return { ...message, index, entries: [{ term: 1, index: index + 1, type: 'EntryNormal', data }] };
}

/** The MsgSnap of a snapshot from node 1 to node 2. */
export function snapshotAt(index: number, group = 1): GroupMessage {
  const confState = { ...EMPTY_CONF_STATE, voters: [1, 2] };
  const snapshot = { index, term: 4, confState, data: Buffer.alloc(0) };
  return { group, message: { ...newMessage('MsgSnap', 1, 2, 5), snapshot } };
}

/** Sends a snapshot, and resolves with whether the peer accepted it. */
export function sendSnapshot(
  transport: PeerTransport,
  snapshot: GroupMessage,
  source: SnapshotSource,
  to: NodeId = 2,
): Promise<boolean> {
  return new Promise((resolve) => transport.sendSnapshot(to, snapshot, source, resolve));
}

/** A snapshot source that counts its calls. */
export interface CountingSource extends SnapshotSource {
  /** Number of chunks read. */
  readonly read: number;
  /** Number of `close` calls. */
  readonly closed: number;
}

/** Returns a source that yields `chunks`, and then the results of `last`. */
export function sourceOf(
  chunks: readonly Uint8Array[],
  last: () => Uint8Array | undefined = () => undefined,
): CountingSource {
  const left = [...chunks];
  const counts = { read: 0, closed: 0 };
  return {
    next: () => {
      const chunk = left.shift() ?? last();
      if (chunk !== undefined) counts.read++;
      return chunk;
    },
    close: () => {
      counts.closed++;
    },
    get read() {
      return counts.read;
    },
    get closed() {
      return counts.closed;
    },
  };
}

export function endlessSource(): CountingSource {
  const chunk = Buffer.alloc(256 * 1024, 7);
  return sourceOf([], () => chunk);
}

/** Waits until reading of the source has started and stalled. Returns the number of chunks read. */
export async function stuck(source: CountingSource): Promise<number> {
  let read = -1;
  while (read !== source.read || read === 0) {
    read = source.read;
    for (let i = 0; i < 50; i++) await polls();
  }
  return read;
}

/** Waits for one event-loop poll of the network. */
export function poll(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

/** Waits for enough polls to deliver everything that needs no timer. */
export async function polls(): Promise<void> {
  for (let i = 0; i < 20; i++) await poll();
}
