/** Reads the parts of blocks. One cache holds decoded indexes and the bytes of remote blocks. */
import { LRUCache } from 'lru-cache';
import type { Bucket, StoredObject } from '../bucket/bucket.ts';
import {
  BLOCK_MAGIC,
  decodeContents,
  decodeIndexPage,
  decodePostings,
  FOOTER_BYTES,
  type BlockInfo,
  type Contents,
  type HostSpan,
  type PageBounds,
  type Postings,
  type Segment,
  type SpanMs,
} from '../format/block-index.ts';
import { minuteNameOf } from '../format/minute-blocks.ts';
import { check, corruptBlock, decodeDocument, decoding, type ByteRange } from '../format/part.ts';
import { bisect, type BlockOrigin } from '../format/series.ts';
import { SliceCache, type PrefetchBudget } from './slice-cache.ts';
import type { WaitBudget } from './wait-budget.ts';

/** The estimated memory of a decoded index: per compressed byte, and per segment. */
const DECODED_BYTES = { perByte: 20, perSegment: 200 };
const INDEX_PREFETCH_BYTES = 256 * 1024;
const CONCURRENT_BLOCKS = 16;

/** By origin and host id: the times of the host's first and last row. */
type BlockHosts = Record<BlockOrigin, ReadonlyMap<string, SpanMs>>;

export class BlockReader {
  /** A table of contents is cached by the block's name, and any other part by its entry in that table. */
  readonly #cache: LRUCache<string | ByteRange, object>;
  readonly #slices: SliceCache;

  /** @param cache its size in bytes, or the reader whose cache this reader shares. */
  constructor(
    readonly bucket: Bucket,
    cache: number | BlockReader,
    private readonly waits?: WaitBudget,
  ) {
    this.#cache = typeof cache === 'number' ? new LRUCache({ maxSize: cache }) : cache.#cache;
    this.#slices = typeof cache === 'number' ? new SliceCache(bucket, this.#cache) : cache.#slices;
  }

  isRemote({ name }: StoredObject): boolean {
    return this.bucket.remoteReadsOf?.(name) !== undefined;
  }

  /** Starts to load parts of a remote block into the cache. */
  prefetch({ name, bytes }: StoredObject, wanted: readonly ByteRange[], budget?: PrefetchBudget): void {
    const remote = this.bucket.remoteReadsOf?.(name);
    if (remote === undefined || this.#cache.maxSize < remote.sliceBytes || this.waits?.isSpent) return;
    const ranges = wanted.filter((range) => isInside(range, bytes) && !this.#cache.has(range));
    this.#slices.prefetch({ name, bytes, ...remote }, ranges, budget ?? { bytes: INDEX_PREFETCH_BYTES });
  }

  /** Reads a block's own description. @throws {Fault} as every method: `data_loss`, or that of the bucket. */
  async describe({ name, bytes }: StoredObject): Promise<BlockInfo & Pick<Contents, 'replaces'>> {
    const [part] = await this.parts({ name, bytes }, [{ offset: bytes - FOOTER_BYTES, size: FOOTER_BYTES }]);
    const footer = Buffer.from(part as Uint8Array);
    if (!footer.toString('latin1').endsWith(BLOCK_MAGIC)) throw corruptBlock(name, 'it has no footer');
    const object = { name, bytes, contentsBytes: footer.readUInt32LE() };
    const {
      version: _version,
      pages: _pages,
      hosts: _hosts,
      postings: _postings,
      ...facts
    } = await this.contents(object);
    return { ...facts, ...object };
  }

  contents(block: StoredObject & Pick<BlockInfo, 'contentsBytes'>): Contents | Promise<Contents> {
    const size = block.contentsBytes;
    const range = { offset: block.bytes - FOOTER_BYTES - size, size };
    return this.#document(block, range, decodeContents, block.name);
  }

  async hosts(block: BlockInfo): Promise<BlockHosts> {
    return this.#document(block, (await this.contents(block)).hosts, (part) => {
      const hosts = { imported: new Map<string, SpanMs>(), reported: new Map<string, SpanMs>() };
      for (const [origin, hostId, firstMs, lastMs] of decodeDocument(part) as HostSpan[])
        hosts[origin].set(hostId, { firstMs, lastMs });
      return hosts;
    });
  }

  /** Reads remote blocks concurrently. An unreadable block has no `hosts`; a read of its rows reports it. */
  async *hostsOfEach<B extends BlockInfo>(
    blocks: readonly B[],
  ): AsyncGenerator<{ readonly block: B; readonly hosts: BlockHosts | undefined }> {
    const count = blocks.some((block) => this.isRemote(block)) ? CONCURRENT_BLOCKS : 1;
    for (let from = 0; from < blocks.length; from += count) {
      const group = blocks.slice(from, from + count);
      const reads = group.map((block) => this.hosts(block).catch(() => undefined));
      for (const [i, block] of group.entries()) yield { block, hosts: await reads[i] };
    }
  }

  async postings(block: BlockInfo, label: string): Promise<Postings> {
    const found = (await this.contents(block)).postings.find(([name]) => name === label);
    return found === undefined ? [] : this.#document(block, found[1], decodePostings);
  }

  async pages(block: BlockInfo, wanted: readonly PageBounds[]): Promise<(readonly Segment[])[]> {
    const pages = wanted.map((page) => this.#cache.get(page) as Segment[] | undefined);
    const missing = wanted.filter((_, i) => pages[i] === undefined);
    const parts = missing.length === 0 ? [] : await this.parts(block, missing);
    return wanted.map((page, i) => {
      if (pages[i] !== undefined) return pages[i];
      const segments = decoding(block.name, () => decodeIndexPage(parts.shift() as Uint8Array, page.origin));
      const size = segments.reduce((sum, { key }) => sum + DECODED_BYTES.perSegment + key.length, 1);
      this.#cache.set(page, segments, { size });
      return segments;
    });
  }

  /** Frees the decoded index of a block that has been merged or deleted. */
  forget(name: string): void {
    const minuteName = minuteNameOf(name);
    if (minuteName !== undefined) this.forget(minuteName);
    const contents = this.#cache.peek(name) as Contents | undefined;
    if (contents === undefined) return;
    const postings = contents.postings.map(([, part]) => part);
    for (const key of [name, contents.hosts, ...contents.pages, ...postings]) this.#cache.delete(key);
  }

  /** Reads parts without verifying them. Neighbours share a request. */
  async parts(
    { name, bytes }: StoredObject,
    wanted: readonly ByteRange[],
    signal?: AbortSignal,
  ): Promise<Uint8Array[]> {
    const areInside = wanted.every((range) => isInside(range, bytes));
    decoding(name, () => check(areInside, 'a part lies outside the block'));
    const remote = this.bucket.remoteReadsOf?.(name);
    if (remote !== undefined && this.#cache.maxSize >= remote.sliceBytes) {
      signal?.throwIfAborted();
      return this.#slices.read({ name, bytes, ...remote }, wanted, this.waits);
    }
    const { gapBytes } = remote ?? this.bucket;
    const ranges: { readonly offset: number; size: number }[] = [];
    for (const { offset, size } of wanted.toSorted((a, b) => a.offset - b.offset)) {
      const last = ranges.at(-1);
      if (last === undefined || offset > last.offset + last.size + gapBytes) ranges.push({ offset, size });
      else last.size = Math.max(last.size, offset + size - last.offset);
    }
    const read = await this.bucket.read(name, ranges, signal);
    return wanted.map(({ offset, size }) => {
      const i = bisect(ranges.length, (at) => (ranges[at] as ByteRange).offset > offset) - 1;
      const { buffer, byteOffset } = read[i] as Uint8Array;
      return new Uint8Array(buffer, byteOffset + offset - (ranges[i] as ByteRange).offset, size);
    });
  }

  #document<T extends object>(
    block: StoredObject,
    range: ByteRange,
    decode: (part: Uint8Array) => T,
    key: string | ByteRange = range,
  ): T | Promise<T> {
    const known = this.#cache.get(key) as T | undefined;
    if (known !== undefined) return known;
    return this.parts(block, [range]).then(([part]) => {
      const decoded = decoding(block.name, () => decode(part as Uint8Array));
      this.#cache.set(key, decoded, { size: range.size * DECODED_BYTES.perByte });
      return decoded;
    });
  }
}

function isInside({ offset, size }: ByteRange, bytes: number): boolean {
  return (
    Number.isInteger(offset) && Number.isInteger(size) && offset >= 0 && size > 0 && offset + size <= bytes
  );
}
