/**
 * The heads of all partitions in the query thread, within one memory limit.
 *
 * Past the limit, it evicts the oldest windows, then the samples of whole partitions, and last their indexes.
 * Queries scan whatever the head lacks, so eviction changes no result.
 */
import { settledUntilMs } from '@ringwatch/history-blocks';
import { WINDOW_MS } from '@ringwatch/series-index';
import type { SourceContext } from '../source-context.ts';
import type { FeedBatch, FeedCommand } from './feed-protocol.ts';
import { FeedReader } from './feed-reader.ts';
import { HeadLoader } from './head-loader.ts';
import type { HostedHead, HostOrigin } from './host-origin.ts';
import { PageCache } from './page-cache.ts';
import { Selections } from './selections.ts';

/** The time that the head keeps if memory allows, and the time that it keeps before it drops a partition. */
const KEPT_MS = { max: 2 * 3_600_000 + WINDOW_MS, min: WINDOW_MS };
/** The time that a head keeps without queries. It covers the built-in rules and the default pages. */
const STANDBY_MS = 2 * WINDOW_MS;
/** The part of the limit that cached selections may use. */
const SELECTIONS_PART = 1 / 8;
/** The part of the limit that cached pages may use, while the heads leave it spare. */
const PAGES_PART = 1 / 8;
/** Below this part of the limit, the index loads older series and evicted partitions are rebuilt. */
const SPARE_PART = 0.7;
/** Above this part, series without recent samples count as unused. Their loads stop well below it. */
const FULL_PART = 0.9;
const MAINTAIN_EVERY_MS = 60_000;
/** The time between an eviction of a partition and the next attempt to rebuild one. */
const RETRY_MS = 600_000;
/** A head is rebuilt when more than half of its series are unused, and at least this many. */
const UNUSED_SERIES_MIN = 256;
/** One round of maintenance stops rebuilding heads once it has to load this many series again. */
const REBUILT_SERIES = 10_000;

export interface HeadUsage {
  readonly bytes: number;
  readonly series: number;
  /** How far back the head keeps samples. */
  readonly seconds: number;
  /** The partitions that lack their samples or their index because of the memory limit. */
  readonly evictedPartitions: number;
}

export interface HeadOptions {
  readonly bytesMax: number;
  /** With history blocks, the head reaches back to their end, so that a query needs no scan between them. */
  readonly hasBlocks?: boolean;
  readonly send: (command: FeedCommand) => void;
  /** Creates the context of one read of the loader. */
  readonly loadContext: () => SourceContext;
}

export class Head {
  readonly selections: Selections;
  readonly loader: HeadLoader;
  readonly pages: PageCache;
  readonly #reader = new FeedReader(
    (head) => this.#activate(head),
    (origin) => this.loader.preload([origin]),
  );
  #bytesMax: number;
  /** The evicted partitions, oldest first. */
  readonly #evicted = new Set<number>();
  /** The heads that the feed is about to detach. */
  readonly #retired = new WeakSet<HostedHead>();
  #floorMs = -Infinity;
  #isShort = false;
  #nowMs = 0;
  #maintainedMs = 0;
  #evictedMs = 0;
  #onApplied: (() => void)[] = [];

  constructor(private readonly options: HeadOptions) {
    this.#bytesMax = options.bytesMax * (1 - SELECTIONS_PART);
    this.selections = new Selections(options.bytesMax * SELECTIONS_PART);
    this.pages = new PageCache(options.bytesMax * PAGES_PART, () => this.#hasSpareMemory);
    this.loader = new HeadLoader({
      context: options.loadContext,
      nowMs: () => this.#nowMs,
      hasSpareMemory: () => this.#hasSpareMemory,
      onGrown: () => this.#enforceLimit(),
    });
  }

  get usage(): HeadUsage {
    const series = this.#heads.reduce((sum, { index }) => sum + index.size, 0);
    const seconds = (this.#nowMs - this.#floorMs) / 1_000;
    return {
      bytes: this.#bytes + this.selections.bytes + this.pages.bytes,
      series,
      seconds,
      evictedPartitions: this.#evicted.size,
    };
  }

  /** The serial number of the newest head. */
  get serial(): number {
    return this.#reader.serial;
  }

  /** True while a new head lacks its hosts or their last minutes. */
  get isLoadingNewest(): boolean {
    return this.loader.isLoadingNewest || this.#heads.some(({ isReady }) => !isReady);
  }

  /** Takes effect with the next batch. The caches of selections and pages keep their sizes. */
  setLimit(bytes: number): void {
    this.#bytesMax = bytes - this.options.bytesMax * SELECTIONS_PART;
  }

  /** Keeps only the last minutes, from the next batch until {@link lengthen}. No query may be running. */
  shorten(): void {
    this.#isShort = true;
  }

  /** Call it before each query. The older samples are loaded once a query has had to scan them. */
  lengthen(): void {
    if (!this.#isShort) return;
    this.#isShort = false;
    this.#floorMs = Math.min(this.#floorMs, this.#wantedFloorMs);
    for (const head of this.#heads) head.lowerFloor(this.#floorMs);
  }

  /** Undefined while queries must scan the partition. */
  of(partition: number): HostedHead | undefined {
    const head = this.#reader.heads.get(partition);
    return head?.isReady === true ? head : undefined;
  }

  /** Resolves when the attached heads have loaded their stored samples, or have failed to. */
  async loaded(): Promise<void> {
    while (this.#heads.some(({ isReady }) => !isReady))
      await new Promise<void>((resolve) => void this.#onApplied.push(resolve));
    await this.loader.idle();
  }

  apply(batch: FeedBatch): void {
    this.#nowMs = batch.nowMs;
    if (this.#floorMs > this.#nowMs) this.#restartAfterClockStep();
    this.#raiseFloor(this.#wantedFloorMs);
    this.#reader.apply(batch, this.#floorMs);
    if (Math.abs(this.#nowMs - this.#maintainedMs) >= MAINTAIN_EVERY_MS) this.#maintain();
    this.#enforceLimit();
    for (const resume of this.#onApplied.splice(0)) resume();
    if (batch.sentBytes !== undefined) this.options.send({ type: 'acknowledge', sentBytes: batch.sentBytes });
  }

  get #heads(): HostedHead[] {
    return [...this.#reader.heads.values()].filter((head) => !this.#retired.has(head));
  }

  get #wantedFloorMs(): number {
    const keptMs = this.#isShort ? STANDBY_MS : KEPT_MS.max;
    const keptFromMs = Math.floor((this.#nowMs - keptMs) / WINDOW_MS) * WINDOW_MS;
    if (this.#isShort || this.options.hasBlocks !== true) return keptFromMs;
    return Math.min(keptFromMs, settledUntilMs(this.#nowMs - WINDOW_MS));
  }

  get #bytes(): number {
    return this.#heads.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  get #hasSpareMemory(): boolean {
    return this.#bytes < SPARE_PART * this.#bytesMax;
  }

  #activate(head: HostedHead): void {
    if (this.#retired.has(head)) return;
    head.isReady = true;
    this.loader.preloadNewestFirst(head.origins);
  }

  #raiseFloor(floorMs: number): void {
    if (floorMs <= this.#floorMs) return;
    this.#floorMs = floorMs;
    for (const head of this.#heads) head.evictBefore(floorMs);
  }

  #restartAfterClockStep(): void {
    this.#floorMs = -Infinity;
    this.#evictedMs = 0;
    for (const { partition } of this.#heads) this.#rebuild(partition);
  }

  #enforceLimit(): void {
    while (this.#bytes > this.#bytesMax) {
      if (this.#floorMs + WINDOW_MS <= this.#nowMs - KEPT_MS.min) this.#raiseFloor(this.#floorMs + WINDOW_MS);
      else this.#evictPartition();
    }
  }

  #evictPartition(): void {
    const largestFirst = this.#heads.sort((a, b) => b.bytes - a.bytes);
    const withSamples = largestFirst.find(({ floorMs }) => floorMs !== Infinity);
    const head = (withSamples ?? largestFirst[0]) as HostedHead;
    if (withSamples === undefined) this.#pause(head.partition);
    else head.dropSamples();
    this.#evicted.add(head.partition);
    this.#evictedMs = this.#nowMs;
  }

  /** Rebuilds one partition, or several small ones, so that few queries have to scan at any time. */
  #maintain(): void {
    this.#maintainedMs = this.#nowMs;
    this.pages.prune(this.#nowMs);
    const hasSpareMemory = this.#hasSpareMemory;
    const isFull = this.#bytes > FULL_PART * this.#bytesMax;
    const usedSinceMs = ({ retention }: HostOrigin): number =>
      isFull ? this.#floorMs : this.#nowMs - retention.retentionMs;
    let budget = REBUILT_SERIES;
    for (const head of this.#heads) {
      const unused = head.countUnused(usedSinceMs);
      // An origin costs as much as a series, and may have none in the index.
      if (Math.max(unused, head.removedOrigins) <= Math.max(UNUSED_SERIES_MIN, head.index.size / 2)) continue;
      this.#rebuild(head.partition);
      budget -= 1 + head.index.size - unused;
      if (budget <= 0) return;
    }
    const mayRetry = budget === REBUILT_SERIES && hasSpareMemory && this.#nowMs - this.#evictedMs >= RETRY_MS;
    const [evicted] = this.#evicted;
    if (mayRetry && evicted !== undefined) this.#rebuild(evicted);
  }

  #pause(partition: number): void {
    const head = this.#reader.heads.get(partition);
    this.options.send({ type: 'pause', partition });
    if (head === undefined) return;
    head.isReady = false;
    this.#retired.add(head);
  }

  #rebuild(partition: number): void {
    this.#pause(partition);
    this.#evicted.delete(partition);
    this.options.send({ type: 'resume', partition });
  }
}
