/**
 * Samples in Redis: a `PageStore` on the keys `monitor:pages:{host}:{window}` and
 * `monitor:page-schema:{host}:{hash}`, and a `RollupStore` on the keys `monitor:rollup-…`.
 *
 * 1. Pages share the host's fence and range of windows with its chunks, so one deletion covers both.
 * 2. Writes merge the windows that have ended. The queue of those windows is in memory, so the first write of
 *    a window also queues the window before it, which a previous leader may have left fragmented.
 *
 * Tested by redis-pages.contract.spec.ts.
 */
import { Fault, wallMsOf } from '@ringwatch/kernel';
import { redisFault, scriptCommand } from '@ringwatch/redis-client';
import {
  DEFAULT_RETENTION,
  lifetimeMsOf,
  readWritePages,
  WRITE_PAGES,
  writePagesCall,
} from '@ringwatch/redis-keyspace';
import {
  DAY_MS,
  dayStartMs,
  PageStore,
  ROLLUP_RETENTION_MS,
  RollupStore,
  type ChangeOutcome,
  type CommitChanges,
  type HostSeries,
  type PageBackend,
  type SampleCounts,
  type WindowChange,
  type WindowRef,
} from '@ringwatch/samples';
import type { WriteOptions } from '../metrics-store.ts';
import { lifetimeOf } from '../packed-reports.ts';
import { backgroundPauses, urgentPauses } from '../page-pauses.ts';
import { ignoreWrongType } from './redis-hosts.ts';
import type { HistoryLink } from './redis-link.ts';
import { RedisPageBackend, type PageKeys } from './redis-page-backend.ts';
import { SettledWindows } from './settled-windows.ts';

/** A window is merged this long after it ends, by which time most late samples have arrived. */
const SETTLED_SECONDS = 60;
/** A window is not merged within this time of a write, so that a backfill does not merge it repeatedly. */
const QUIET_MS = 10_000;
/** The maximum number of windows queued for merging. Further windows stay fragmented. */
const UNMERGED_MAX = 200_000;
/** Windows per merge round. A write merges one round more than twice the windows that it wrote. */
const MERGED_TOGETHER = 16;

export class RedisPages {
  readonly store: PageStore;
  readonly rollups: RollupStore;
  readonly settled: SettledWindows;
  readonly #samples: RedisPageBackend;
  readonly #days: RedisPageBackend;
  /** The windows to merge, by Redis key. */
  readonly #unmerged = new Map<string, WindowRef & { readonly dueMs: number }>();

  constructor(
    private readonly link: HistoryLink,
    private readonly windowSeconds: number,
    windows: PageBackend['windows'],
  ) {
    const { keys, clock } = link;
    const sampleKeys: PageKeys = {
      window: ({ hostId, window }) => keys.pages(hostId, window),
      schema: ({ hostId, hash }) => keys.pageSchema(hostId, hash),
    };
    const rollupKeys: PageKeys = {
      window: ({ hostId, window }) => keys.rollupPages(hostId, window),
      schema: ({ hostId, hash }) => keys.rollupSchema(hostId, hash),
    };
    this.#samples = new RedisPageBackend(link, sampleKeys, windowSeconds, windows);
    this.#days = new RedisPageBackend(link, rollupKeys, DAY_MS / 1_000, (...range) => this.#daysOf(...range));
    this.settled = new SettledWindows(link, { pages: this.#samples, rollups: this.#days });
    const pauses = urgentPauses(clock);
    this.store = new PageStore({ backend: this.#samples, clock, pauses });
    this.rollups = new RollupStore({
      backend: this.#days,
      clock,
      pauses,
      backgroundPauses: backgroundPauses(clock),
      samples: this.store,
      mergeSamples: (refs, { retentionMs }) =>
        this.store.merge(refs, (changes) => this.#commit(changes, { retentionMs })),
      commit: async (changes, { isWanted, logged }) => {
        await this.#list(changes);
        if (isWanted?.() === false) return changes.map(() => 'deleted');
        return this.#commit(changes, { retentionMs: ROLLUP_RETENTION_MS, logged }, true);
      },
    });
  }

  async write(hosts: readonly HostSeries[], options: WriteOptions): Promise<SampleCounts> {
    const nowMs = this.link.clock.nowMs();
    let windows = 0;
    this.link.state.check(options.to);
    const counts = await this.store.write(
      hosts,
      (hostId) => lifetimeOf(hostId, options, nowMs),
      async (changes) => {
        // The host is listed first: a retry of this write finds duplicates, and commits nothing.
        await this.#list(changes);
        windows += changes.length;
        const outcomes = await this.#commit(changes, options);
        for (const [i, change] of changes.entries()) if (outcomes[i] === 'written') this.#queue(change);
        return outcomes;
      },
    );
    await this.#merge(options, 2 * windows + MERGED_TOGETHER);
    return counts;
  }

  /** Returns the store of samples or of rollups, and the commit with which a series deletion rewrites it. */
  openRewrite(options: WriteOptions, isRollups: boolean): { store: PageStore; commit: CommitChanges } {
    const own = isRollups ? { ...options, retentionMs: ROLLUP_RETENTION_MS } : options;
    const store = isRollups ? new PageStore({ backend: this.#days, clock: this.link.clock }) : this.store;
    return { store, commit: (changes) => this.#commit(changes, own, isRollups) };
  }

  /** Returns hosts that have had pages, newest first. Their pages may have expired or been deleted. */
  async hostIds(offset: number, limit: number): Promise<string[]> {
    const key = this.link.keys.pageHosts();
    const args = [key, offset, offset + limit - 1];
    return (await this.link.client.call({ key, name: 'zrevrange', args }).catch(ignoreWrongType)) as string[];
  }

  async unlist(hostId: string): Promise<void> {
    const key = this.link.keys.pageHosts();
    await this.link.client.call({ key, name: 'zrem', args: [key, hostId] }).catch(ignoreWrongType);
  }

  /** Returns the keys of those of `windows` that have pages, after the keys of their schemas. */
  keysOf(hostId: string, windows: readonly number[]): Promise<string[]> {
    return this.#samples.keysOf(hostId, windows);
  }

  /** Returns all keys of a host's rollups. Each key precedes the key through which it is found. */
  async rollupKeysOf(hostId: string): Promise<string[]> {
    const days = await this.#daysOf(hostId, 0, Infinity);
    if (days.length === 0) return [];
    return [...(await this.#days.keysOf(hostId, days)), this.link.keys.rollupDays(hostId)];
  }

  async #daysOf(hostId: string, start: number, end: number): Promise<number[]> {
    const key = this.link.keys.rollupDays(hostId);
    const args = [key, dayStartMs(start * 1_000) / 1_000, Number.isFinite(end) ? `(${end}` : '+inf'];
    const days = await this.link.client.call({ key, name: 'zrangebyscore', args }).catch(ignoreWrongType);
    return (days as string[]).map(Number);
  }

  async #commit(
    changes: readonly WindowChange[],
    options: WriteOptions,
    isRollups = false,
  ): Promise<ChangeOutcome[]> {
    const { client, keys, clock, state } = this.link;
    const { windowSeconds } = this;
    state.check(options.to);
    const nowMs = clock.nowMs();
    const commands = changes.map((change) => {
      const lifetimeSeconds = lifetimeOf(change.hostId, options, nowMs);
      const write = { ...change, isRollups, windowSeconds, lifetimeSeconds, leftMs: change.expiryMs - nowMs };
      const call = writePagesCall(keys, { ...write, keptPages: change.kept.count, logged: options.logged });
      return scriptCommand(WRITE_PAGES, call);
    });
    return (await client.send(commands)).map(([error, reply], i) => {
      if (error !== null) throw redisFault(error);
      const outcome = readWritePages(reply);
      if (outcome !== 'other windows') return outcome;
      const { hostId } = changes[i] as WindowChange;
      const detail = `the packed history of ${hostId} has a window width other than ${windowSeconds} s`;
      throw new Fault('unavailable', detail, { reason: 'history_window' });
    });
  }

  async #list(changes: readonly WindowChange[]): Promise<void> {
    const { client, keys, clock } = this.link;
    const created = changes.filter(({ expected }) => expected === undefined);
    if (created.length === 0) return;
    const key = keys.pageHosts();
    const lifetimeMs = lifetimeMsOf('page-hosts', DEFAULT_RETENTION) as number;
    const scores = created.flatMap(({ hostId, expiryMs }) => [Math.ceil(expiryMs / 1_000), hostId]);
    const replies = await client.send([
      { key, name: 'zadd', args: [key, 'GT', ...scores] },
      { key, name: 'zremrangebyscore', args: [key, '-inf', clock.nowMs() / 1_000 - this.windowSeconds] },
      { key, name: 'pexpire', args: [key, lifetimeMs] },
    ]);
    for (const [error] of replies) if (error !== null) this.link.passOver(error);
  }

  #queue({ hostId, window: written, isFragmented }: WindowChange): void {
    const window = isFragmented ? written : written - this.windowSeconds;
    if (window < 0 || this.#unmerged.size >= UNMERGED_MAX) return;
    const settledMs = (window + this.windowSeconds + SETTLED_SECONDS) * 1_000;
    const dueMs = Math.max(settledMs, wallMsOf(this.link.clock) + QUIET_MS);
    const key = this.link.keys.pages(hostId, window);
    if (isFragmented || !this.#unmerged.has(key)) this.#unmerged.set(key, { hostId, window, dueMs });
  }

  async #merge(options: WriteOptions, limit: number): Promise<void> {
    const nowMs = wallMsOf(this.link.clock);
    const due: WindowRef[] = [];
    for (const [key, window] of this.#unmerged) {
      if (window.dueMs > nowMs) continue;
      this.#unmerged.delete(key);
      if (due.push(window) === limit) break;
    }
    // No log position is sent, because the windows may belong to another partition. A window that was deleted
    // in the meantime fails the compare-and-swap.
    const commit = (changes: readonly WindowChange[]) =>
      this.#commit(changes, { ...options, logged: undefined });
    while (due.length > 0) await this.store.merge(due.splice(0, MERGED_TOGETHER), commit);
  }
}
