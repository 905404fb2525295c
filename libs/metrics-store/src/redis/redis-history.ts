/**
 * Packed history in Redis: `monitor:chunks:{host}:{window}` holds what a host reported in ten minutes. The
 * keys are the users' contract (libs/redis-keyspace), the values are drawn in
 * docs/internals/formats/chunk.md.
 *
 * 1. A report is invisible as soon as it has expired, although its window lives until the last one has.
 * 2. The metadata of a host say in which windows it has a history: nothing is searched for.
 *
 * Tested by libs/metrics-store/src/metrics-store.contract.spec.ts.
 */
import { Fault, SharedReads } from '@ringwatch/kernel';
import { justAfter, splitChunks, type MetricSelection, type Report } from '@ringwatch/metrics';
import type { ChunkRange, StoredChunks } from '@ringwatch/metrics/internal';
import { redisFault, scriptCommand } from '@ringwatch/redis-client';
import {
  CHUNK_WINDOW_SECONDS,
  chunkWindowStart,
  DEFAULT_RETENTION,
  FORGET_CHUNKS,
  forgetChunksCall,
  HOST_FIELDS,
  REPORTS_PER_CALL_MAX,
  type LogPosition,
} from '@ringwatch/redis-keyspace';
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
import { RedisSummaries } from './redis-summaries.ts';
import { RedisWindows } from './redis-windows.ts';
import { ReportCodec } from './report-codec.ts';
import { Summaries } from '../summaries/summaries.ts';
import type { SummaryValues } from '../summaries/summary-values.ts';

export interface RedisHistoryOptions extends RedisLinkOptions {
  /** Width of the windows, seconds: the same for all that write. Default 600. */
  readonly windowSeconds?: number;
}

/** Reports in one round of commands, about: some milliseconds of work. */
const ROUND_REPORTS = 2_000;
/** Behind a log's name: how far packed history has it. */
const PACKED = '/packed';
/** Merging takes so much of the time that writing does. */
const MERGE_PART = 0.5;
/** Windows that are read at a time; at first fewer, for a few reports may be wanted only. */
const FIRST_WINDOWS = 8;
const WINDOWS_MAX = 144;
/** Windows in one page of undecoded chunks. */
const PAGE_WINDOWS = 48;

type FetchedWindows = Awaited<ReturnType<HistoryLink['client']['read']>>;

/** Reports with start <= timestamp < end (Unix seconds), and which of their metrics. */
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
  readonly #ranges = new SharedReads<StoredRange>();

  /** Summaries and rollups as they are stored. */
  readonly summaryValues: SummaryValues;

  /** @param windowSeconds see {@link RedisHistoryOptions}. */
  constructor(
    link: HistoryLink,
    readonly windowSeconds = CHUNK_WINDOW_SECONDS,
  ) {
    this.#link = link;
    this.#hosts = new RedisHosts(link, new ReportCodec(() => 'columns', link.schemas));
    this.#windows = new RedisWindows(link, windowSeconds);
    this.summaryValues = new RedisSummaries(link);
  }

  /** Connects by itself. @throws {Fault} `invalid_argument` for the URL. */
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

  /** Of what it has packed of a partition; see {@link SummariesOptions}. */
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
  async chunks(hostId: string, { start, end, wants }: ChunkRange): Promise<StoredChunks> {
    const stored = await this.#windowsOf(hostId, start, end);
    const windows = wants ? stored.filter((window) => wants(window, window + this.windowSeconds)) : stored;
    if (windows.length === 0) return { chunks: [], schemas: [], nextStart: undefined };
    const { replies, stalenessMs } = await this.#fetch(hostId, windows.slice(0, PAGE_WINDOWS));
    const chunks = replies.flatMap(([error, value]) => {
      if (error !== null) throw redisFault(error);
      return value === null ? [] : splitChunks(value as Buffer);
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
      const unlink = async (some: readonly number[], isLast: boolean): Promise<unknown> => {
        this.#link.state.check(to);
        const call = forgetChunksCall(this.#link.keys, DEFAULT_RETENTION, hostId, some, isLast, deleted);
        return this.#link.client.call(scriptCommand(FORGET_CHUNKS, call));
      };
      // From here on nothing of before begins another window. Below 0 something newer is there.
      let reply = await unlink([], false);
      const windows = await this.#windowsOf(hostId, 0, Infinity);
      for (let isLast = false; !isLast && reply !== -1;) {
        const some = windows.splice(0, REPORTS_PER_CALL_MAX);
        isLast = windows.length === 0;
        reply = await unlink(some, isLast);
      }
      if (reply === 1) await this.#hosts.unlist([hostId]);
    }
  }

  /** See `RedisLink.identity`. */
  identity(isFresh?: boolean): Promise<StoreIdentity> {
    return this.#link.identity(isFresh);
  }

  /** See `RedisState.readWatermark`; beside that of the raw reports. */
  readWatermark(partition: number, logId: string): Promise<number | undefined> {
    return this.#link.state.readWatermark(partition, logId + PACKED);
  }

  /** See `RedisState.keepWatermark`. */
  keepWatermark(partition: number, logId: string, index: number): boolean {
    return this.#link.state.keepWatermark(partition, logId + PACKED, index);
  }

  /** What an operator should change about the servers, in words. */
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
      // While this is unpacked Redis may send on, if that will be needed.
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
    // More was found than expected.
    ahead?.catch(() => undefined);
    const all = together(pages);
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

  /** What some windows have of what is wanted. */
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
    return { reports: together(found), unreadable };
  }

  /** Starts of the windows in which a host may have reports of start <= timestamp < end, ascending. */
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

/** Much faster than to push them one by one. */
function together(lists: readonly (readonly Report[])[]): readonly Report[] {
  return ([] as readonly Report[]).concat(...lists);
}

/** Batches in rounds that each have a few thousand reports; of a host one in each. */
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
