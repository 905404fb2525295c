/** The index of a block: its table of contents, its pages of series, and its postings. */
import { randomUUID } from 'node:crypto';
import { Fault } from '@ringwatch/kernel';
import { metricName, parseSeriesKey, type SeriesKey } from '@ringwatch/metrics';
import { METRIC_NAME } from '@ringwatch/promql';
import { check, decodeDocument, encodeDocument, type ByteRange } from './part.ts';
import { VALUE_TYPES, type BlockOrigin, type SeriesId, type ValueType } from './series.ts';

export const BLOCK_VERSION = 1;
export const BLOCK_MAGIC = 'RWHB';
/** The size of the table of contents, and the magic. */
export const FOOTER_BYTES = 8;

/** A catalogue lists raw and hourly blocks. For the others, see minute-blocks.ts. */
export type Resolution = 'raw' | 'minute' | 'hourly';

/** The facts that are known before a block is written. */
export interface BlockPlan {
  readonly partition: number;
  readonly resolution: Resolution;
  /** Unix milliseconds: startMs <= time < endMs. */
  readonly startMs: number;
  readonly endMs: number;
  /** The retention of each row, counted from its time. */
  readonly lifetimeSeconds: number;
  /** Where blocks overlap, the lower rank is the older data. */
  readonly rank: number;
}

export interface BlockInfo extends BlockPlan {
  readonly name: string;
  readonly bytes: number;
  /** The size of the table of contents, which lets a reader skip the footer. */
  readonly contentsBytes: number;
  readonly series: number;
  /** The rows of the longest series. */
  readonly rowsMax: number;
  /** Of all parts before the table of contents. Replicas that seal the same rows get the same digest. */
  readonly digest: string;
}

export interface Contents extends Omit<BlockInfo, 'name' | 'bytes' | 'contentsBytes'> {
  readonly version: number;
  /** The names of the blocks that were merged into this block. */
  readonly replaces: readonly string[];
  readonly pages: readonly PageBounds[];
  /** The part with the {@link HostSpan} of each host. */
  readonly hosts: ByteRange;
  /** By label name: the part with its {@link Postings}. */
  readonly postings: readonly (readonly [label: string, part: ByteRange])[];
}

/** A page has series of one origin. */
export interface PageBounds extends ByteRange {
  readonly origin: BlockOrigin;
  readonly first: readonly [name: string, hostId: string];
  readonly last: readonly [name: string, hostId: string];
}

export interface SpanMs {
  readonly firstMs: number;
  readonly lastMs: number;
}

export type HostSpan = readonly [origin: BlockOrigin, hostId: string, firstMs: number, lastMs: number];

/** For each value of a label: the numbers of the pages that have it in a key. */
export type Postings = readonly (readonly [value: string, pages: readonly number[]])[];

/** The part with the times of a segment. Segments with equal times share it. */
export interface ClockRef extends ByteRange, SpanMs {
  readonly rows: number;
}

/** A longer series has several segments, so that a short range reads few bytes. */
export const SEGMENT_CHUNKS = 16;

/** Consecutive rows of a series, and the part with their values. */
export interface Segment extends SeriesId, ByteRange {
  readonly clock: ClockRef;
}

/** By column, which compresses better. A gap is the distance from the end of the previous segment. */
interface PageDocument {
  readonly hostIds: readonly string[];
  readonly keys: readonly string[];
  readonly valueTypes: readonly ValueType[];
  readonly gaps: readonly number[];
  readonly sizes: readonly number[];
  readonly clockNumbers: readonly number[];
  readonly clocks: readonly (readonly [
    offset: number,
    size: number,
    rows: number,
    firstMs: number,
    ms: number,
  ])[];
}

export function encodeIndexPage(segments: readonly Segment[]): Buffer {
  const clocks = [...new Set(segments.map(({ clock }) => clock))];
  const ends = segments.map(({ offset, size }) => offset + size);
  return encodeDocument({
    hostIds: segments.map(({ hostId }) => hostId),
    keys: segments.map(({ key }) => key),
    valueTypes: segments.map(({ valueType }) => valueType),
    gaps: segments.map(({ offset }, i) => offset - (ends[i - 1] ?? 0)),
    sizes: segments.map(({ size }) => size),
    clockNumbers: segments.map(({ clock }) => clocks.indexOf(clock)),
    clocks: clocks.map(({ offset, size, rows, firstMs, lastMs }) => [
      offset,
      size,
      rows,
      firstMs,
      lastMs - firstMs,
    ]),
  } satisfies PageDocument);
}

export function decodeIndexPage(part: Uint8Array, origin: BlockOrigin): Segment[] {
  const page = decodeDocument(part) as PageDocument;
  const clocks = page.clocks.map(([offset, size, rows, firstMs, ms]) => ({
    offset,
    size,
    rows,
    firstMs,
    lastMs: firstMs + ms,
  }));
  let end = 0;
  return page.keys.map((key, i) => {
    const hostId = page.hostIds[i] as string;
    const valueType = page.valueTypes[i] as ValueType;
    const clock = clocks[page.clockNumbers[i] as number] as ClockRef;
    check(typeof key === 'string' && typeof hostId === 'string', 'a series has no key or host');
    const rowsMax = SEGMENT_CHUNKS * VALUE_TYPES[valueType].chunkRows;
    check(
      Number.isInteger(clock.rows) && clock.rows > 0 && clock.rows <= rowsMax,
      'a segment has an invalid length',
    );
    const offset = end + (page.gaps[i] as number);
    const size = page.sizes[i] as number;
    end = offset + size;
    return { origin, name: metricName(key), hostId, key, valueType, offset, size, clock };
  });
}

/** @throws {Fault} `unimplemented` for a later version. */
export function decodeContents(part: Uint8Array): Contents {
  const contents = decodeDocument(part) as Contents;
  if (contents.version > BLOCK_VERSION) {
    const detail = `cannot read a history block of version ${contents.version}: upgrade this broker`;
    throw new Fault('unimplemented', detail);
  }
  for (const { first, last } of contents.pages)
    check(first.length === 2 && last.length === 2, 'a page has no bounds');
  for (const entry of contents.postings) check(Array.isArray(entry), 'a label has no postings');
  check(
    Array.isArray(contents.pages) && Array.isArray(contents.postings),
    'the table of contents is incomplete',
  );
  return contents;
}

export function decodePostings(part: Uint8Array): Postings {
  return (decodeDocument(part) as [unknown, unknown[]][]).map(([value, pages]) => [
    String(value),
    pages.map(Number),
  ]);
}

/** Names are never reused. A name also states the range that is lost if its block cannot be read. */
export function createBlockName({
  partition,
  resolution,
  startMs,
  endMs,
  lifetimeSeconds,
}: BlockPlan): string {
  return `${partition}/${resolution}_${startMs}_${endMs}_${lifetimeSeconds}_${randomUUID()}.block`;
}

/** Returns undefined if the name is not that of a block. In a shared bucket, a folder precedes it. */
export function parseBlockName(name: string): Omit<BlockPlan, 'rank'> | undefined {
  const match = /^(?:[a-z][a-z\d-]*\/)?(\d+)\/(raw|hourly)_(\d+)_(\d+)_(\d+)_[\da-f-]+\.block$/.exec(name);
  if (match === null) return undefined;
  return {
    partition: Number(match[1]),
    resolution: match[2] as Resolution,
    startMs: Number(match[3]),
    endMs: Number(match[4]),
    lifetimeSeconds: Number(match[5]),
  };
}

/** The labels of a key, with the metric name. A key from a legacy folder may be invalid. */
export function labelPairsOf({ name, key }: Pick<SeriesId, 'name' | 'key'>): SeriesKey['labels'] {
  try {
    return [[METRIC_NAME, name], ...(key === name ? [] : parseSeriesKey(key).labels)];
  } catch {
    return [[METRIC_NAME, name]];
  }
}
