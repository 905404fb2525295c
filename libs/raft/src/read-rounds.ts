/**
 * Tracks linearizable reads on the leader (Raft thesis §6.4). A read records the commit index and waits until
 * a quorum confirms the leadership *after* the read arrived. Each heartbeat broadcast for this purpose is a
 * round.
 *
 * 1. Round numbers are never reused during the node's lifetime, so a delayed or duplicate response cannot
 *    confirm a newer read.
 * 2. A response to a round also confirms all earlier rounds, which batches reads automatically.
 * 3. A lease starts when the last confirmed round was *sent*, and is void once MsgTimeoutNow was sent.
 * 4. A read may join a round whose heartbeats are still queued, because they are sent after it arrived.
 */
import type { Entry, NodeId } from './message.ts';
import { committedIndex, type AckedIndexer, type Electorate } from './quorum.ts';

/** A read that awaits confirmation. `from` is the requesting node. */
export interface PendingRead {
  readonly from: NodeId;
  readonly entries: readonly Entry[];
  readonly index: number;
  readonly round: number;
}

/** Maximum number of send times retained. After this many unconfirmed rounds the lease has expired anyway. */
const ROUNDS_SENT_MAX = 1024;

export class ReadRounds implements AckedIndexer {
  #round = 0;
  #joinable = false;
  #pending: PendingRead[] = [];
  readonly #acked = new Map<NodeId, number>();
  /** Send times of the rounds that no quorum has confirmed yet. */
  #sent: { readonly round: number; readonly tick: number }[] = [];
  #confirmedTick = -Infinity;

  /** The newest round that a read waits for, or 0 if no read is pending. */
  get open(): number {
    return this.#pending.at(-1)?.round ?? 0;
  }

  get pending(): number {
    return this.#pending.length;
  }

  /** The tick at which the last confirmed round was sent, or -Infinity if no round is confirmed. */
  get confirmedTick(): number {
    return this.#confirmedTick;
  }

  /** True while new reads may join the latest round. */
  get joinable(): boolean {
    return this.#joinable;
  }

  /** Begins a round that is sent at `tick`. */
  begin(tick: number): number {
    this.#round++;
    this.#joinable = true;
    if (this.#sent.length === ROUNDS_SENT_MAX) this.#sent.shift();
    this.#sent.push({ round: this.#round, tick });
    return this.#round;
  }

  /** Closes the latest round to new reads, because its heartbeats are being sent. */
  close(): void {
    this.#joinable = false;
  }

  /** Adds a read to the latest round. */
  add(from: NodeId, entries: readonly Entry[], index: number): void {
    this.#pending.push({ from, entries, index, round: this.#round });
  }

  /** Records that node `id` acknowledged `round`. Returns the newly confirmed reads, oldest first. */
  ack(id: NodeId, round: number, self: NodeId, electorate: Electorate): readonly PendingRead[] {
    if (round < (this.#acked.get(id) ?? 0)) return [];
    this.#acked.set(id, round);
    this.#acked.set(self, this.#round);
    const confirmed = committedIndex(electorate, this);
    while (this.#sent.length > 0 && (this.#sent[0]?.round ?? Infinity) <= confirmed) {
      this.#confirmedTick = this.#sent.shift()?.tick ?? this.#confirmedTick;
    }
    const waiting = this.#pending.findIndex((read) => read.round > confirmed);
    return this.#pending.splice(0, waiting < 0 ? this.#pending.length : waiting);
  }

  ackedIndex(id: NodeId): number {
    return this.#acked.get(id) ?? 0;
  }

  /** Clears all state except the round counter. */
  reset(): void {
    this.#joinable = false;
    this.#pending = [];
    this.#acked.clear();
    this.#sent = [];
    this.#confirmedTick = -Infinity;
  }
}
