/** Reads the parts of blocks from a bucket, and caches their decoded index. */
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
import { check, corruptBlock, decodeDocument, decoding, type ByteRange } from '../format/part.ts';
import { bisect, type BlockOrigin } from '../format/series.ts';

/** The estimated memory of a decoded index: per compressed byte, and per segment. */
const DECODED_BYTES = { perByte: 20, perSegment: 200 };

export class BlockReader {
  /** A table of contents is cached by the block's name, and any other part by its entry in that table. */
  readonly #cache: LRUCache<string | ByteRange, object>;

  constructor(
    readonly bucket: Bucket,
    cacheBytes: number,
  ) {
    this.#cache = new LRUCache({ maxSize: cacheBytes });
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

  /** By origin and host id: the times of the host's first and last row. */
  async hosts(block: BlockInfo): Promise<Record<BlockOrigin, ReadonlyMap<string, SpanMs>>> {
    return this.#document(block, (await this.contents(block)).hosts, (part) => {
      const hosts = { imported: new Map<string, SpanMs>(), reported: new Map<string, SpanMs>() };
      for (const [origin, hostId, firstMs, lastMs] of decodeDocument(part) as HostSpan[])
        hosts[origin].set(hostId, { firstMs, lastMs });
      return hosts;
    });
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

  /** Reads parts without verifying them. Neighbours share a request. */
  async parts(
    { name, bytes }: StoredObject,
    wanted: readonly ByteRange[],
    signal?: AbortSignal,
  ): Promise<Uint8Array[]> {
    const isInside = ({ offset, size }: ByteRange): boolean =>
      Number.isInteger(offset) && Number.isInteger(size) && offset >= 0 && size > 0 && offset + size <= bytes;
    decoding(name, () => check(wanted.every(isInside), 'a part lies outside the block'));
    const ranges: { readonly offset: number; size: number }[] = [];
    for (const { offset, size } of wanted.toSorted((a, b) => a.offset - b.offset)) {
      const last = ranges.at(-1);
      if (last === undefined || offset > last.offset + last.size + this.bucket.gapBytes)
        ranges.push({ offset, size });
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
