/** Applies committed entries to the state, and maintains the retained log and its indexes. */
import type { AppliedEntry } from '@ringwatch/partition';
import { LateReports } from './late-reports.ts';
import { LoggedSpans } from './logged-spans.ts';
import type { ReplicaOptions } from '../replica-options.ts';
import { WindowRevisions } from '../read/window-revisions.ts';
import { RefusedReports } from '../flush/refused-reports.ts';
import { deletedHosts, RetainedLog, type RetainedEntry } from './retained-log.ts';

export class AppliedLog {
  readonly retained: RetainedLog;
  readonly late = new LateReports();
  readonly logged: LoggedSpans;
  readonly revisions: WindowRevisions;
  readonly refused = new RefusedReports();
  readonly #listeners = new Set<(entry: RetainedEntry) => void>();

  /** @param onIndexed is called with each entry before the listeners are. */
  constructor(
    private readonly options: Pick<ReplicaOptions, 'state' | 'log' | 'cache'>,
    private readonly onIndexed: (applied: AppliedEntry) => void,
  ) {
    const { state, log, cache } = options;
    this.retained = new RetainedLog(state, log, cache);
    this.logged = new LoggedSpans(state.appliedIndex);
    this.revisions = new WindowRevisions(state.appliedIndex);
  }

  /** @throws {Fault} if the entry is unreadable. */
  apply(index: number, data: Buffer): AppliedEntry {
    const { state, log } = this.options;
    const applied = state.apply(index, data);
    const entry = this.retained.add(applied, data.length);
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
