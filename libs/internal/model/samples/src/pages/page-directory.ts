/** The directory of a host's pages in one window, and page schemas (docs/internals/formats/page.md). */
import { crc32, deflateRawSync, inflateRawSync } from 'node:zlib';
import { Fault } from '@ringwatch/kernel';
import { ByteReader, ByteWriter, SCHEMA_HASH_BYTES, schemaHash, type Schema } from '@ringwatch/metrics';
import { checksumOf, viewOf, type EncodedPage } from './page.ts';

const VERSION = 1;
const FRAGMENTED = 1;
const LOSS = 2;
/** Four varints, a hash and a checksum. */
const ENTRY_BYTES_MAX = 4 * 8 + SCHEMA_HASH_BYTES + 4;
/** 256 keys of 64 KiB, which is above the limit on series keys. */
const SCHEMA_TEXT_BYTES_MAX = 16 * 1024 * 1024;

export interface PageEntry {
  /** The page's position in the directory, and the total size of the pages before it. */
  readonly index: number;
  readonly offset: number;
  readonly size: number;
  readonly schemaHash: string;
  readonly firstMs: number;
  readonly lastMs: number;
  readonly lifetimeSeconds: number;
  /** Tells the page from another that a merge has put in its place. */
  readonly checksum: number;
}

export interface PageDirectory {
  /** In write order. */
  readonly entries: readonly PageEntry[];
  /** The pages come from several writes, so a merge would shrink them. */
  readonly isFragmented: boolean;
  /** The window's directory was corrupt, so pages may be missing. */
  readonly hasLoss: boolean;
}

let writer: ByteWriter | undefined;

/** Returns `entries` followed by entries for `pages`. */
export function withPages(entries: readonly PageEntry[], pages: readonly EncodedPage[]): PageEntry[] {
  const all = [...entries];
  for (const { schema, bytes, firstMs, lastMs, lifetimeSeconds } of pages) {
    const place = { index: all.length, offset: sizeOf(all), size: bytes.length };
    const checksum = checksumOf(bytes);
    all.push({ ...place, schemaHash: schema.hash, firstMs, lastMs, lifetimeSeconds, checksum });
  }
  return all;
}

/** The total size of all pages of a directory. */
export function sizeOf(entries: readonly PageEntry[]): number {
  const last = entries.at(-1);
  return last === undefined ? 0 : last.offset + last.size;
}

/** The time at which the last sample of a page expires, in Unix milliseconds. */
export function expiryMsOf(page: Pick<PageEntry, 'lastMs' | 'lifetimeSeconds'>): number {
  return page.lastMs + page.lifetimeSeconds * 1_000;
}

export function encodeDirectory({ entries, isFragmented, hasLoss }: PageDirectory): Buffer {
  const to = (writer ??= new ByteWriter());
  to.at = 0;
  to.reserve(entries.length * ENTRY_BYTES_MAX + 6);
  to.u8(VERSION);
  to.u8((isFragmented ? FRAGMENTED : 0) | (hasLoss ? LOSS : 0));
  const bytes = Buffer.from(to.bytes.buffer);
  let before = { firstMs: 0, lifetimeSeconds: 0 };
  for (const entry of entries) {
    to.at += bytes.write(entry.schemaHash, to.at, 'hex');
    to.at = bytes.writeUInt32LE(entry.checksum, to.at);
    to.varint(entry.size);
    to.signed(entry.firstMs - before.firstMs);
    to.varint(entry.lastMs - entry.firstMs);
    to.signed(entry.lifetimeSeconds - before.lifetimeSeconds);
    before = entry;
  }
  return Buffer.from(bytes.subarray(0, bytes.writeUInt32LE(crc32(bytes.subarray(0, to.at)), to.at)));
}

/**
 * A missing directory has no entries. A corrupt one has none either, and `hasLoss`.
 * @throws {Fault} `unimplemented` for an intact directory of an unknown version, which must not be replaced.
 */
export function decodePageDirectory(stored: Uint8Array | undefined): PageDirectory {
  const empty = { entries: [], isFragmented: false, hasLoss: stored !== undefined };
  if (stored === undefined || stored.length < 6) return empty;
  const bytes = Buffer.from(stored.buffer, stored.byteOffset, stored.length - 4);
  if (crc32(bytes) !== checksumOf(stored)) return empty;
  if (bytes[0] !== VERSION)
    throw new Fault('unimplemented', `unsupported page directory version ${bytes[0]} (expected ${VERSION})`);
  const flags = bytes[1] as number;
  try {
    const entries = readEntries(bytes);
    return { entries, isFragmented: (flags & FRAGMENTED) !== 0, hasLoss: (flags & LOSS) !== 0 };
  } catch {
    return empty;
  }
}

function readEntries(bytes: Buffer): PageEntry[] {
  const entries: PageEntry[] = [];
  const from = new ByteReader(viewOf(bytes), 2);
  for (let [offset, firstMs, lifetimeSeconds] = [0, 0, 0]; from.at < bytes.length;) {
    const hash = bytes.toString('hex', from.at, from.at + SCHEMA_HASH_BYTES);
    const checksum = bytes.readUInt32LE(from.at + SCHEMA_HASH_BYTES);
    from.at += SCHEMA_HASH_BYTES + 4;
    const size = from.varint();
    firstMs += from.signed();
    const lastMs = firstMs + from.varint();
    lifetimeSeconds += from.signed();
    const index = entries.length;
    entries.push({ index, offset, size, schemaHash: hash, firstMs, lastMs, lifetimeSeconds, checksum });
    offset += size;
  }
  return entries;
}

export function encodePageSchema({ keys }: Schema): Buffer {
  return Buffer.concat([Uint8Array.of(VERSION), deflateRawSync(keys.join('\n'))]);
}

/** Returns undefined if `bytes` are not the schema with this hash. */
export function decodePageSchema(hash: string, bytes: Uint8Array | undefined): Schema | undefined {
  if (bytes?.[0] !== VERSION) return undefined;
  try {
    const text = inflateRawSync(bytes.subarray(1), { maxOutputLength: SCHEMA_TEXT_BYTES_MAX }).toString();
    return schemaHash([text]) === hash ? { hash, keys: text.split('\n') } : undefined;
  } catch {
    return undefined;
  }
}
