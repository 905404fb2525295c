/** The samples of the embedded store: a `PageStore` on a {@link PageTree}, and its background work. */
import { wallMsOf, type Clock } from '@ringwatch/kernel';
import { chunkWindowStart } from '@ringwatch/redis-keyspace';
import {
  PageStore,
  RollupStore,
  type ChangeOutcome,
  type CommitChanges,
  type HostSeries,
  type PageBackend,
  type SampleCounts,
  type WindowChange,
} from '@ringwatch/samples';
import type { WriteOptions } from '../metrics-store.ts';
import { lifetimeOf, waitedMsOf } from '../packed-reports.ts';
import { backgroundPauses, urgentPauses } from '../page-pauses.ts';
import type { LmdbTransactions } from './lmdb-transactions.ts';
import type { MergeTask, PageTree } from './page-tree.ts';

/** A window is merged this long after it ends, by which time most late samples have arrived. */
const SETTLED_SECONDS = 60;
/** A window is not merged within this time of a write, so that a backfill does not merge it repeatedly. */
const QUIET_MS = 10_000;
/** Windows per merge transaction. */
const MERGED_TOGETHER = 16;

export interface EmbeddedPagesOptions {
  readonly tree: PageTree;
  readonly transactions: LmdbTransactions;
  readonly clock: Clock;
  readonly windowSeconds: number;
}

export interface CommitOptions {
  /** Whether the transactions overtake those of the flushers. */
  readonly isExpress?: boolean;
  readonly isUrgent?: (() => boolean) | undefined;
  /** Whether a change is still wanted. It is called inside the transaction. */
  readonly accepts?: (change: WindowChange) => boolean;
}

export class EmbeddedPages {
  readonly store: PageStore;

  constructor(private readonly options: EmbeddedPagesOptions) {
    const { tree, clock, windowSeconds } = options;
    const backend: PageBackend = {
      windowSeconds,
      windows: async (hostId, start, end) => tree.windowsOf(hostId, start, end),
      directories: async (windows) => windows.map((ref) => tree.directory(ref)),
      pages: async (pages) => pages.map((page) => tree.page(page, page.entry)),
      schemas: async (refs) => refs.map((ref) => tree.schema(ref)),
      hasSchemas: async (refs) => refs.map((ref) => tree.hasSchema(ref)),
    };
    this.store = new PageStore({ backend, clock, pauses: urgentPauses(clock) });
  }

  /** Returns the rollups of these samples, which are stored in `days`. */
  openRollups(days: EmbeddedPages): RollupStore {
    const { clock } = this.options;
    return new RollupStore({
      backend: days.store.backend,
      clock,
      pauses: urgentPauses(clock),
      backgroundPauses: backgroundPauses(clock),
      samples: this.store,
      mergeSamples: (windows) => this.store.merge(windows, (changes) => this.commit(changes)),
      commit: (changes, { isWanted = () => true }) => days.commit(changes, { accepts: isWanted }),
    });
  }

  write(hosts: readonly HostSeries[], options: WriteOptions): Promise<SampleCounts> {
    const nowMs = this.options.clock.nowMs();
    const isUrgent = options.isUrgent ?? (() => true);
    const lifetimeSecondsOf = (hostId: string): number => lifetimeOf(hostId, options, nowMs);
    const commit: CommitChanges = (changes) => this.commit(changes, { isUrgent });
    return this.store.write(hosts, lifetimeSecondsOf, commit, waitedMsOf(options));
  }

  async commit(changes: readonly WindowChange[], options: CommitOptions = {}): Promise<ChangeOutcome[]> {
    const { tree, transactions, clock } = this.options;
    const outcomes: ChangeOutcome[] = [];
    const step = (isOver: () => boolean): void => {
      do {
        const change = changes[outcomes.length] as WindowChange;
        outcomes.push(options.accepts?.(change) === false ? 'deleted' : tree.apply(change, wallMsOf(clock)));
      } while (outcomes.length < changes.length && !isOver());
    };
    while (outcomes.length < changes.length)
      await (options.isExpress === true
        ? transactions.runExpress(step)
        : transactions.run(step, options.isUrgent));
    return outcomes;
  }

  async forget(hostId: string): Promise<void> {
    const { tree, transactions } = this.options;
    for (let isMore = tree.hasHost(hostId); isMore;)
      isMore = await transactions.run((isOver) => tree.forget(hostId, isOver));
  }

  /** Removes some expired windows. Returns false if there were none. */
  async sweep(): Promise<boolean> {
    const { tree, transactions, clock } = this.options;
    if (!tree.isSweepDue(clock.nowMs())) return false;
    await transactions.run((isOver) => tree.sweep(clock.nowMs(), isOver));
    return true;
  }

  /** Merges some windows that have ended. Returns false if there were none. */
  async merge(): Promise<boolean> {
    const { tree, transactions, clock, windowSeconds } = this.options;
    const nowMs = wallMsOf(clock);
    const due: MergeTask[] = [];
    for (const task of tree.mergeTasks(chunkWindowStart(nowMs / 1_000 - SETTLED_SECONDS, windowSeconds)))
      if (Math.abs(nowMs - task.writtenMs) >= QUIET_MS && due.push(task) === MERGED_TOGETHER) break;
    if (due.length === 0) return false;
    await this.store.merge(due, (changes) => this.commit(changes));
    // A window that cannot be merged is not tried again until its next write.
    await transactions.run(() => due.forEach((task) => tree.endMerge(task)));
    return true;
  }
}
