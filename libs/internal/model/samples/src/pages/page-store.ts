/**
 * Stores samples as pages, with the same rules on every backend.
 *
 * 1. The key of a sample is its series and timestamp, and the first value wins, so writes are idempotent.
 * 2. A sample is readable until its timestamp plus the retention with which it was written.
 * 3. A window changes by compare-and-swap on its directory. Pages are encoded before the backend's
 *    transaction begins, and concurrent writers never overwrite each other.
 * 4. A write appends pages. A later merge replaces them by the pages that one write would have made.
 *
 * Tested by libs/internal/storage/metrics-store/src/page-store.suite.ts.
 */
import { Fault } from '@ringwatch/kernel';
import { mergeSeries, type HostSeries, type SampleSeries } from '../sample-series.ts';
import type { PageRange, SampleCounts, StoredPages } from '../sample-store.ts';
import type { ChangeOutcome, CommitChanges, PageBackend, WindowChange, WindowRef } from './page-backend.ts';
import { encodePageSchema } from './page-directory.ts';
import { PageReader, type PageStoreOptions, type Pause } from './page-reader.ts';
import { countSamples, splitByWindow, windowOf } from './page-samples.ts';
import { PageWindow, type Draft, type RetainedSeries } from './page-window.ts';
import { readPage, type EncodedPage } from './page.ts';

/** Compare-and-swap attempts. Each retry starts from the content that the other writer stored. */
const TRIES = 8;
/** One commit covers at most this many windows, or slightly more than this many samples. */
const ROUND = { windows: 256, samples: 500_000 };

/** A change of one window, which is computed again if another writer interferes. */
interface Job extends WindowRef {
  /** Returns undefined if the window needs no change. */
  plan(window: PageWindow): Promise<Draft | undefined>;
  /** Receives the outcome of the last plan. */
  settle?(outcome: Exclude<ChangeOutcome, 'outdated'>): void;
}

/** A host's pages of one window of another store. */
interface CopiedWindow {
  readonly hostId: string;
  readonly pages: readonly EncodedPage[];
}

type Counts = { -readonly [K in keyof SampleCounts]: number };

export class PageStore {
  /** For ringwatch's own packages, as is `backend`: it carries no compatibility promise. */
  readonly reader: PageReader;
  readonly backend: PageBackend;

  constructor(private readonly options: PageStoreOptions) {
    this.reader = new PageReader(options);
    this.backend = options.backend;
  }

  /** Returns one part of a host's pages. */
  read(hostId: string, range: PageRange): Promise<StoredPages> {
    return this.reader.part(hostId, range);
  }

  /** @param graceMs how long after its expiry a sample is still written. */
  async write(
    hosts: readonly HostSeries[],
    lifetimeSecondsOf: (hostId: string) => number,
    commit: CommitChanges,
    graceMs = 0,
  ): Promise<SampleCounts> {
    const { backend, clock, pauses } = this.options;
    const counts = { written: 0, duplicates: 0, conflicts: 0, expired: 0 };
    const pause = pauses?.();
    const round: Job[] = [];
    const hostIds = new Set<string>();
    let samples = 0;
    for (const { hostId, series } of hosts) {
      if (samples >= ROUND.samples || round.length >= ROUND.windows || hostIds.has(hostId)) {
        await this.#run(round.splice(0), commit, pause);
        hostIds.clear();
        samples = 0;
      }
      hostIds.add(hostId);
      const lifetimeSeconds = lifetimeSecondsOf(hostId);
      const oldestMs = clock.nowMs() - lifetimeSeconds * 1_000 - graceMs;
      const windows = splitByWindow(series, backend.windowSeconds, oldestMs);
      counts.expired += countSamples(series);
      for (const [window, own] of windows) {
        const size = countSamples(own);
        counts.expired -= size;
        samples += size;
        round.push(appendJob({ hostId, window }, { series: own, lifetimeSeconds }, counts));
      }
    }
    await this.#run(round, commit, pause);
    return counts;
  }

  /** Changes one window. For ringwatch's own packages: it carries no compatibility promise. */
  change(ref: WindowRef, plan: Job['plan'], commit: CommitChanges): Promise<void> {
    return this.#run([{ ...ref, plan }], commit, this.options.pauses?.());
  }

  /** Merges those of `windows` that are fragmented. A window with an unreadable page stays as it is. */
  async merge(windows: readonly WindowRef[], commit: CommitChanges): Promise<void> {
    const plan = async (window: PageWindow): Promise<Draft | undefined> => {
      if (!window.directory.isFragmented) return undefined;
      const parts = await window.samples();
      if (window.unreadable.length > 0) return undefined;
      const pages = await window.encodeMerged(parts);
      return pages.length === 0 ? undefined : window.replace(pages, window.directory.hasLoss);
    };
    const jobs = windows.map(({ hostId, window }) => ({ hostId, window, plan }));
    await this.#run(jobs, commit, this.options.pauses?.());
  }

  /**
   * Counts the unexpired samples of another store's pages that this store lacks or has with another value.
   * @throws {Fault} `data_loss` if one of `pages` is corrupt.
   */
  async countMissing(hostId: string, pages: readonly Parameters<typeof readPage>[0][]): Promise<number> {
    const { backend, clock, pauses } = this.options;
    const [nowMs, pause] = [clock.nowMs(), pauses?.()];
    const counts = { duplicates: 0, conflicts: 0 };
    const byWindow = new Map<number, Map<string, SampleSeries[]>>();
    for (const page of pages) {
      for (const [window, series] of splitByWindow(
        readPage(page, undefined, nowMs),
        backend.windowSeconds,
        0,
      )) {
        const byKey = byWindow.get(window) ?? new Map<string, SampleSeries[]>();
        byWindow.set(window, byKey);
        for (const one of series) byKey.set(one.key, [...(byKey.get(one.key) ?? []), one]);
      }
      await pause?.();
    }
    let missing = 0;
    for (const [window, byKey] of byWindow) {
      const [stored] = await backend.directories([{ hostId, window }]);
      const own = new PageWindow({ hostId, window }, stored, { reader: this.reader, nowMs, pause });
      missing += countSamples(await own.subtract(Array.from(byKey.values(), mergeSeries), counts));
    }
    return missing + counts.conflicts;
  }

  /**
   * Adds the pages of windows of another store, whose samples take precedence. They are stored byte for byte
   * if this store has nothing in their window. Unreadable pages of this store are dropped.
   */
  async import(copies: readonly CopiedWindow[], commit: CommitChanges): Promise<void> {
    const pause = this.options.pauses?.();
    await this.#run(
      copies.flatMap((copy) => this.#importJobs(copy, pause)),
      commit,
      pause,
    );
  }

  /** Returns several jobs if the other store has wider windows. */
  #importJobs({ hostId, pages }: CopiedWindow, pause: Pause | undefined): Job[] {
    const { backend, clock } = this.options;
    const { windowSeconds } = backend;
    const windows = new Set<number>();
    for (const { firstMs, lastMs } of pages)
      for (let at = windowOf(firstMs, windowSeconds); at * 1_000 <= lastMs; at += windowSeconds)
        windows.add(at);
    const plan = async (window: PageWindow): Promise<Draft | undefined> => {
      const { entries, hasLoss } = window.directory;
      if (windows.size === 1 && entries.length === 0 && !hasLoss)
        return window.append(pages, repeatsKeys(pages));
      const parts: RetainedSeries[] = [];
      for (const page of pages) {
        const series = splitByWindow(readPage(page, undefined, clock.nowMs()), windowSeconds, 0);
        parts.push({ lifetimeSeconds: page.lifetimeSeconds, series: series.get(window.ref.window) ?? [] });
        await pause?.();
      }
      const merged = await window.encodeMerged([...parts, ...(await window.samples())]);
      return merged.length === 0 ? undefined : window.replace(merged, false);
    };
    return Array.from(windows, (window) => ({ hostId, window, plan }));
  }

  async #run(jobs: readonly Job[], commit: CommitChanges, pause: Pause | undefined): Promise<void> {
    const { backend, clock } = this.options;
    for (let open = jobs, tries = 0; open.length > 0; tries++) {
      if (tries === TRIES)
        throw new Fault('unavailable', `writing pages conflicted with other writers ${TRIES} times; retry`);
      const directories = await backend.directories(open);
      const context = { reader: this.reader, nowMs: clock.nowMs(), pause };
      const planned: (Draft & { readonly job: Job })[] = [];
      for (const [i, job] of open.entries()) {
        const draft = await job.plan(new PageWindow(job, directories[i], context));
        if (draft === undefined) job.settle?.('written');
        else planned.push({ ...draft, job });
      }
      const outcomes = planned.length === 0 ? [] : await commit(await this.#withSchemas(planned, pause));
      open = planned.flatMap(({ job }, i) => {
        const outcome = outcomes[i] as ChangeOutcome;
        if (outcome === 'outdated') return [job];
        job.settle?.(outcome);
        return [];
      });
    }
  }

  /** Encodes the schemas that the backend lacks. A stable target's schemas are encoded and sent once. */
  async #withSchemas(drafts: readonly Draft[], pause: Pause | undefined): Promise<WindowChange[]> {
    const needed = new Map(
      drafts.flatMap(({ change: { hostId }, pages }) =>
        pages.map(({ schema }) => [schema.hash + hostId, { hostId, hash: schema.hash, schema }] as const),
      ),
    );
    const isStored = await this.options.backend.hasSchemas([...needed.values()]);
    const encoded = new Map<string, Uint8Array>();
    for (const [i, [id, { schema }]] of [...needed].entries()) {
      if (isStored[i] === true) continue;
      encoded.set(id, encodePageSchema(schema));
      await pause?.();
    }
    return drafts.map(({ change }) => {
      const schemas = change.schemas.map((use) => ({ ...use, bytes: encoded.get(use.hash + change.hostId) }));
      return { ...change, schemas };
    });
  }
}

function appendJob(ref: WindowRef, { series, lifetimeSeconds }: RetainedSeries, counts: Counts): Job {
  let own = { written: 0, duplicates: 0, conflicts: 0 };
  return {
    ...ref,
    plan: async (window) => {
      own = { written: 0, duplicates: 0, conflicts: 0 };
      const fresh = await window.subtract(series, own);
      own.written = countSamples(fresh);
      return fresh.length === 0
        ? undefined
        : window.append(await window.encode({ series: fresh, lifetimeSeconds }));
    },
    settle: (outcome) => {
      counts.duplicates += own.duplicates;
      counts.conflicts += own.conflicts;
      counts[outcome === 'written' ? outcome : outcome === 'deleted' ? 'expired' : 'conflicts'] +=
        own.written;
    },
  };
}

/** True if a series has samples in several pages, as it does after several writes. */
function repeatsKeys(pages: readonly EncodedPage[]): boolean {
  const keys = pages.flatMap(({ schema }) => schema.keys);
  return new Set(keys).size < keys.length;
}
