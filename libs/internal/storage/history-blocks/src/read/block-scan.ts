/**
 * Reads series from several blocks of one resolution. It applies the range, the expiry and the tombstones,
 * and joins the segments of each series. Queries and compaction both read through it.
 */
import { Fault } from '@ringwatch/kernel';
import { justAfter } from '@ringwatch/metrics';
import { hourStartMs } from '@ringwatch/samples';
import type { Condensed } from '@ringwatch/top-k';
import type { BlockInfo, Segment } from '../format/block-index.ts';
import { decodeClock, decodeValues, overlaps, type DecodedClock, type RowRange } from '../format/chunks.ts';
import { decoding, lostBlock } from '../format/part.ts';
import { joinRows } from '../format/rollup-rows.ts';
import {
  bisect,
  compareByHost,
  compareTexts,
  concatRows,
  REPORTS_KEY,
  type BlockSeries,
  type Rows,
  type SeriesId,
} from '../format/series.ts';
import type { BlockReader } from './block-reader.ts';
import { condenseRollups, condenseSamples, findUncondensable, type Condensing } from './condense-segments.ts';
import { findPages, type PageQuery } from './find-pages.ts';
import { chooseMinutes, type MinuteChoice } from './minute-choice.ts';
import type { PrefetchBudget } from './slice-cache.ts';
import {
  isDeletedThroughout,
  tombstonesOf,
  withoutDeleted,
  type ReadableBlock,
  type Tombstone,
} from './tombstone.ts';

/** One step fetches about this many bytes, and one batch has about this many rows. */
const FETCH_BYTES = 2 * 1024 * 1024;
/** Slices make the requests of a step larger than its parts. */
const STEP_PREFETCH_BYTES = 4 * FETCH_BYTES;
const BATCH_ROWS = 100_000;
const PAGES_PER_STEP = 32;
/** The rows of the decoded clocks that a scan keeps. */
const CLOCK_ROWS_MAX = 4_000_000;
/** The work that a segment counts as, in rows. */
const SEGMENT_WORK = 50;
const NO_ROWS: Rows = { times: new Float64Array(0), columns: [] };

export interface ScanOptions extends RowRange {
  /** The time at which rows are tested for expiry, in Unix milliseconds. Undefined: none has expired. */
  readonly nowMs?: number | undefined;
  /** By host id: the deletions that follow all of the blocks, and that their catalogue may still lack. */
  readonly pendingTombstones?: ReadonlyMap<string, readonly Tombstone[]> | undefined;
  /** With it, an unreadable part is skipped. Without it, the scan throws the fault. */
  readonly onFault?: ((block: BlockInfo, fault: Fault) => void) | undefined;
  /** Called between steps, with their work in rows. */
  readonly pause?: ((work: number) => Promise<void> | undefined) | undefined;
  readonly signal?: AbortSignal | undefined;
  /** True if the caller needs no labels of reports. */
  readonly skipsTexts?: boolean;
  /** With it, a scan of raw blocks condenses their segments, and reads minute blocks where it can. */
  readonly condensing?: Condensing | undefined;
}

export interface ScannedSeries extends BlockSeries {
  /** Ascending. They stand for the rows of some segments, which `times` omits. */
  readonly condensed?: readonly Condensed[];
}

export interface SeriesQuery extends PageQuery {
  /** Called once for each series that has one of the hosts and names. */
  readonly accepts?: ((id: SeriesId) => boolean) | undefined;
}

export interface LocatedSegment {
  readonly block: ReadableBlock;
  readonly segment: Segment;
}

export interface FoundSeries {
  readonly id: SeriesId;
  readonly segments: LocatedSegment[];
}

interface Fetched extends LocatedSegment {
  readonly clock: NumberedClock;
  readonly part: Uint8Array;
}

interface NumberedClock extends DecodedClock {
  readonly number: number;
}

export class BlockScan {
  readonly blocks: readonly ReadableBlock[];
  readonly hasRemoteBlocks: boolean;
  bytesRead = 0;
  minuteRollupsRead = 0;
  /** By block and offset. */
  readonly #clocks = new Map<BlockInfo, Map<number, NumberedClock>>();
  /** By the numbers of consecutive clocks. Series with the same clocks get the same array of times. */
  readonly #joinedClocks = new Map<string, Rows>();
  /** The names of the minute blocks that have had a fault. Their raw blocks serve in their place. */
  readonly #unreadableMinutes = new Set<string>();
  /** The last host of which a typed query has read two reports within one millisecond. */
  #repeatingHostId: string | undefined;
  #rawScan: BlockScan | undefined;
  #clockRows = 0;
  #clockCount = 0;

  constructor(
    readonly reader: BlockReader,
    blocks: readonly ReadableBlock[],
    private readonly options: ScanOptions,
  ) {
    this.blocks = blocks.filter((block) => overlaps(this.rangeIn(block), block.startMs, block.endMs));
    this.hasRemoteBlocks = this.blocks.some((block) => reader.isRemote(block));
  }

  /** The requested range without its expired part. */
  rangeIn({ lifetimeSeconds }: BlockInfo): RowRange {
    const { start, end, wants, nowMs } = this.options;
    if (nowMs === undefined) return this.options;
    return { start: Math.max(start, justAfter((nowMs - lifetimeSeconds * 1_000) / 1_000)), end, wants };
  }

  /** Runs a read of one block. @returns undefined after a fault that `onFault` has received. */
  async attempt<T>(block: BlockInfo, read: () => T | Promise<T>): Promise<T | undefined> {
    try {
      return await read();
    } catch (error) {
      this.#report(block, error);
      return undefined;
    }
  }

  /** Returns the series that may have rows, in the order of `compareByHost`. */
  async find(query: SeriesQuery): Promise<FoundSeries[]> {
    const names = query.names && [...new Set(query.names)].sort(compareTexts);
    /** By origin, host id and key. Null for a series that the query rejects. */
    const known = { imported: mapHosts(query.hostIds.imported), reported: mapHosts(query.hostIds.reported) };
    const found: FoundSeries[] = [];
    const add = (block: ReadableBlock, segment: Segment): void => {
      const hosts = known[segment.origin];
      if (!hosts.has(segment.hostId)) return;
      const ofHost = hosts.get(segment.hostId) ?? new Map<string, FoundSeries | null>();
      if (ofHost.size === 0) hosts.set(segment.hostId, ofHost);
      if (!ofHost.has(segment.key)) {
        const series = (query.accepts?.(segment) ?? true) ? { id: segment, segments: [] } : null;
        ofHost.set(segment.key, series);
        if (series !== null) found.push(series);
      }
      ofHost.get(segment.key)?.segments.push({ block, segment });
    };
    const search = async (block: ReadableBlock): Promise<void> => {
      const minutes = await this.#findMinutes(block, { ...query, names });
      const rolled = new Set(minutes?.hostIds);
      if (minutes !== undefined)
        for (const segment of minutes.segments) if (rolled.has(segment.hostId)) add(minutes.block, segment);
      // A minute block lacks the times of the reports.
      if (minutes !== undefined && (names?.includes(REPORTS_KEY) ?? true))
        await this.#search(
          block,
          { names: [REPORTS_KEY], hostIds: { reported: minutes.hostIds } },
          (segment) => {
            if (rolled.has(segment.hostId)) add(block, segment);
          },
        );
      const reported = minutes
        ? query.hostIds.reported?.filter((id) => !rolled.has(id))
        : query.hostIds.reported;
      const hostIds = { ...query.hostIds, reported: reported ?? [] };
      await this.#search(block, { ...query, names, hostIds }, (segment) => {
        if (segment.origin === 'imported' || !rolled.has(segment.hostId)) add(block, segment);
      });
    };
    await Promise.all(this.blocks.map(search));
    return found.sort((a, b) => compareByHost(a.id, b.id));
  }

  /** A minute block whose index is unreadable counts as missing. */
  async #findMinutes(
    raw: ReadableBlock,
    query: PageQuery,
  ): Promise<(MinuteChoice & { readonly segments: readonly Segment[] }) | undefined> {
    const { condensing } = this.options;
    if (condensing === undefined || raw.minutes === undefined) return undefined;
    const scan = { ...this.options, condensing };
    const choice = await chooseMinutes(this.reader, raw, this.blocks, query, scan).catch((error: unknown) => {
      if (!isBlockFault(error)) throw error;
      return undefined;
    });
    if (choice === undefined) return undefined;
    const segments: Segment[] = [];
    const own = { names: query.names, hostIds: { reported: choice.hostIds } };
    await this.#search(choice.block, own, (segment) => void segments.push(segment));
    return this.#unreadableMinutes.has(choice.block.name) ? undefined : { ...choice, segments };
  }

  /** @param query its names are distinct and sorted. */
  #search(block: ReadableBlock, query: PageQuery, add: (segment: Segment) => void): Promise<void> {
    return this.attempt(block, async () => {
      if (block.contentsBytes === 0) throw lostBlock(block);
      const numbers = await findPages(this.reader, block, query);
      if (this.hasRemoteBlocks && numbers.length > PAGES_PER_STEP) {
        const { pages } = await this.reader.contents(block);
        this.reader.prefetch(
          block,
          numbers.flatMap((number) => pages[number] ?? []),
        );
      }
      for (let from = 0; from < numbers.length; from += PAGES_PER_STEP)
        for (const segment of await this.segmentsIn(
          block,
          numbers.slice(from, from + PAGES_PER_STEP),
          query.names,
        ))
          add(segment);
    });
  }

  /**
   * Returns the segments of some pages that may have rows, in the block's order.
   * @param names distinct, and sorted by `compareTexts`.
   */
  async segmentsIn(
    block: ReadableBlock,
    numbers: readonly number[],
    names?: readonly string[],
  ): Promise<Segment[]> {
    await this.options.pause?.(numbers.length * SEGMENT_WORK);
    const { pages } = await this.reader.contents(block);
    const range = this.rangeIn(block);
    const segments: Segment[] = [];
    for (const page of await this.reader.pages(
      block,
      numbers.flatMap((number) => pages[number] ?? []),
    )) {
      for (const segment of names === undefined ? page : segmentsNamed(page, names)) {
        if (!overlaps(range, segment.clock.firstMs, segment.clock.lastMs)) continue;
        const masked = this.#withPending(block, segment);
        if (
          masked.tombstones.length === 0 ||
          !isDeletedThroughout(masked, segment, clip(segment.clock, range))
        )
          segments.push(segment);
      }
    }
    return segments;
  }

  /** Starts to load the remote rows of the series into the reader's cache. */
  prefetch(found: readonly FoundSeries[], budget: PrefetchBudget): void {
    for (const [block, all] of groupByBlock(found)) {
      const segments = all.map(({ segment }) => segment);
      this.reader.prefetch(block, [...segments, ...segments.map(({ clock }) => clock)], budget);
    }
  }

  /** Yields the series that have rows, in the given order. */
  async *read(found: readonly FoundSeries[]): AsyncGenerator<ScannedSeries[]> {
    const { condensing } = this.options;
    const needsSamples = condensing && findUncondensable(condensing, found);
    const steps = [...splitIntoSteps(found)];
    for (const [i, step] of steps.entries()) {
      const fetching = this.#fetch(step);
      if (this.hasRemoteBlocks) this.prefetch(steps[i + 1] ?? [], { bytes: STEP_PREFETCH_BYTES });
      const fetched = await fetching;
      let batch: ScannedSeries[] = [];
      let work = 0;
      for (const one of step) {
        const segments = one.segments.flatMap((located) => fetched.get(located) ?? []);
        let series = this.#condense(one.id, segments, needsSamples?.(one.id) ? undefined : condensing);
        if (condensing !== undefined && !this.#isExact(one, series)) series = await this.#readRaw(one.id);
        if (series.times.length > 0 || series.condensed !== undefined) batch.push(series);
        work += workOf(series, segments) + SEGMENT_WORK * one.segments.length;
        if (work < BATCH_ROWS && one !== step.at(-1)) continue;
        if (batch.length > 0) yield batch;
        await this.options.pause?.(work);
        batch = [];
        work = 0;
      }
    }
  }

  async readAll(found: readonly FoundSeries[]): Promise<BlockSeries[]> {
    const all: BlockSeries[] = [];
    for await (const batch of this.read(found)) all.push(...batch);
    return all;
  }

  async #fetch(step: readonly FoundSeries[]): Promise<Map<LocatedSegment, Fetched>> {
    if (this.#clockRows > CLOCK_ROWS_MAX) {
      this.#clocks.clear();
      this.#joinedClocks.clear();
      this.#clockRows = 0;
    }
    const byBlock = groupByBlock(step);
    const fetched = new Map<LocatedSegment, Fetched>();
    await Promise.all(
      Array.from(byBlock, ([block, all]) => this.attempt(block, () => this.#fetchFrom(block, all, fetched))),
    );
    return fetched;
  }

  async #fetchFrom(
    block: ReadableBlock,
    all: readonly LocatedSegment[],
    fetched: Map<LocatedSegment, Fetched>,
  ): Promise<void> {
    const clocks = this.#clocks.getOrInsertComputed(block, () => new Map<number, NumberedClock>());
    const segments = all.map(({ segment }) => segment);
    const lacking = new Map<number, Segment>();
    for (const segment of segments)
      if (!clocks.has(segment.clock.offset)) lacking.set(segment.clock.offset, segment);
    const ranges = [...segments, ...Array.from(lacking.values(), ({ clock }) => clock)];
    const parts = await this.reader.parts(block, ranges, this.options.signal);
    for (const { size } of ranges) this.bytesRead += size;
    for (const [i, segment] of [...lacking.values()].entries()) {
      const part = parts[all.length + i] as Uint8Array;
      const clock = this.#decoding(block, () => decodeClock(part, segment, this.rangeIn(block)));
      if (clock === undefined) continue;
      clocks.set(segment.clock.offset, { ...clock, number: this.#clockCount++ });
      this.#clockRows += SEGMENT_WORK + clock.times.length;
    }
    for (const [i, located] of all.entries()) {
      const { segment } = located;
      const clock = clocks.get(segment.clock.offset);
      if (clock !== undefined && clock.times.length > 0)
        fetched.set(located, { block, segment, clock, part: parts[i] as Uint8Array });
    }
  }

  #withPending(block: ReadableBlock, { hostId }: SeriesId): ReadableBlock {
    const pending = this.options.pendingTombstones?.get(hostId);
    return pending === undefined ? block : { ...block, tombstones: [...block.tombstones, ...pending] };
  }

  /** Condenses the segments that have no deletion and overlap no other, and decodes the others. */
  #condense(id: SeriesId, all: Fetched[], condensing: Condensing | undefined): ScannedSeries {
    all.sort((a, b) => a.segment.clock.firstMs - b.segment.clock.firstMs);
    if (condensing === undefined) return this.#decode(id, all);
    const condensed: Condensed[] = [];
    const others: Fetched[] = [];
    let reachedMs = -Infinity;
    for (const [i, one] of all.entries()) {
      const { firstMs, lastMs } = one.segment.clock;
      const isAlone = reachedMs < firstMs && lastMs < (all[i + 1]?.segment.clock.firstMs ?? Infinity);
      const own = this.#condenseSegment(condensing, one, isAlone);
      if (own !== undefined) condensed.push(own);
      else if (one.block.resolution !== 'minute') others.push(one);
      reachedMs = Math.max(reachedMs, lastMs);
    }
    // The id of a series that was first found in a minute block has the value type of rollups.
    const rest = others[0] === undefined ? { ...NO_ROWS, id } : this.#decode(others[0].segment, others);
    return condensed.length === 0 ? rest : { ...rest, condensed };
  }

  /** Whether the condensed runs stand for all rows of the series. A host's reports precede its series. */
  #isExact({ id, segments }: FoundSeries, { times, condensed }: ScannedSeries): boolean {
    const unreadable = this.#unreadableMinutes;
    if (unreadable.size > 0 && segments.some(({ block }) => unreadable.has(block.name))) return false;
    if (this.options.condensing?.isTyped !== true) return true;
    if (id.key === REPORTS_KEY && sharesMillisecond(times)) this.#repeatingHostId = id.hostId;
    if (condensed === undefined) return true;
    const isRepeating = id.hostId === this.#repeatingHostId;
    if (isRepeating && segments.some(({ block }) => block.resolution === 'minute')) return false;
    return condensed.every(({ values }) => values.every(Number.isFinite));
  }

  /** Decodes every row of one series from the raw blocks. */
  async #readRaw(id: SeriesId): Promise<BlockSeries> {
    this.#rawScan ??= new BlockScan(this.reader, this.blocks, { ...this.options, condensing: undefined });
    const scan = this.#rawScan;
    const hostIds = { [id.origin]: [id.hostId] };
    const found = await scan.find({ hostIds, names: [id.name], accepts: ({ key }) => key === id.key });
    const [series] = await scan.readAll(found);
    this.bytesRead += scan.bytesRead;
    scan.bytesRead = 0;
    return series ?? { ...NO_ROWS, id };
  }

  #condenseSegment(condensing: Condensing, fetched: Fetched, isAlone: boolean): Condensed | undefined {
    const { block, segment, clock, part } = fetched;
    if (block.resolution === 'minute') {
      this.minuteRollupsRead += clock.times.length;
      return this.#decoding(block, () => condenseRollups(condensing.condenserOf(segment.key), clock, part));
    }
    if (!isAlone || !this.#isIntact(fetched) || !condensing.isOnlySource(segment, segment.clock))
      return undefined;
    return condenseSamples(condensing.condenserOf(segment.key), segment, clock, part);
  }

  #isIntact({ block, segment }: LocatedSegment): boolean {
    return tombstonesOf(this.#withPending(block, segment), segment).length === 0;
  }

  /** @param all in time order. */
  #decode(id: SeriesId, all: Fetched[]): BlockSeries {
    const isPlain = all.every((one, i) => follows(one, all[i - 1]) && this.#isIntact(one));
    const plain = isPlain ? this.#decodeRun(id, all) : undefined;
    if (plain !== undefined) return plain;
    all.sort((a, b) => a.block.rank - b.block.rank);
    const parts = all.flatMap((one) => {
      const rows = this.#decodeRun(id, [one]);
      return rows === undefined ? [] : [withoutDeleted(this.#withPending(one.block, id), id, rows)];
    });
    return { ...joinRows(id.valueType, parts), id };
  }

  /** Hot path. Decodes consecutive segments into their final place. @returns undefined after a fault. */
  #decodeRun(id: SeriesId, run: readonly Fetched[]): BlockSeries | undefined {
    const { times, columns } = this.#joinClocks(run.map(({ clock }) => clock));
    const target = { length: times.length, columns: [...columns], skipsTexts: this.options.skipsTexts };
    const texts: string[][] = [];
    let row = 0;
    for (const { block, clock, part } of run) {
      const own = this.#decoding(block, () => decodeValues(part, id.valueType, clock, target, row) ?? null);
      if (own === undefined) return undefined;
      if (own !== null) texts.push(own);
      row += clock.times.length;
    }
    return { id, times, columns: target.columns, texts: texts.length === 0 ? undefined : texts.flat() };
  }

  #joinClocks(clocks: readonly NumberedClock[]): Rows {
    if (clocks.length === 1) return clocks[0] as Rows;
    const key = clocks.map(({ number }) => number).join();
    const known = this.#joinedClocks.get(key);
    if (known !== undefined) return known;
    const joined = concatRows(clocks);
    this.#joinedClocks.set(key, joined);
    this.#clockRows += joined.times.length;
    return joined;
  }

  #decoding<T>(block: BlockInfo, decode: () => T): T | undefined {
    try {
      return decoding(block.name, decode);
    } catch (error) {
      this.#report(block, error);
      return undefined;
    }
  }

  /** Rethrows the caller's own faults, such as a limit or a cancellation. */
  #report(block: BlockInfo, error: unknown): void {
    const { onFault, signal, condensing } = this.options;
    signal?.throwIfAborted();
    if (!isBlockFault(error) || onFault === undefined) throw error;
    if (condensing !== undefined && block.resolution === 'minute') this.#unreadableMinutes.add(block.name);
    else onFault(block, error);
  }
}

/** The rows that a series has or stands for. */
export function countRows({ times, condensed = [] }: ScannedSeries): number {
  return condensed.reduce((sum, { counts }) => sum + (counts.at(-1) as number), times.length);
}

/** In decoded rows. The kernels pass over a row three times faster, and a kept sample costs about as much. */
function workOf({ times, condensed }: ScannedSeries, segments: readonly Fetched[]): number {
  if (condensed === undefined) return times.length;
  const read = segments.reduce((sum, { clock }) => sum + clock.times.length, 0);
  return condensed.reduce((sum, { values }) => sum + values.length, times.length + read / 3);
}

/** @param times in seconds. */
function sharesMillisecond(times: Float64Array): boolean {
  for (let row = 1; row < times.length; row++)
    if ((times[row] as number) - (times[row - 1] as number) < 0.001) return true;
  return false;
}

function isBlockFault(error: unknown): error is Fault {
  return error instanceof Fault && ['data_loss', 'unavailable', 'unimplemented'].includes(error.code);
}

function groupByBlock(found: readonly FoundSeries[]): Map<ReadableBlock, LocatedSegment[]> {
  const byBlock = new Map<ReadableBlock, LocatedSegment[]>();
  for (const { segments } of found) {
    for (const located of segments) {
      byBlock.getOrInsert(located.block, []).push(located);
    }
  }
  return byBlock;
}

function mapHosts(hostIds: readonly string[] = []): Map<string, Map<string, FoundSeries | null> | undefined> {
  const hosts = new Map<string, undefined>();
  for (const hostId of hostIds) hosts.set(hostId, undefined);
  return hosts;
}

/** A page is sorted by name. */
function segmentsNamed(page: readonly Segment[], names: readonly string[]): Segment[] {
  const named: Segment[] = [];
  for (const name of names) {
    const from = bisect(page.length, (i) => (page[i] as Segment).name >= name);
    for (let i = from; page[i]?.name === name; i++) named.push(page[i] as Segment);
  }
  return named;
}

/** Returns a span that has all rows of a segment within the range. */
function clip(
  { firstMs, lastMs }: Segment['clock'],
  { start, end }: RowRange,
): { firstMs: number; lastMs: number } {
  return {
    firstMs: Math.max(firstMs, Math.round(start * 1_000)),
    lastMs: Math.min(lastMs, Math.round(end * 1_000)),
  };
}

/** Two aggregates of one hour must be joined. */
function follows({ block, segment }: LocatedSegment, previous: LocatedSegment | undefined): boolean {
  const { firstMs } = segment.clock;
  const startMs = block.resolution === 'hourly' ? hourStartMs(firstMs) : firstMs;
  return previous === undefined || previous.segment.clock.lastMs < startMs;
}

/** A row counts as a byte at least, because the clocks of a step are decoded together. */
function* splitIntoSteps(found: readonly FoundSeries[]): Generator<readonly FoundSeries[]> {
  let from = 0;
  let bytes = 0;
  for (const [i, { segments }] of found.entries()) {
    for (const { segment } of segments) bytes += SEGMENT_WORK + Math.max(segment.size, segment.clock.rows);
    if (bytes < FETCH_BYTES && i + 1 < found.length) continue;
    yield found.slice(from, i + 1);
    from = i + 1;
    bytes = 0;
  }
}
