/**
 * Stores the hourly rollups of imported series, on a page backend whose windows are days.
 *
 * 1. Each hour records a stamp of the pages that it was built from. Builders and queries compare it with the
 *    stored pages, so writers of samples invalidate nothing, and no crash leaves a stale rollup in use.
 * 2. A rollup is never replaced by a rollup of fewer samples, so the expiry of samples does not shrink it.
 * 3. A day changes by compare-and-swap, and every operation is idempotent.
 *
 * Tested by rollup-store.spec.ts, and on both stores in libs/internal/query/query/src/rollups.
 */
import { Fault } from '@ringwatch/kernel';
import { isCounter } from '@ringwatch/metrics';
import type { ChangeOutcome, PageBackend, WindowChange, WindowRef } from '../pages/page-backend.ts';
import { decodePageDirectory } from '../pages/page-directory.ts';
import type { PageStoreOptions } from '../pages/page-reader.ts';
import { PageStore } from '../pages/page-store.ts';
import type { Draft, PageWindow } from '../pages/page-window.ts';
import type { PageRange, StoredPage, StoredPages } from '../sample-store.ts';
import { RollupDay, type RollupsByKey } from './rollup-day.ts';
import { DAY_MS, dayStartMs, HOUR_MS, hourStartMs, mergeRollups, roundSums, type Rollup } from './rollup.ts';
import { HourAggregator, inexactStamp, listHours, type StoredHour } from './stored-hours.ts';

/** One commit adds no further hour once it has this many new rollups, about 25 MB of memory. */
const COMMIT_ROLLUPS = 100_000;
/** The start of an hour may hold only staleness markers of the previous hour, and then has no rollup. */
const MARKER_DELAY_MS_MAX = 5 * 60_000;

/** Keeps a write from recreating the rollups of a deleted host. */
export interface RollupFence {
  /** Called immediately before the commit. */
  readonly isWanted?: () => boolean;
  /** A shared store rejects the write if it has applied a deletion of the host from this position on. */
  readonly logged?: { readonly log: string; readonly index: number };
}

/** Times are Unix milliseconds. `endMs` is the end of a window. */
export interface RollupBuild extends RollupFence {
  readonly startMs: number;
  readonly endMs: number;
  /** The retention of the host's samples. */
  readonly retentionMs: number;
}

export interface RollupStoreOptions extends PageStoreOptions {
  readonly commit: (
    changes: readonly WindowChange[],
    fence: RollupFence,
  ) => Promise<readonly ChangeOutcome[]>;
  readonly samples: PageStore;
  /** Merges fragmented windows of samples. A merge after the build would change their stamp. */
  readonly mergeSamples: (windows: readonly WindowRef[], build: RollupBuild) => Promise<void>;
  /** As `pauses`, for work that no query waits for. */
  readonly backgroundPauses?: PageStoreOptions['pauses'];
}

export type SampleRollups = Pick<
  RollupStore,
  'windowSeconds' | 'build' | 'pages' | 'firstMs' | 'exactHours' | 'merge'
> &
  Partial<Pick<RollupStore, 'unbuiltDays'>> & {
    /** How long a build may wait after a write, because history blocks normally provide the rollups. */
    readonly postponedMs?: (retentionMs: number, hostId: string) => number;
  };

export class RollupStore {
  /** The window width of the samples. Rollups are built only if it divides an hour. */
  readonly windowSeconds: number;
  readonly #days: PageStore;
  readonly #samples: PageBackend;

  constructor(private readonly options: RollupStoreOptions) {
    this.#days = new PageStore(options);
    this.#samples = options.samples.backend;
    this.windowSeconds = this.#samples.windowSeconds;
  }

  /** Returns one part of a host's rollup pages. A part consists of whole days. */
  pages(hostId: string, range: PageRange): Promise<StoredPages> {
    return this.#days.read(hostId, range);
  }

  /** The time of the host's oldest rollup. Infinity if it has none on a day before `end`, in Unix seconds. */
  async firstMs(hostId: string, end: number): Promise<number> {
    const { backend } = this.options;
    const [window] = await backend.windows(hostId, 0, end);
    if (window === undefined) return Infinity;
    const [directory] = await backend.directories([{ hostId, window }]);
    const { entries } = decodePageDirectory(directory);
    return entries.reduce((oldestMs, { firstMs }) => Math.min(oldestMs, firstMs), window * 1_000 + DAY_MS);
  }

  /**
   * Returns the starts of the days whose rollups end before samples that the host is known to have had.
   * @param range the windows of samples to check, in Unix seconds.
   * @param lastMs the time of the host's newest sample, which may have expired.
   */
  async unbuiltDays(hostId: string, { start, end }: PageRange, lastMs: number): Promise<number[]> {
    const hours = await listHours(this.#samples, hostId, start * 1_000, end * 1_000);
    const timesMs = hours.flatMap((hour) => hour.windows.map(({ window }) => window * 1_000));
    if (lastMs >= start * 1_000 && lastMs < end * 1_000) timesMs.push(lastMs);
    const latestByDay = new Map<number, number>();
    for (const timeMs of timesMs)
      if (timeMs % HOUR_MS >= MARKER_DELAY_MS_MAX) latestByDay.set(dayStartMs(timeMs), timeMs);
    if (latestByDay.size === 0) return [];
    const days = [...latestByDay];
    const windows = days.map(([dayMs]) => ({ hostId, window: dayMs / 1_000 }));
    const directories = await this.options.backend.directories(windows);
    const unbuilt = days.filter(([, latestMs], i) => {
      const { entries } = decodePageDirectory(directories[i]);
      return entries.every((entry) => entry.lastMs < hourStartMs(latestMs));
    });
    return unbuilt.map(([dayMs]) => dayMs);
  }

  /** Returns the starts of the hours in [startMs, endMs) for which the `stamps` of their day are current. */
  async exactHours(
    hostId: string,
    stamps: readonly number[],
    startMs: number,
    endMs: number,
  ): Promise<number[]> {
    const hours = await listHours(this.#samples, hostId, startMs, endMs);
    const nowMs = this.options.clock.nowMs();
    return hours
      .filter((hour) => hour.stamp === stamps[hourOfDay(hour.startMs)] && hour.expiryMs > nowMs)
      .map((hour) => hour.startMs);
  }

  /**
   * Brings the first day of the range that has samples up to date, or a part of that day.
   * @returns the `startMs` with which to continue. It is at least `endMs` when the range is done.
   */
  async build(hostId: string, build: RollupBuild): Promise<number> {
    const [first] = await this.#samples.windows(hostId, build.startMs / 1_000, build.endMs / 1_000);
    if (first === undefined) return build.endMs;
    const dayMs = dayStartMs(first * 1_000);
    const endMs = Math.min(build.endMs, dayMs + DAY_MS);
    const hours = await this.#mergedHours(hostId, { ...build, startMs: dayMs, endMs });
    const progress = { nextMs: endMs };
    if (hours.length === 0) return endMs;
    const isAccepted = await this.#change(hostId, dayMs, build, (window) =>
      this.#planBuild(window, hours, build, progress),
    );
    return isAccepted ? progress.nextMs : build.endMs;
  }

  /**
   * Adds pages of one day from a backup or from another store.
   * @throws {Fault} `data_loss` if one of them is corrupt.
   */
  async merge(
    hostId: string,
    dayMs: number,
    pages: readonly StoredPage[],
    fence: RollupFence,
  ): Promise<void> {
    const added = await this.#openIntact(dayMs, pages);
    await this.#change(hostId, dayMs, fence, async (window) => {
      const { day, isDamaged } = await this.#open(window);
      let hasChanged = isDamaged || window.directory.hasLoss;
      const encoded = await day.encode(added, (own, others) => {
        const merged = mergeRollups(own, others);
        for (const hour of hoursNotFrom(own, merged)) {
          day.stamps[hour] = 0;
          hasChanged = true;
        }
        return merged;
      });
      return hasChanged && encoded.length > 0 ? window.replace(encoded, false) : undefined;
    });
  }

  /** Whether {@link merge} would add nothing. */
  async covers(hostId: string, dayMs: number, pages: readonly StoredPage[]): Promise<boolean> {
    const pause = this.options.backgroundPauses?.();
    const added = await this.#openIntact(dayMs, pages);
    const stored = await this.pages(hostId, { start: dayMs / 1_000, end: (dayMs + DAY_MS) / 1_000 });
    const day = await RollupDay.open(dayMs, stored.pages, pause);
    for (const key of added.keys()) {
      const own = day.get(key);
      if (hoursNotFrom(own, mergeRollups(own, added.get(key) ?? [])).length > 0) return false;
      await pause?.();
    }
    return true;
  }

  async #mergedHours(hostId: string, build: RollupBuild): Promise<StoredHour[]> {
    const list = (): Promise<StoredHour[]> => listHours(this.#samples, hostId, build.startMs, build.endMs);
    const hours = await list();
    // A merge drops expired samples.
    const unexpired = hours.filter(({ expiryMs }) => expiryMs > this.options.clock.nowMs() + HOUR_MS);
    const fragmented = unexpired.flatMap(({ windows }) =>
      windows.filter(({ directory }) => directory.isFragmented),
    );
    for (const window of fragmented) await this.options.mergeSamples([window], build);
    return fragmented.length === 0 ? hours : list();
  }

  async #planBuild(
    window: PageWindow,
    hours: readonly StoredHour[],
    { retentionMs }: RollupBuild,
    progress: { nextMs: number },
  ): Promise<Draft | undefined> {
    const { samples, clock, backgroundPauses } = this.options;
    const { day, isDamaged } = await this.#open(window);
    const { stamps } = day;
    const expiredUntilMs = clock.nowMs() - retentionMs;
    const aggregator = new HourAggregator(samples.reader, backgroundPauses?.());
    const built = new Set<number>();
    // A loss in a day that still has all its samples is checked again below.
    let hasLoss = (isDamaged || window.directory.hasLoss) && window.ref.window * 1_000 <= expiredUntilMs;
    for (const stored of hours) {
      const hour = hourOfDay(stored.startMs);
      const isInexact = stamps[hour] === inexactStamp(stored.stamp);
      const isRetried = window.directory.hasLoss && !hasLoss && aggregator.size < COMMIT_ROLLUPS;
      if (stamps[hour] === stored.stamp || (isInexact && !isRetried)) continue;
      if (aggregator.size >= COMMIT_ROLLUPS) {
        progress.nextMs = stored.startMs;
        break;
      }
      const isUnexpired = stored.startMs > expiredUntilMs;
      const isComplete = await aggregator.add(stored, isUnexpired ? undefined : day);
      // Pages that were sealed, merged or deleted during the read are not lost.
      if (!isComplete && (await this.#hasChanged(window.ref.hostId, stored))) {
        progress.nextMs = stored.startMs;
        return undefined;
      }
      if (isUnexpired && !isComplete) hasLoss = true;
      stamps[hour] = isComplete ? stored.stamp : inexactStamp(stored.stamp);
      built.add(hour);
    }
    if (built.size === 0) return undefined;
    const pages = await day.encode(rounded(aggregator.rollups), (own, fresh) => {
      const merged = mergeRollups(fresh, own);
      for (const hour of hoursNotFrom(fresh, merged))
        if (built.has(hour)) stamps[hour] = inexactStamp(stamps[hour] as number);
      return merged;
    });

    return pages.length === 0 ? undefined : window.replace(pages, hasLoss);
  }

  async #hasChanged(hostId: string, { startMs, stamp }: StoredHour): Promise<boolean> {
    const [current] = await listHours(this.#samples, hostId, startMs, startMs + HOUR_MS);
    return current?.stamp !== stamp;
  }

  /** A day that has lost a page also loses its stamps, so that all its hours are built again. */
  async #open(window: PageWindow): Promise<{ day: RollupDay; isDamaged: boolean }> {
    const day = await RollupDay.open(
      window.ref.window * 1_000,
      await window.pages(),
      this.options.backgroundPauses?.(),
    );
    const isDamaged = day.hasCorruptPage || window.unreadable.length > 0;
    if (isDamaged) day.stamps.fill(0);
    return { day, isDamaged };
  }

  async #openIntact(dayMs: number, pages: readonly StoredPage[]): Promise<RollupDay> {
    const day = await RollupDay.open(dayMs, pages, this.options.backgroundPauses?.());
    if (day.hasCorruptPage)
      throw new Fault('data_loss', `cannot merge the rollups of day ${dayMs / 1_000}: a page is corrupt`);
    return day;
  }

  /** @returns false if the fence rejected the change. */
  async #change(
    hostId: string,
    dayMs: number,
    fence: RollupFence,
    plan: (window: PageWindow) => Promise<Draft | undefined>,
  ): Promise<boolean> {
    let isAccepted = true;
    await this.#days.change({ hostId, window: dayMs / 1_000 }, plan, async (changes) => {
      const outcomes = await this.options.commit(changes, fence);
      isAccepted = !outcomes.includes('deleted');
      if (!outcomes.includes('refused')) return outcomes;
      const detail = `cannot write the rollups of ${hostId}: delete its Redis key of the wrong type`;
      throw new Fault('failed_precondition', detail);
    });
    return isAccepted;
  }
}

function hourOfDay(timeMs: number): number {
  return Math.floor((timeMs % DAY_MS) / HOUR_MS);
}

/** The hours in which `merged` has a rollup that is not an element of `source`. */
function hoursNotFrom(source: readonly Rollup[], merged: readonly Rollup[]): number[] {
  return merged.filter((rollup) => !source.includes(rollup)).map(({ firstMs }) => hourOfDay(firstMs));
}

function rounded(fresh: RollupsByKey): RollupsByKey {
  return {
    keys: () => fresh.keys(),
    get: (key) => {
      const rollups = fresh.get(key);
      for (const rollup of rollups ?? []) roundSums(rollup, isCounter(key));
      return rollups;
    },
  };
}
