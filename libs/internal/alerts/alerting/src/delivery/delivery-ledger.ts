/**
 * The record of deliveries as one leader sees it. The leader applies each change to its own copy at once, and
 * commits the changes in order, so a log that refuses entries causes neither repeats nor silence.
 *
 * 1. An attempt is committed before its request, and its outcome after the response. The next leader thus
 *    knows which alerts a receiver has, and which it may have.
 * 2. A quorum confirms the leader before each request, so a deposed leader starts none.
 */
import {
  DeliveryTable,
  type DeliveriesChange,
  type DeliveriesSnapshot,
  type Delivery,
  type DeliveryUpdate,
  type MessageOutcome,
  type RecentMessage,
} from '@ringwatch/cluster';
import { sleep, type Clock } from '@ringwatch/kernel';
import type { AlertNotice } from '../rule.ts';

/** This broker's replica of the control group. */
export interface DeliveryLog {
  /** The Raft term in which this broker leads, or undefined if it does not lead. */
  readonly leaderTerm: number | undefined;
  readDeliveries(): DeliveriesSnapshot;
  /** Resolves once a quorum has confirmed the leader. */
  catchUp(): Promise<unknown>;
  commitDeliveries(change: DeliveriesChange): Promise<void>;
}

const ENTRY_UPDATES_MAX = 4_000;
const TEXT_LENGTH_MAX = 400;
/** Older changes are dropped, so the next leader repeats their messages. */
const UNCOMMITTED_MAX = 10_000;
const RETRY_MS = 500;
/** Once the log has refused changes for this long, requests no longer wait for it. */
const COMMIT_WAIT_MS_MAX = 10_000;

export class DeliveryLedger {
  readonly #table: DeliveryTable;
  readonly #term: number | undefined;
  readonly #uncommitted: DeliveriesChange[] = [];
  readonly #end = new AbortController();
  /** Aborts when all changes are committed. Undefined while none waits. */
  #committing: AbortController | undefined;
  #progressAtMs = 0;

  /** @param log must have applied all entries of earlier terms. Without it, the record is only in memory. */
  constructor(
    private readonly clock: Clock,
    private readonly log: DeliveryLog | undefined,
  ) {
    this.#term = log?.leaderTerm;
    this.#table = new DeliveryTable(log?.readDeliveries() ?? { sinceMs: clock.nowMs() });
  }

  /** False once the ledger is closed, or this broker has lost or won the leadership. */
  get isCurrent(): boolean {
    return this.log?.leaderTerm === this.#term && !this.#end.signal.aborted;
  }

  get recent(): readonly RecentMessage[] {
    return this.#table.recent;
  }

  read(key: string): Delivery | undefined {
    return this.#table.read(key);
  }

  /** Whether a receiver would have a record if it had got this alert, or an earlier period of it. */
  covers({ startsAtMs, firstFiredAtMs = startsAtMs }: AlertNotice): boolean {
    return firstFiredAtMs >= this.#table.sinceMs;
  }

  record(updates: readonly DeliveryUpdate[], outcome?: MessageOutcome): void {
    if (this.#end.signal.aborted) return;
    const end = Math.max(updates.length, outcome === undefined ? 0 : 1);
    for (let at = 0; at < end; at += ENTRY_UPDATES_MAX) {
      const change = {
        sequence: this.#table.sequence + 1,
        atMs: this.clock.nowMs(),
        updates: updates.slice(at, at + ENTRY_UPDATES_MAX),
        outcome: at === 0 ? outcome && shorten(outcome) : undefined,
      };
      this.#table.apply(change);
      if (this.log !== undefined) this.#enqueue(this.log, change);
    }
  }

  /** Records the attempts of a request. @returns false if this broker may no longer be the leader. */
  async prepare(attempts: readonly DeliveryUpdate[]): Promise<boolean> {
    const { clock, log } = this;
    this.record(attempts);
    if (log === undefined) return true;
    const waitMs = Math.ceil(this.#progressAtMs + COMMIT_WAIT_MS_MAX - clock.monotonicMs());
    if (this.#committing !== undefined && waitMs > 0) await sleep(clock, waitMs, this.#committing.signal);
    try {
      await log.catchUp();
      return this.#term !== undefined && this.isCurrent;
    } catch {
      return false;
    }
  }

  close(): void {
    this.#end.abort();
    this.#committing?.abort();
  }

  #enqueue(log: DeliveryLog, change: DeliveriesChange): void {
    this.#uncommitted.push(change);
    if (this.#uncommitted.length > UNCOMMITTED_MAX) this.#uncommitted.shift();
    if (this.#committing === undefined) void this.#commitAll(log);
  }

  async #commitAll(log: DeliveryLog): Promise<void> {
    const { signal } = this.#end;
    const committing = new AbortController();
    this.#committing = committing;
    this.#progressAtMs = this.clock.monotonicMs();
    while (this.#uncommitted.length > 0 && this.isCurrent) {
      const change = this.#uncommitted[0] as DeliveriesChange;
      try {
        await log.commitDeliveries(change);
        this.#progressAtMs = this.clock.monotonicMs();
        if (this.#uncommitted[0] === change) this.#uncommitted.shift();
      } catch {
        await sleep(this.clock, RETRY_MS, signal);
      }
    }
    this.#committing = undefined;
    committing.abort();
  }
}

function shorten(outcome: MessageOutcome): MessageOutcome {
  const cut = (text: string): string => text.slice(0, TEXT_LENGTH_MAX).toWellFormed();
  return { ...outcome, group: cut(outcome.group), problem: outcome.problem && cut(outcome.problem) };
}
