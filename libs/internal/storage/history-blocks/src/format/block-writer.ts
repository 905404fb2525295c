/** Encodes a block as a stream (docs/internals/formats/history-block.md). Only its index stays in memory. */
import { createHash } from 'node:crypto';
import { assert } from '@ringwatch/kernel';
import {
  BLOCK_MAGIC,
  BLOCK_VERSION,
  encodeIndexPage,
  FOOTER_BYTES,
  labelPairsOf,
  SEGMENT_CHUNKS,
  type BlockInfo,
  type BlockPlan,
  type ClockRef,
  type Contents,
  type HostSpan,
  type PageBounds,
  type Segment,
} from './block-index.ts';
import { encodeClock, encodeValues } from './chunks.ts';
import { ClockDigests } from './clock-digests.ts';
import { encodeDocument, type ByteRange } from './part.ts';
import {
  columnOf,
  compareByName,
  msPerUnit,
  sliceRows,
  VALUE_TYPES,
  type BlockSeries,
  type Rows,
  type SeriesId,
} from './series.ts';

const PAGE_SEGMENTS = 128;
const PIECE_BYTES = 1024 * 1024;
/** Beyond this number of distinct clocks, a clock may be stored twice. */
const CLOCKS_MAX = 100_000;

export class BlockWriter {
  /** Set when the stream has ended. */
  info: BlockInfo | undefined;
  readonly #pending: Buffer[] = [];
  readonly #digest = createHash('sha256');
  #offset = 0;
  readonly #segments: Segment[] = [];
  #previous: SeriesId | undefined;
  #series = 0;
  #rowsMax = 0;
  readonly #pages: (Omit<PageBounds, keyof ByteRange> & { readonly part: Buffer })[] = [];
  /** By the digest of their content. */
  readonly #clocks = new Map<string, ClockRef>();
  readonly #clockDigests = new ClockDigests();
  readonly #hosts = new Map<string, HostSpan>();
  readonly #postings = new Map<string, Map<string, number[]>>();

  constructor(
    private readonly name: string,
    private readonly plan: BlockPlan,
    private readonly replaces: readonly string[] = [],
  ) {}

  /** @param all in the order of `compareByName`. Empty series are skipped. */
  async *encode(all: AsyncIterable<BlockSeries> | Iterable<BlockSeries>): AsyncGenerator<Buffer> {
    let sentBytes = 0;
    for await (const series of all) {
      if (series.times.length > 0) this.#addSeries(series);
      if (this.#offset - sentBytes < PIECE_BYTES) continue;
      sentBytes = this.#offset;
      yield Buffer.concat(this.#pending.splice(0));
    }
    this.#addIndex();
    yield Buffer.concat(this.#pending.splice(0));
  }

  #addSeries(series: BlockSeries): void {
    const { id, times } = series;
    assert(
      this.#previous === undefined || compareByName(this.#previous, id) < 0,
      'series are written in order',
    );
    if (this.#previous?.origin !== id.origin) this.#closePage();
    this.#previous = id;
    this.#series++;
    this.#rowsMax = Math.max(this.#rowsMax, times.length);
    const rows = SEGMENT_CHUNKS * VALUE_TYPES[id.valueType].chunkRows;
    for (let from = 0; from < times.length; from += rows)
      this.#addSegment(id, times.length <= rows ? series : sliceRows(series, from, from + rows));
  }

  #addSegment(id: SeriesId, rows: Rows): void {
    const { origin, name, hostId, key, valueType } = id;
    const clock = this.#addClock(id, rows);
    const { offset, size } = this.#addPart(encodeValues(id, rows));
    this.#segments.push({ origin, name, hostId, key, valueType, offset, size, clock });
    const [, , firstMs = Infinity, lastMs = 0] = this.#hosts.get(origin + hostId) ?? [];
    this.#hosts.set(origin + hostId, [
      origin,
      hostId,
      Math.min(firstMs, clock.firstMs),
      Math.max(lastMs, clock.lastMs),
    ]);
    if (this.#segments.length === PAGE_SEGMENTS) this.#closePage();
  }

  #addClock(id: SeriesId, rows: Rows): ClockRef {
    const { times } = rows;
    const shared = Array.from({ length: VALUE_TYPES[id.valueType].shared }, (_, i) => columnOf(rows, i));
    const digest = id.origin + this.#clockDigests.digestOf(id.hostId, times, shared);
    const known = this.#clocks.get(digest);
    if (known !== undefined) return known;
    const firstMs = Math.floor((times[0] as number) * msPerUnit(id.origin));
    const lastMs = Math.ceil((times.at(-1) as number) * msPerUnit(id.origin));
    const clock = { ...this.#addPart(encodeClock(id, rows)), rows: times.length, firstMs, lastMs };
    if (this.#clocks.size === CLOCKS_MAX) this.#clocks.clear();
    this.#clocks.set(digest, clock);
    return clock;
  }

  #closePage(): void {
    const segments = this.#segments.splice(0);
    const first = segments[0];
    const last = segments.at(-1);
    if (first === undefined || last === undefined) return;
    for (const segment of segments)
      for (const [label, value] of labelPairsOf(segment)) this.#addPosting(label, value);
    this.#pages.push({
      origin: first.origin,
      first: [first.name, first.hostId],
      last: [last.name, last.hostId],
      part: encodeIndexPage(segments),
    });
  }

  #addPosting(label: string, value: string): void {
    const values = this.#postings.get(label) ?? new Map<string, number[]>();
    const pages = values.get(value) ?? [];
    if (pages.at(-1) === this.#pages.length) return;
    pages.push(this.#pages.length);
    values.set(value, pages);
    this.#postings.set(label, values);
  }

  #addIndex(): void {
    this.#closePage();
    const { partition, resolution, startMs, endMs, lifetimeSeconds, rank } = this.plan;
    const facts = {
      partition,
      resolution,
      startMs,
      endMs,
      lifetimeSeconds,
      rank,
      series: this.#series,
      rowsMax: this.#rowsMax,
    };
    const contents: Contents = {
      version: BLOCK_VERSION,
      ...facts,
      replaces: this.replaces,
      pages: this.#pages.map(({ part, ...bounds }) => ({ ...bounds, ...this.#addPart(part) })),
      postings: Array.from(this.#postings, ([label, values]) => [
        label,
        this.#addPart(encodeDocument([...values])),
      ]),
      hosts: this.#addPart(encodeDocument([...this.#hosts.values()])),
      digest: this.#digest.copy().digest('base64url'),
    };
    const contentsBytes = this.#addPart(encodeDocument(contents)).size;
    const footer = Buffer.alloc(FOOTER_BYTES);
    footer.write(BLOCK_MAGIC, footer.writeUInt32LE(contentsBytes));
    this.#addPart(footer);
    this.info = { name: this.name, ...facts, bytes: this.#offset, contentsBytes, digest: contents.digest };
  }

  #addPart(part: Buffer): ByteRange {
    const offset = this.#offset;
    this.#pending.push(part);
    this.#digest.update(part);
    this.#offset += part.length;
    return { offset, size: part.length };
  }
}
