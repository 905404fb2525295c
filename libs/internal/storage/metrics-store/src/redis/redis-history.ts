/**
 * Packed history in Redis. `monitor:chunks:{host}:{window}` holds ten minutes of a host's reports. The keys
 * are a public contract (libs/redis-keyspace), and docs/internals/formats/chunk.md specifies the values.
 *
 * 1. A report is invisible as soon as it expires, although its window lives until its last report expires.
 * 2. A host's metadata records the range of its windows, so reads never scan for keys.
 *
 * Tested by libs/internal/storage/metrics-store/src/metrics-store.contract.spec.ts.
 */
import { Fault, SingleFlight } from '@ringwatch/kernel';
import {
  justAfter,
  splitChunks,
  type ChunkRange,
  type MetricSelection,
  type Report,
  type StoredChunks,
} from '@ringwatch/metrics';
import { redisFault, scriptCommand } from '@ringwatch/redis-client';
import {
  CHUNK_WINDOW_SECONDS,
  chunkWindowStart,
  DEFAULT_RETENTION,
  DELETE_CHUNKS,
  deleteChunksCall,
  HOST_FIELDS,
  REPORTS_PER_CALL_MAX,
  type LogPosition,
} from '@ringwatch/redis-keyspace';
import type { HostSeries, PageRange, RollupStore, SampleCounts, StoredPages } from '@ringwatch/samples';
import { RedisRewriter } from '../deletion/redis-rewriter.ts';
import { deletePackedSeries, type PackedTier } from '../deletion/redis-step.ts';
import type { SeriesStep } from '../deletion/series-step.ts';
import { expiryClock } from '../expiry-clock.ts';
import type {
  MetricsStore,
  StoredHost,
  StoredRange,
  StoreIdentity,
  WriteOptions,
  WriteOutcome,
} from '../metrics-store.ts';
import { batchesOf, type Batch } from '../packed-reports.ts';
import { RedisHosts } from './redis-hosts.ts';
import { RedisLink, type HistoryLink, type RedisLinkOptions } from './redis-link.ts';
import { RedisPages } from './redis-pages.ts';
import { RedisSummaries } from './redis-summaries.ts';
import { RedisWindows } from './redis-windows.ts';
import { ReportCodec } from './report-codec.ts';
import type { SettledWindows } from './settled-windows.ts';
import { Summaries } from '../summaries/summaries.ts';
import type { SummaryValues } from '../summaries/summary-values.ts';
import { PackedLifetimes } from '../retention/redis-lifetimes.ts';
import type { StoredLifetimes } from '../retention/stored-lifetimes.ts';

export interface RedisHistoryOptions extends RedisLinkOptions {
  /** The window width in seconds. All writers must use the same value. Default 600. */
  readonly windowSeconds?: number;
}

/** The approximate number of reports per round of commands: a few milliseconds of work. */
const ROUND_REPORTS = 2_000;
/** Appended to a log ID to name the watermark of packed history. */
const PACKED = '/packed';
/** The time budget for merging, as a fraction of the time spent writing. */
const MERGE_PART = 0.5;
/** Windows per read. The count starts low and doubles, because the caller may need only a few reports. */
const FIRST_WINDOWS = 8;
const WINDOWS_MAX = 144;
/** Windows in one page of undecoded chunks. */
const PAGE_WINDOWS = 48;

type FetchedWindows = Awaited<ReturnType<HistoryLink['client']['read']>>;

const NOT_FETCHED: FetchedWindows = { replies: [], stalenessMs: 0 };
const NO_CHUNKS = new Uint8Array(0);

/** The reports with start <= timestamp < end (Unix seconds), and the metrics to read from them. */
interface Wanted {
  readonly start: number;
  readonly end: number;
  readonly select?: MetricSelection | undefined;
}

export class RedisHistory implements MetricsStore {
  readonly kind = 'redis';
  readonly #link: HistoryLink;
  readonly #hosts: RedisHosts;
  readonly #windows: RedisWindows;
  readonly #pages: RedisPages;
  readonly #codec: ReportCodec;
  readonly #tier: PackedTier;
  /** Replaced after a series deletion, so that no later caller joins an earlier read. */
  #ranges = new SingleFlight<StoredRange>();

  /** Access to the encoded summaries and rollups. */
  readonly summaryValues: SummaryValues;
  readonly lifetimes: StoredLifetimes;

  /** @param windowSeconds see {@link RedisHistoryOptions}. */
  constructor(
    link: HistoryLink,
    readonly windowSeconds = CHUNK_WINDOW_SECONDS,
  ) {
    this.#link = link;
    this.#codec = new ReportCodec(() => 'columns', link.schemas);
    this.#hosts = new RedisHosts(link, this.#codec);
    this.#windows = new RedisWindows(link, windowSeconds);
    this.#pages = new RedisPages(link, windowSeconds, (...range) => this.#windowsOf(...range));
    this.summaryValues = new RedisSummaries(link);
    this.#tier = {
      windows: this.#windows,
      pages: this.#pages,
      summaries: this.summaryValues,
      windowsOf: (hostId: string, start: number, end: number) => this.#windowsOf(hostId, start, end),
    };
    this.lifetimes = new PackedLifetimes(link, this.#tier, windowSeconds);
  }

  /** Connects automatically. @throws {Fault} `invalid_argument` for an invalid URL. */
  static open({ windowSeconds, ...options }: RedisHistoryOptions): RedisHistory {
    return new RedisHistory(new RedisLink({ clock: expiryClock(), ...options }), windowSeconds);
  }

  async write(reports: readonly Report[], options: WriteOptions): Promise<readonly WriteOutcome[]> {
    const { clock } = this.#link;
    const startedMs = clock.monotonicMs();
    const call = { reports, options, outcomes: new Array<WriteOutcome>(reports.length) };
    for (const batches of roundsOf(batchesOf(reports, this.windowSeconds))) {
      const begunMs = clock.monotonicMs();
      const newest = await this.#windows.write(call, batches);
      await this.#hosts.add(newest, begunMs);
    }
    const writtenMs = clock.monotonicMs();
    await this.#windows.merge(options, writtenMs + (writtenMs - startedMs) * MERGE_PART);
    return call.outcomes;
  }

  /** Writes samples idempotently: the first value of a series and timestamp wins. */
  writeSamples(hosts: readonly HostSeries[], options: WriteOptions): Promise<SampleCounts> {
    return this.#pages.write(hosts, options);
  }

  /** Reads one part of a host's pages without decoding them. */
  pages(hostId: string, range: PageRange): Promise<StoredPages> {
    return this.#pages.store.read(hostId, range);
  }

  /** For ringwatch's own packages: it carries no compatibility promise. */
  get sampleRollups(): RollupStore {
    return this.#pages.rollups;
  }

  /** For ringwatch's own packages: it carries no compatibility promise. */
  get settled(): SettledWindows {
    return this.#pages.settled;
  }

  /** Returns some of the hosts that may have pages. */
  pageHostIds(offset: number, limit: number): Promise<string[]> {
    return this.#pages.hostIds(offset, limit);
  }

  /** Returns the summaries of a partition's packed history. See {@link SummariesOptions}. */
  summariesOf(partition: number, log: string): Summaries {
    const common = { values: this.summaryValues, store: this, clock: this.#link.clock };
    return new Summaries({ ...common, windowSeconds: this.windowSeconds, partition, log });
  }

  async point(hostId: string, timestamp: number): Promise<Report | undefined> {
    const wanted = { start: timestamp, end: justAfter(timestamp) };
    const { reports, unreadable } = await this.#range(hostId, wanted, 1);
    if (reports[0]?.timestamp === timestamp) return reports[0];
    if (unreadable[0] !== undefined) throw new Fault('data_loss', unreadable[0]);
    return undefined;
  }

  range(
    hostId: string,
    start: number,
    end: number,
    limit: number,
    select?: MetricSelection,
  ): Promise<StoredRange> {
    const key = JSON.stringify([hostId, start, end, limit, select?.id]);
    return this.#ranges.run(key, () => this.#range(hostId, { start, end, select }, limit));
  }

  /** Reads one page of a host's packed history without decoding it. */
  async chunks(hostId: string, { start, end, wants, cache }: ChunkRange): Promise<StoredChunks> {
    const stored = await this.#windowsOf(hostId, start, end);
    const windows = wants ? stored.filter((window) => wants(window, window + this.windowSeconds)) : stored;
    if (windows.length === 0) return { chunks: [], schemas: [], nextStart: undefined };
    const page = windows.slice(0, PAGE_WINDOWS);
    const slots = page.map((window) => cache?.(window, window + this.windowSeconds));
    const missed = page.filter((_, i) => slots[i]?.value === undefined);
    const { replies, stalenessMs } = missed.length === 0 ? NOT_FETCHED : await this.#fetch(hostId, missed);
    let next = 0;
    const chunks = slots.flatMap((slot) => {
      if (slot?.value !== undefined) return splitChunks(slot.value);
      const [error, stored] = replies[next++] as FetchedWindows['replies'][number];
      if (error !== null) throw redisFault(error);
      const value = (stored as Buffer | null) ?? NO_CHUNKS;
      slot?.fill(value);
      return splitChunks(value);
    });
    return {
      chunks,
      schemas: await this.#windows.schemasOf(chunks),
      nextStart: windows[PAGE_WINDOWS],
      stalenessMs,
    };
  }

  host(hostId: string): Promise<StoredHost | undefined> {
    return this.#hosts.get(hostId);
  }

  hostIds(offset: number, limit: number): Promise<string[]> {
    return this.#hosts.ids(offset, limit);
  }

  async forget(hostIds: readonly string[], deleted?: LogPosition, to?: StoreIdentity): Promise<void> {
    for (const hostId of hostIds) {
      const unlink = async (some: readonly number[], isLast: boolean, more: readonly string[] = []) => {
        this.#link.state.check(to);
        const call = deleteChunksCall(this.#link.keys, DEFAULT_RETENTION, hostId, some, isLast, deleted);
        return this.#link.client.call(
          scriptCommand(DELETE_CHUNKS, { ...call, keys: [...call.keys, ...more] }),
        );
      };
      // After this call, no earlier write can create a window. A reply of -1 means that newer data exists.
      let reply = await unlink([], false);
      const windows = await this.#windowsOf(hostId, 0, Infinity);
      for (let isLast = false; !isLast && reply !== -1;) {
        const some = windows.splice(0, REPORTS_PER_CALL_MAX);
        isLast = windows.length === 0;
        // Schemas go before their windows, through which an interrupted deletion finds them again.
        const rollupKeys = isLast ? await this.#pages.rollupKeysOf(hostId) : [];
        const pageKeys = [...(await this.#pages.keysOf(hostId, some)), ...rollupKeys];
        while (pageKeys.length > 0) await unlink([], false, pageKeys.splice(0, REPORTS_PER_CALL_MAX));
        reply = await unlink(some, isLast);
      }
      if (reply !== -1) await this.#pages.unlist(hostId);
      if (reply === 1) await this.#hosts.unlist([hostId]);
    }
  }

  /** For ringwatch's own packages: it carries no compatibility promise. */
  async deleteSeries(step: SeriesStep): Promise<void> {
    await deletePackedSeries(
      new RedisRewriter(this.#link, 'packed', this.#codec, step.options),
      this.#tier,
      step,
    );
    this.#ranges = new SingleFlight();
  }

  /** See `RedisLink.identity`. */
  identity(isFresh?: boolean): Promise<StoreIdentity> {
    return this.#link.identity(isFresh);
  }

  /** See `RedisState.readWatermark`. This watermark is separate from that of the raw reports. */
  readWatermark(partition: number, logId: string): Promise<number | undefined> {
    return this.#link.state.readWatermark(partition, logId + PACKED);
  }

  /** See `RedisState.keepWatermark`. */
  keepWatermark(partition: number, logId: string, index: number): boolean {
    return this.#link.state.keepWatermark(partition, logId + PACKED, index);
  }

  /** A warning for the operator about the servers' configuration. */
  get caveat(): string | undefined {
    return this.#link.caveat;
  }

  close(): Promise<void> {
    return this.#link.client.close();
  }

  async #range(hostId: string, wanted: Wanted, limit: number): Promise<StoredRange> {
    const windows = await this.#windowsOf(hostId, wanted.start, wanted.end);
    const pages: (readonly Report[])[] = [];
    const unreadable: string[] = [];
    let [found, seen, stalenessMs, size] = [0, 0, 0, FIRST_WINDOWS];
    const next = (): Promise<FetchedWindows> => {
      const some = windows.splice(0, Math.min(size, WINDOWS_MAX));
      size *= 2;
      return this.#fetch(hostId, some);
    };
    let ahead: Promise<FetchedWindows> | undefined;
    while ((ahead !== undefined || windows.length > 0) && found < limit) {
      const fetched = await (ahead ?? next());
      ahead = undefined;
      // Prefetch the next windows while unpacking these, if they will probably be needed.
      const expected = (found * (seen + fetched.replies.length)) / Math.max(1, seen);
      if (windows.length > 0 && seen > 0 && expected < limit) ahead = next();
      const read = await this.#unpack(hostId, fetched, wanted).catch((error: unknown) => {
        ahead?.catch(() => undefined);
        throw error;
      });
      pages.push(read.reports);
      found += read.reports.length;
      seen += fetched.replies.length;
      unreadable.push(...read.unreadable);
      stalenessMs = Math.max(stalenessMs, fetched.stalenessMs);
    }
    // The limit was reached earlier than expected, so the prefetch is unused.
    ahead?.catch(() => undefined);
    const all = concatReports(pages);
    const reports = found > limit ? all.slice(0, limit) : all;
    return { reports, unreadable, ...(stalenessMs > 0 && { stalenessMs }) };
  }

  #fetch(hostId: string, windows: readonly number[]): Promise<FetchedWindows> {
    const { client, keys } = this.#link;
    const commands = windows.map((window) => {
      const key = keys.chunk(hostId, window);
      return { key, name: 'get', args: [key], isBinary: true };
    });
    return client.read(commands);
  }

  /** Unpacks the wanted reports from fetched windows. */
  async #unpack(
    hostId: string,
    { replies }: FetchedWindows,
    { start, end, select }: Wanted,
  ): Promise<Pick<StoredRange, 'reports' | 'unreadable'>> {
    const found: (readonly Report[])[] = [];
    const unreadable: string[] = [];
    for (const reply of replies) {
      const [error, stored] = reply;
      if (error !== null) throw redisFault(error);
      if (stored === null) continue;
      const { content } = await this.#windows.read(hostId, stored as Buffer);
      found.push(content.reports(start, end, this.#link.clock.nowMs(), select));
      unreadable.push(...content.unreadable);
    }
    return { reports: concatReports(found), unreadable };
  }

  /** Returns the starts of the host's windows that may overlap [start, end), ascending. */
  async #windowsOf(hostId: string, start: number, end: number): Promise<number[]> {
    const key = this.#link.keys.host(hostId);
    const { packedFirst, packedLast, packedWindow } = HOST_FIELDS;
    const args = [key, packedFirst, packedLast, packedWindow];
    const found = (await this.#link.client.call({ key, name: 'hmget', args })) as (string | null)[];
    const [first, last, width] = found.map(Number) as [number, number, number];
    const windows: number[] = [];
    if (width === 0) return windows;
    const from = Math.max(chunkWindowStart(Math.max(start, 0), width), first);
    for (let window = from; window <= last && window < end; window += width) windows.push(window);
    return windows;
  }
}

/** `concat` is much faster than pushing the reports one by one. */
function concatReports(lists: readonly (readonly Report[])[]): readonly Report[] {
  return ([] as readonly Report[]).concat(...lists);
}

/** Splits batches into rounds of a few thousand reports, with at most one batch per host in each. */
function roundsOf(batches: readonly Batch[]): Batch[][] {
  const rounds: Batch[][] = [];
  let hosts = new Set<string>();
  let reports = 0;
  for (const batch of batches) {
    if (rounds.length === 0 || reports >= ROUND_REPORTS || hosts.has(batch.hostId)) {
      rounds.push([]);
      hosts = new Set();
      reports = 0;
    }
    rounds.at(-1)?.push(batch);
    hosts.add(batch.hostId);
    reports += batch.places.length;
  }
  return rounds;
}
