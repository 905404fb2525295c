import type { NodeId } from '@ringwatch/raft';
import type { GroupMessage, PeerHandler, SnapshotSink } from '../index.ts';

/** A received snapshot. */
export interface ReceivedSnapshot {
  readonly from: NodeId;
  readonly announced: GroupMessage;
  readonly chunks: Buffer[];
  end: 'open' | 'finished' | 'aborted';
}

/** Records a transport's events, and lets tests wait for them without a clock. */
export class PeerRecorder implements PeerHandler {
  readonly messages: { readonly from: NodeId; readonly group: number; readonly index: number }[] = [];
  readonly whole: GroupMessage[] = [];
  readonly unreachable: { readonly peer: NodeId; readonly reset: boolean }[] = [];
  readonly snapshots: ReceivedSnapshot[] = [];
  /** Overrides parts of the sink for later snapshots, or declines them. By default they are accepted. */
  snapshotSink: (received: ReceivedSnapshot) => Partial<SnapshotSink> | undefined = () => ({});
  #waiting: { readonly condition: () => boolean; readonly resolve: () => void }[] = [];

  /** Resolves as soon as the condition holds. It is checked after every event. */
  until(condition: () => boolean): Promise<void> {
    if (condition()) return Promise.resolve();
    return new Promise((resolve) => this.#waiting.push({ condition, resolve }));
  }

  /** Returns how many times `peer` was reported with a reset. */
  resetsOf(peer: NodeId): number {
    return this.unreachable.filter((report) => report.peer === peer && report.reset).length;
  }

  onMessages(from: NodeId, messages: readonly GroupMessage[]): void {
    for (const { group, message } of messages) this.messages.push({ from, group, index: message.index });
    this.whole.push(...messages);
    this.recheck();
  }

  onUnreachable(peer: NodeId, reset: boolean): void {
    this.unreachable.push({ peer, reset });
    this.recheck();
  }

  onSnapshot(from: NodeId, announced: GroupMessage): SnapshotSink | undefined {
    const received: ReceivedSnapshot = { from, announced, chunks: [], end: 'open' };
    const replaced = this.snapshotSink(received);
    if (replaced === undefined) return undefined;
    this.snapshots.push(received);
    const ended = (end: 'finished' | 'aborted'): void => {
      received.end = end;
      this.recheck();
    };
    return {
      write: (chunk) => {
        received.chunks.push(Buffer.from(chunk));
        this.recheck();
      },
      finish: (done) => {
        ended('finished');
        done(true);
      },
      abort: () => ended('aborted'),
      ...replaced,
    };
  }

  /** Re-evaluates the conditions that tests are waiting for. */
  recheck(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const waiter of waiting) {
      if (waiter.condition()) waiter.resolve();
      else this.#waiting.push(waiter);
    }
  }
}
