/**
 * The Raft log: the entries in storage, overlaid with the unstable entries that are not yet durable.
 *
 * 1. applied <= applying <= committed <= lastIndex, and the first three never decrease.
 * 2. A committed entry is never overwritten. An append that would overwrite one fails an assertion.
 */
import { assert, Fault } from '@ringwatch/kernel';
import { encodedBytes, withinBytes } from './entry-size.ts';
import { NO_ENTRIES, type Entry, type Snapshot } from './message.ts';
import type { Storage } from './storage.ts';
import { Unstable } from './unstable.ts';

export class RaftLog {
  readonly unstable: Unstable;
  committed: number;
  /** Last index passed to the application for applying. */
  applying: number;
  applied: number;
  #applyingBytes = 0;
  #applyingPaused = false;
  readonly #storage: Storage;
  readonly #applyingBytesMax: number;

  /** @param applyingBytesMax limit on the bytes of entries passed to the application and not yet applied. */
  constructor(storage: Storage, applyingBytesMax: number) {
    this.#storage = storage;
    this.#applyingBytesMax = applyingBytesMax;
    const before = storage.firstIndex() - 1;
    this.unstable = new Unstable(storage.lastIndex() + 1);
    this.committed = before;
    this.applying = before;
    this.applied = before;
  }

  get firstIndex(): number {
    const { snapshot } = this.unstable;
    return snapshot === undefined ? this.#storage.firstIndex() : snapshot.index + 1;
  }

  /** The unstable log's end is the end of the whole log, even if it holds no entries. */
  get lastIndex(): number {
    return this.unstable.end - 1;
  }

  get lastTerm(): number {
    const term = this.term(this.lastIndex);
    assert(term !== undefined, 'the last entry must have a term');
    return term;
  }

  /** Returns the term of the entry at `index`, or undefined if it is compacted or does not exist yet. */
  term(index: number): number | undefined {
    const { unstable } = this;
    if (index >= unstable.offset || unstable.snapshot !== undefined) return unstable.term(index);
    return this.#storage.term(index);
  }

  matches(index: number, term: number): boolean {
    return this.term(index) === term;
  }

  /** Returns true if a log with this last index and term is at least as up to date as ours (Raft §5.4.1). */
  isUpToDate(lastIndex: number, lastTerm: number): boolean {
    const ours = this.lastTerm;
    return lastTerm > ours || (lastTerm === ours && lastIndex >= this.lastIndex);
  }

  /** Returns the entries from index `from`, limited to `bytesMax`, or undefined if they are compacted. */
  entriesFrom(from: number, bytesMax: number): readonly Entry[] | undefined {
    const end = this.lastIndex + 1;
    return from >= end ? NO_ENTRIES : this.slice(from, end, bytesMax);
  }

  /** Returns the entries in [from, to), limited to `bytesMax` but at least one, or undefined if compacted. */
  slice(from: number, to: number, bytesMax: number): readonly Entry[] | undefined {
    const { offset } = this.unstable;
    if (from >= offset) return withinBytes(this.unstable.slice(from, to), bytesMax);
    if (from < this.firstIndex) return undefined;
    const cut = Math.min(to, offset);
    const stable = this.#storage.entries(from, cut, bytesMax);
    if (stable === undefined || to <= offset || stable.length < cut - from) return stable;
    const bytesLeft = bytesMax - encodedBytes(stable);
    if (bytesLeft <= 0) return stable;
    const rest = withinBytes(this.unstable.slice(offset, to), bytesLeft);
    return rest.length === 1 && encodedBytes(rest) > bytesLeft ? stable : [...stable, ...rest];
  }

  /** Appends entries, overwriting any uncommitted entries from their first index onward. */
  append(entries: readonly Entry[]): void {
    const first = entries[0];
    if (first === undefined) return;
    assert(first.index > this.committed, 'a committed entry would be replaced');
    this.unstable.truncateAndAppend(entries);
  }

  /**
   * Appends the new entries that a leader sent after (`prevIndex`, `prevTerm`) and advances the commit index
   * (Raft figure 2, AppendEntries steps 2–5). Entries that are already present are skipped, so that a stale
   * message cannot truncate later entries.
   * @returns the last index known to match the leader's log, or undefined if the previous entry does not
   * match.
   */
  appendAfter(
    prevIndex: number,
    prevTerm: number,
    entries: readonly Entry[],
    commit: number,
  ): number | undefined {
    if (!this.matches(prevIndex, prevTerm)) return undefined;
    const agreed = prevIndex + entries.length;
    const known = this.#matchingPrefixLength(entries);
    if (known < entries.length) this.append(known === 0 ? entries : entries.slice(known));
    this.commitTo(Math.min(commit, agreed));
    return agreed;
  }

  /**
   * Returns the highest index <= `index` whose term is <= `term`: the last position at which this log can
   * match a log with `term` at `index`. The returned term is 0 if that entry is compacted.
   */
  findMatchHint(index: number, term: number): { readonly index: number; readonly term: number } {
    for (let guess = index; guess > 0; guess--) {
      const ours = this.term(guess);
      if (ours === undefined) return { index: guess, term: 0 };
      if (ours <= term) return { index: guess, term: ours };
    }
    return { index: 0, term: 0 };
  }

  /**
   * Advances the commit index, which never decreases.
   * @throws {Fault} `data_loss` if the entry is missing, which means that this node lost acknowledged
   * entries.
   */
  commitTo(index: number): void {
    if (index <= this.committed) return;
    if (index > this.lastIndex) {
      const message =
        `cannot commit index ${index}: the log ends at ${this.lastIndex}, so its tail was lost; ` +
        'replace this member with a new one';
      throw new Fault('data_loss', message, { reason: 'raft_log_lost' });
    }
    this.committed = index;
  }

  /** Commits up to `index` if that entry has `term`. Older entries commit only indirectly (Raft §5.4.2). */
  maybeCommit(index: number, term: number): boolean {
    if (index <= this.committed || !this.matches(index, term)) return false;
    this.commitTo(index);
    return true;
  }

  /** Returns true if committed entries are ready to be applied. */
  hasNextCommitted(allowUnstable: boolean): boolean {
    if (this.#applyingPaused || this.unstable.snapshot !== undefined) return false;
    return this.applying < this.#appliableIndex(allowUnstable);
  }

  /** Returns the next committed entries to apply, within the remaining `applyingBytesMax` budget. */
  nextCommitted(allowUnstable: boolean): readonly Entry[] {
    if (!this.hasNextCommitted(allowUnstable)) return NO_ENTRIES;
    const bytesLeft = this.#applyingBytesMax - this.#applyingBytes;
    const entries = this.slice(this.applying + 1, this.#appliableIndex(allowUnstable) + 1, bytesLeft);
    assert(entries !== undefined, 'unapplied entries must not be compacted');
    return entries;
  }

  /** Records that the entries up to `index` were passed to the application. */
  acceptApplying(index: number, bytes: number, allowUnstable: boolean): void {
    this.applying = index;
    this.#applyingBytes += bytes;
    this.#applyingPaused =
      this.#applyingBytes >= this.#applyingBytesMax || index < this.#appliableIndex(allowUnstable);
  }

  appliedTo(index: number, bytes: number): void {
    assert(index >= this.applied && index <= this.committed, 'entries were applied out of order');
    this.applied = index;
    this.applying = Math.max(this.applying, index);
    this.#applyingBytes = Math.max(0, this.#applyingBytes - bytes);
    this.#applyingPaused = this.#applyingBytes >= this.#applyingBytesMax;
  }

  snapshot(): Snapshot | undefined {
    return this.unstable.snapshot ?? this.#storage.snapshot();
  }

  /** Replaces the log with a snapshot from the leader. */
  restore(snapshot: Snapshot): void {
    this.committed = snapshot.index;
    this.unstable.restore(snapshot);
  }

  /** Returns the length of the prefix of `entries` that is already in the log. */
  #matchingPrefixLength(entries: readonly Entry[]): number {
    let known = 0;
    while (
      known < entries.length &&
      this.matches((entries[known] as Entry).index, (entries[known] as Entry).term)
    )
      known++;
    return known;
  }

  #appliableIndex(allowUnstable: boolean): number {
    return allowUnstable ? this.committed : Math.min(this.committed, this.unstable.offset - 1);
  }
}
