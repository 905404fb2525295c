/**
 * Records when the reports or samples of each 10-minute window last changed on this replica, so that caches
 * can be validated. Revisions are neither replicated nor persisted: compare only those of one `generation`.
 *
 * Tested by the model test in libs/internal/query/query/src/cache.
 */
import type { SampleBlock } from '@ringwatch/partition';
import { blockIn, type RetainedEntry } from '../log/retained-log.ts';

export const REVISION_SECONDS = 600;
/** 57 days of windows. One more starts a new generation, which invalidates every cache entry. */
const WINDOWS_MAX = 8_192;

interface WindowState {
  readonly window: number;
  revision: number;
  /** The last log entry that has reports in the window. */
  index: number;
}

export class WindowRevisions {
  /** Only its identity matters. */
  generation: object = {};
  /** Rises with each {@link adopted}. */
  adoptions = 0;
  /** By window number: the window's start divided by its width. */
  readonly #windows = new Map<number, WindowState>();
  /** The windows that have reports in the retained log. */
  readonly #retained = new Set<WindowState>();
  #changes = 0;
  #lastIndex: number;

  /** @param unseenIndex entries up to this index were not seen, so they may have reports of any time. */
  constructor(private unseenIndex: number) {
    this.#lastIndex = unseenIndex;
  }

  /** Hot path. It is optimised for entries whose reports fall in a single window. */
  add({ entry, index }: Pick<RetainedEntry, 'entry' | 'index'>): void {
    // A deletion also changes rollups, whose windows have no revision.
    if (entry.kind === 'delete-series') this.generation = {};
    if (entry.kind === 'retention' || entry.kind === 'detach') this.adopted();
    if (entry.kind === 'samples') this.#addSamples(entry.block, index);
    const block = blockIn(entry);
    if (block === undefined) return;
    this.#lastIndex = index;
    let previous = Number.NaN;
    for (let at = block.start; at < block.end; at = block.next(at)) {
      const window = Math.floor(block.timestampAt(at) / REVISION_SECONDS);
      if (window !== previous) this.#raiseLogged((previous = window), index);
    }
  }

  #addSamples(block: SampleBlock, index: number): void {
    if (block.count === 0) return;
    this.#lastIndex = index;
    const windows = new Set([windowOfMs(block.firstMs), windowOfMs(block.lastMs)]);
    if (block.lastMs - block.firstMs > REVISION_SECONDS * 1_000)
      for (const group of block.groups())
        for (let i = 0; i < group.count; i++) windows.add(windowOfMs(group.timeAt(i)));
    for (const window of windows) this.#raiseLogged(window, index);
  }

  #raiseLogged(window: number, index: number): void {
    const state = this.#raise(window);
    state.index = index;
    this.#retained.add(state);
  }

  /** Records reports that reach the store without passing through the log. */
  backfilled(reports: readonly { readonly timestamp: number }[]): void {
    const windows = new Set(reports.map(({ timestamp }) => Math.floor(timestamp / REVISION_SECONDS)));
    for (const window of windows) this.#raise(window);
  }

  /** Records history of any time and resolution that has bypassed the log. */
  adopted(): void {
    this.generation = {};
    this.adoptions++;
  }

  /** A window changes when it leaves the log, because a conflicting report in the store then wins. */
  trim(firstIndex: number): void {
    for (const state of this.#retained) {
      if (state.index >= firstIndex) continue;
      state.revision = ++this.#changes;
      this.#retained.delete(state);
    }
  }

  /** A number that increases whenever a report from `start` to `end` (Unix seconds, exclusive) changes. */
  revisionOf(start: number, end: number): number {
    return this.#highest('revision', start, end);
  }

  /** The index up to which a store must be flushed to have all reports from `start` to `end`. */
  lastIndexOf(start: number, end: number): number {
    return Math.max(this.unseenIndex, this.#highest('index', start, end));
  }

  /** The retained entries after `index` have no data before the returned time, in Unix seconds. */
  oldestAfter(index: number): number {
    if (index < this.unseenIndex) return 0;
    let oldest = Infinity;
    for (const state of this.#retained) if (state.index > index) oldest = Math.min(oldest, state.window);
    return oldest * REVISION_SECONDS;
  }

  #highest(field: keyof WindowState, start: number, end: number): number {
    let highest = 0;
    for (let window = Math.floor(start / REVISION_SECONDS); window * REVISION_SECONDS < end; window++)
      highest = Math.max(highest, this.#windows.get(window)?.[field] ?? 0);
    return highest;
  }

  #raise(window: number): WindowState {
    let state = this.#windows.get(window);
    if (state === undefined) {
      if (this.#windows.size >= WINDOWS_MAX) this.#startGeneration();
      this.#windows.set(window, (state = { window, revision: 0, index: 0 }));
    }
    state.revision = ++this.#changes;
    return state;
  }

  #startGeneration(): void {
    this.generation = {};
    this.unseenIndex = this.#lastIndex;
    this.#windows.clear();
    this.#retained.clear();
  }
}

function windowOfMs(timeMs: number): number {
  return Math.floor(timeMs / (REVISION_SECONDS * 1_000));
}
