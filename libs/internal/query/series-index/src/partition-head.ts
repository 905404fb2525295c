/**
 * The index and the recent samples of one partition, and the record of how complete they are.
 *
 * 1. The index has every series of an origin that has a sample at or after its `indexedFromMs`.
 * 2. The head has every sample of an origin at or after both its `completeFromMs` and the floor.
 * 3. Nothing is removed from the index. Its owner replaces a head that has too many unused series.
 * 4. An open snapshot hides the samples that are appended to origins with histograms, whose parts a reader
 *    reads one by one.
 */
import type { Labels } from '@ringwatch/promql';
import { mergeSeries, PART_LABEL } from '@ringwatch/samples';
import { HeadSnapshot } from './head-snapshot.ts';
import { LabelIndex } from './label-index.ts';
import { SampleBuffer, type Samples, type TimeSpan } from './sample-buffer.ts';
import { findDifference } from './sample-difference.ts';
import { SampleStore } from './sample-store.ts';
import { withCapacity } from './with-capacity.ts';

/** The times of the samples that the head has seen, and the time up to which it may have missed some. */
const TIMES = { firstMs: 0, lastMs: 1, unseenUntilMs: 2, width: 3 } as const;
/** The estimated size of an origin, with the data of its subclass. */
const ORIGIN_BYTES = 1_000;

/** A set of series that are loaded and deleted together, such as the reports of one host. */
export class Origin {
  /** Its position in {@link PartitionHead.origins}. */
  number = -1;
  isRemoved = false;
  hasHistograms = false;
  indexedFromMs: number;
  completeFromMs: number;
  /** The highest bounds that {@link invalidate} has set since the last load began. */
  #indexedMinMs = -Infinity;
  #completeMinMs = -Infinity;

  /** @param fromMs all samples from this time on are yet to be appended. */
  constructor(fromMs: number) {
    this.indexedFromMs = fromMs;
    this.completeFromMs = fromMs;
  }

  /** Records that samples up to `timeMs` may be missing, and with `series` that their series may be too. */
  invalidate(timeMs: number, missing: 'samples' | 'series'): void {
    this.#completeMinMs = Math.max(this.#completeMinMs, timeMs + 1);
    this.completeFromMs = Math.max(this.completeFromMs, timeMs + 1);
    if (missing === 'samples') return;
    this.#indexedMinMs = Math.max(this.#indexedMinMs, timeMs + 1);
    this.indexedFromMs = Math.max(this.indexedFromMs, timeMs + 1);
  }

  /** Call it before the read of a load. Loads of one origin must not overlap. */
  beginLoad(): void {
    this.#indexedMinMs = -Infinity;
    this.#completeMinMs = -Infinity;
  }

  /** Extends the coverage back to `fromMs`, except for the times that were invalidated during the load. */
  endLoad(fromMs: number, loaded: 'samples' | 'series'): void {
    this.indexedFromMs = Math.min(this.indexedFromMs, Math.max(fromMs, this.#indexedMinMs));
    if (loaded === 'series') return;
    this.completeFromMs = Math.min(this.completeFromMs, Math.max(fromMs, this.#completeMinMs));
  }
}

export class PartitionHead<T extends Origin = Origin> {
  readonly index = new LabelIndex();
  /** Includes the removed origins. */
  readonly origins: T[] = [];
  readonly #snapshots = new Set<HeadSnapshot>();
  #samples: SampleStore | undefined;
  #times = new Float64Array(0);

  /** @param floorMs the start of a window. */
  constructor(floorMs: number) {
    this.#samples = new SampleStore(floorMs, (id, timeMs) => this.observe(id, timeMs));
  }

  /** The head keeps no older sample. Infinity after {@link dropSamples}. */
  get floorMs(): number {
    return this.#samples?.floorMs ?? Infinity;
  }

  get bytes(): number {
    const indexBytes = this.index.bytes + this.#times.byteLength + this.origins.length * ORIGIN_BYTES;
    return indexBytes + (this.#samples?.bytes ?? 0);
  }

  addOrigin(origin: T): void {
    origin.number = this.origins.length;
    this.origins.push(origin);
  }

  originOf(id: number): T {
    return this.origins[this.index.ownerOf(id)] as T;
  }

  /** Returns the id of a series, and adds the series if it is new. */
  intern(origin: T, labels: Labels): number {
    const { size } = this.index;
    const id = this.index.intern(origin.number, labels);
    if (id < size) return id;
    origin.hasHistograms ||= PART_LABEL in labels;
    const at = id * TIMES.width;
    this.#times = withCapacity(this.#times, at + TIMES.width);
    this.#times[at + TIMES.firstMs] = Infinity;
    this.#times[at + TIMES.lastMs] = -Infinity;
    this.#times[at + TIMES.unseenUntilMs] = -Infinity;
    this.#samples?.reserve(id);
    return id;
  }

  /** Adds a sample. The first value of a timestamp wins. */
  append(id: number, timeMs: number, value: number, isStale: boolean): void {
    if (this.#snapshots.size > 0 && this.originOf(id).hasHistograms) this.#hide(id, timeMs);
    this.observe(id, timeMs);
    const isStored = this.#samples?.append(id, timeMs, value, isStale);
    if (isStored === false) this.originOf(id).invalidate(timeMs, 'samples');
  }

  /** As {@link append} for each of `ids`, with the values from `valuesAt` on. NaN means absent. */
  appendRow(ids: readonly number[], timeMs: number, values: Float64Array, valuesAt: number): void {
    const isStored = this.#samples?.appendRow(ids, timeMs, values, valuesAt);
    if (isStored === true) return;
    for (let i = 0; i < ids.length; i++) {
      const value = values[valuesAt + i] as number;
      if (Number.isNaN(value)) this.observe(ids[i] as number, timeMs);
      else this.append(ids[i] as number, timeMs, value, false);
    }
  }

  /** Records that a series has a sample at `timeMs`, without storing it. */
  observe(id: number, timeMs: number): void {
    const times = this.#times;
    const at = id * TIMES.width;
    if (timeMs < (times[at + TIMES.firstMs] as number)) times[at + TIMES.firstMs] = timeMs;
    if (timeMs > (times[at + TIMES.lastMs] as number)) times[at + TIMES.lastMs] = timeMs;
  }

  /** Records that a series may have samples at any time up to `untilMs`. */
  observeEarlier(id: number, untilMs: number): void {
    const at = id * TIMES.width + TIMES.unseenUntilMs;
    this.#times[at] = Math.max(this.#times[at] as number, untilMs);
  }

  /** Merges samples that were read from storage. They win over the head's own values. */
  load(id: number, stored: Samples, buffer = new SampleBuffer()): void {
    const endMs = stored.timestamps.at(-1);
    if (endMs === undefined) return;
    const own = this.read(id, { startMs: -Infinity, endMs }, buffer);
    if (own === undefined || findDifference(own, stored) === undefined) return this.#replace(id, own, stored);
    this.#replace(id, own, mergeSeries([stored, own].map((part) => ({ ...part, key: '' }))));
  }

  /** Makes the samples that were read from storage the only samples of a series up to `endMs`. */
  restore(id: number, stored: Samples, endMs: number, buffer: SampleBuffer): void {
    this.#replace(id, this.read(id, { startMs: -Infinity, endMs }, buffer), stored);
  }

  /** @param instantMs only the newest of the samples up to this time is returned. */
  read(
    id: number,
    { startMs, endMs }: TimeSpan,
    buffer: SampleBuffer,
    instantMs = -Infinity,
  ): Samples | undefined {
    // An open chunk keeps samples from before the floor, which may have expired.
    return this.#samples?.read(id, Math.max(startMs, this.floorMs), endMs, instantMs, buffer);
  }

  /** The caller must dispose of the snapshot, which grows with each sample that it hides. */
  openSnapshot(): HeadSnapshot {
    const snapshot = new HeadSnapshot(this, () => this.#snapshots.delete(snapshot));
    this.#snapshots.add(snapshot);
    return snapshot;
  }

  /** The time from which {@link read} returns all samples of the origin. */
  coveredFromMs(origin: T): number {
    return Math.max(origin.completeFromMs, this.floorMs);
  }

  /**
   * False only if the series certainly has no sample from `startMs` to `endMs`. The start must not precede
   * the origin's `indexedFromMs`.
   */
  mayHaveSamples(id: number, startMs: number, endMs: number): boolean {
    const times = this.#times;
    const at = id * TIMES.width;
    if ((times[at + TIMES.unseenUntilMs] as number) >= startMs) return true;
    return (times[at + TIMES.firstMs] as number) <= endMs && this.#lastMsOf(id) >= startMs;
  }

  /** Contains all samples of the series from the origin's `indexedFromMs` on. */
  lifetimeOf(id: number): TimeSpan {
    const at = id * TIMES.width;
    const unseenUntilMs = this.#times[at + TIMES.unseenUntilMs] as number;
    return {
      startMs: unseenUntilMs > -Infinity ? -Infinity : (this.#times[at + TIMES.firstMs] as number),
      endMs: Math.max(unseenUntilMs, this.#lastMsOf(id)),
    };
  }

  /** True only if the series certainly has a sample in the span. */
  hasSampleIn(id: number, span: TimeSpan): boolean {
    const isInSpan = (timeMs: number): boolean => timeMs >= span.startMs && timeMs <= span.endMs;
    const firstMs = this.#times[id * TIMES.width + TIMES.firstMs] as number;
    if (isInSpan(this.#lastMsOf(id)) || isInSpan(firstMs)) return true;
    return this.read(id, span, new SampleBuffer(), span.endMs) !== undefined;
  }

  /** The number of series that were removed, or have no sample since the time that `sinceMsOf` returns. */
  countUnused(sinceMsOf: (origin: T) => number): number {
    const sinceMs = this.origins.map((origin) => (origin.isRemoved ? Infinity : sinceMsOf(origin)));
    const times = this.#times;
    let count = 0;
    for (let id = 0; id < this.index.size; id++) {
      const startMs = sinceMs[this.index.ownerOf(id)] as number;
      const isObserved = (times[id * TIMES.width + TIMES.lastMs] as number) >= startMs;
      if (!isObserved && !this.mayHaveSamples(id, startMs, Infinity)) count++;
    }
    return count;
  }

  /** @param floorMs the start of a window. */
  evictBefore(floorMs: number): void {
    this.#samples?.evictBefore(floorMs);
  }

  /** Makes room for older samples, which must then be loaded. @param floorMs the start of a window. */
  lowerFloor(floorMs: number): void {
    const samples = this.#samples;
    if (samples === undefined || floorMs >= samples.floorMs) return;
    for (const origin of this.origins) origin.invalidate(samples.floorMs - 1, 'samples');
    samples.lowerFloor(floorMs);
  }

  /** Keeps only the index from now on. */
  dropSamples(): void {
    for (let id = 0; id < this.index.size; id++)
      this.#times[id * TIMES.width + TIMES.lastMs] = this.#lastMsOf(id);
    this.#samples = undefined;
  }

  /** A repeated sample changes nothing, so it stays visible. */
  #hide(id: number, timeMs: number): void {
    const isLate = timeMs <= this.#lastMsOf(id);
    if (isLate && this.read(id, { startMs: timeMs, endMs: timeMs }, new SampleBuffer()) !== undefined) return;
    for (const snapshot of this.#snapshots) snapshot.hide(id, timeMs);
  }

  /** @param own the oldest samples of the series. Its other samples are later than `wanted`. */
  #replace(id: number, own: Samples | undefined, wanted: Samples): void {
    const { timestamps } = wanted;
    if (timestamps.length > 0) {
      this.observe(id, timestamps[0] as number);
      this.observe(id, timestamps.at(-1) as number);
      if (own === undefined) this.#samples?.prepend(id, wanted);
    }
    const difference = own && findDifference(own, wanted);
    if (difference !== undefined) this.#samples?.splice(id, difference.span, difference.samples);
  }

  /** The sample store reports the last row of a block only when it closes the block. */
  #lastMsOf(id: number): number {
    return Math.max(
      this.#times[id * TIMES.width + TIMES.lastMs] as number,
      this.#samples?.lastMsOf(id) ?? -Infinity,
    );
  }
}
