/** Applies committed entries to the state, and maintains the retained log and its indexes. */
import type { AppliedEntry } from '@ringwatch/partition';
import { EntryMemory } from './entry-memory.ts';
import { LateReports } from './late-reports.ts';
import { LoggedSpans } from './logged-spans.ts';
import type { ReplicaOptions } from '../replica-options.ts';
import { WindowRevisions } from '../read/window-revisions.ts';
import { RefusedReports } from '../flush/refused-reports.ts';
import { deletedHosts, RECENT_MS, RetainedLog, type RetainedEntry } from './retained-log.ts';

export class AppliedLog {
  readonly retained: RetainedLog;
  /** False while the replica applies the entries that its log held at the start. */
  isStarted = false;
  readonly #memory = new EntryMemory();
  readonly late = new LateReports();
  readonly logged: LoggedSpans;
  readonly revisions: WindowRevisions;
  readonly refused = new RefusedReports();
  readonly #listeners = new Set<(entry: RetainedEntry) => void>();

  /** @param onIndexed is called with each entry before the listeners are. */
  constructor(
    private readonly options: Pick<ReplicaOptions, 'state' | 'log' | 'cache' | 'clock'>,
    private readonly onIndexed: (applied: AppliedEntry) => void,
  ) {
    const { state, log, cache } = options;
    this.retained = new RetainedLog(state, log, cache);
    this.logged = new LoggedSpans(state.appliedIndex);
    this.revisions = new WindowRevisions(state.appliedIndex);
  }

  /** @throws {Fault} if the entry is unreadable. */
  apply(index: number, data: Buffer): AppliedEntry {
    const { state, log, clock } = this.options;
    // The next maintenance would evict the old entries of a replay.
    const isRecent = this.isStarted || state.timeMs >= clock.nowMs() - RECENT_MS;
    const isCached = isRecent && this.retained.hasReaders;
    // The entries of other leaders arrive in one buffer with those of other partitions.
    const applied = state.apply(index, isCached ? this.#memory.adopt(data) : data);
    const entry = this.retained.add(applied, data.length, isCached);
    if (state.seriesDeletions.lastIndex === index)
      this.late.delete(state.seriesDeletions.tombstonesAfter(index - 1));
    this.late.add(entry);
    this.logged.add(entry);
    this.revisions.add(entry);
    for (const hostId of deletedHosts(applied)) {
      this.late.forget(hostId);
      this.refused.forget(hostId);
    }
    if (applied.entry.kind === 'trim') {
      this.late.trim(state.firstIndex, index);
      this.logged.trim(state.firstIndex);
      this.revisions.trim(state.firstIndex);
      log.hold(state.firstIndex);
    }
    this.onIndexed(applied);
    for (const listener of this.#listeners) listener(entry);
    return applied;
  }

  /** Returns a function that removes the listener. */
  onApplied(listener: (entry: RetainedEntry) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }
}
