/**
 * Tracks proposals from their append to the leader's log until they are applied. An index and a term identify
 * an entry, so the outcome is known once the index is applied: either the term matches, or another entry has
 * overwritten the proposal and it will never commit.
 */
import { assert, Fault } from '@ringwatch/kernel';
import type { Entry } from '@ringwatch/raft';

/** The position of a proposal in the log. */
export interface LogPosition {
  readonly index: number;
  readonly term: number;
}

/** A proposal and its completion callbacks. */
export interface Proposal {
  readonly data: Uint8Array;
  /** Marks an entry that lets the application free log space, so that a full log still accepts it. */
  readonly relieves?: boolean;
  readonly resolve: (proposed: LogPosition) => void;
  readonly reject: (fault: Fault) => void;
}

interface Pending extends LogPosition {
  readonly proposal: Proposal;
  readonly deadlineTick: number;
}

export class Proposals {
  /** Sorted by index. Proposals with the same index have different terms. */
  #pending: Pending[] = [];
  /** Position of the first unsettled proposal. Shifting the array on every apply would be quadratic. */
  #head = 0;

  get count(): number {
    return this.#pending.length - this.#head;
  }

  /** Records proposals that were appended starting at `firstIndex`. */
  add(proposals: readonly Proposal[], firstIndex: number, term: number, deadlineTick: number): void {
    const last = this.#pending.at(-1);
    for (const [i, proposal] of proposals.entries()) {
      this.#pending.push({ index: firstIndex + i, term, proposal, deadlineTick });
    }
    // Proposals from an earlier term of this leader may have higher indexes, and may still commit.
    if (last !== undefined && last.index >= firstIndex) {
      this.#keep(this.#pending.slice(this.#head).sort((a, b) => a.index - b.index));
    }
  }

  /** Settles the proposals at the indexes of `entries`, which have just been applied. */
  applied(entries: readonly Entry[]): void {
    const [first, last] = [entries[0], entries.at(-1)];
    if (first === undefined || last === undefined) return;
    for (; this.#head < this.#pending.length; this.#head++) {
      const { index, term, proposal } = this.#pending[this.#head] as Pending;
      if (index > last.index) return;
      assert(index >= first.index, 'the index of a pending proposal was skipped');
      if (entries[index - first.index]?.term === term) proposal.resolve({ index, term });
      else proposal.reject(superseded(index));
    }
    this.#keep([]);
  }

  /**
   * Rejects the proposals up to `index` with an unknown outcome, because a snapshot replaced their entries.
   */
  restored(index: number): void {
    this.#rejectAll((pending) => pending.index <= index, unknownOutcome());
  }

  /** Rejects the proposals that have timed out. They may still be applied later. */
  expire(tick: number): void {
    if (this.count > 0) this.#rejectAll((pending) => pending.deadlineTick <= tick, unknownOutcome());
  }

  /**
   * Rejects all proposals with an unknown outcome: the group has stopped, but other nodes may commit them.
   */
  fail(fault: Fault): void {
    this.#rejectAll(() => true, unknownOutcome(fault));
  }

  #rejectAll(matches: (pending: Pending) => boolean, fault: Fault): void {
    const pending = this.#pending.slice(this.#head);
    const rejected = pending.filter(matches);
    if (rejected.length === 0) return;
    this.#keep(pending.filter((candidate) => !matches(candidate)));
    for (const { proposal } of rejected) proposal.reject(fault);
  }

  #keep(pending: Pending[]): void {
    this.#pending = pending;
    this.#head = 0;
  }
}

function superseded(index: number): Fault {
  const message = `the proposal at index ${index} was overwritten by another leader's entry; retry`;
  return new Fault('aborted', message, { reason: 'proposal_superseded' });
}

/** The fault for a proposal that may already be committed, or may commit later. */
export function unknownOutcome(cause?: Fault): Fault {
  const message = 'the outcome of the proposal is unknown: it may have been applied, or may be applied later';
  return new Fault('deadline_exceeded', message, { reason: 'proposal_unknown', cause });
}
