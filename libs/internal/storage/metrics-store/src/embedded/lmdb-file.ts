/**
 * Validates an lmdb file before lmdb maps it, because a truncated file or a corrupt page kills the process
 * with a signal. The layout is that of lmdb-js' `mdb.c` on 64-bit little-endian machines.
 *
 *     page    8 B number | 8 B transaction | u16 pad | u16 flags | u16 lower | u16 upper | offsets of nodes
 *     meta    a page, from byte 24: u32 magic | u32 version | 8 B address | 8 B map size
 *             | free list, 48 B (page size first) | main tree, 48 B | 8 B last page | 8 B transaction
 *             | 8 B boot
 *     tree    u32 pad | u16 flags | u16 depth | 4 × 8 B counts | 8 B root
 *
 * 1. Both meta pages must be valid. lmdb uses the newer one, or the older one if the machine rebooted before
 *    the newer one was synced.
 * 2. Every page of its trees must be in the file, and is checked (lmdb-tree.ts).
 * 3. The file may end before the meta page's last page, because lmdb never writes a page that was allocated
 *    and freed in the same transaction.
 */
import { closeSync, fstatSync, openSync, readFileSync, readSync, statSync } from 'node:fs';
import { extname, join } from 'node:path';
import { Fault } from '@ringwatch/kernel';
import { treeAt, TreeWalk, type Tree } from './lmdb-tree.ts';

const META_BYTES = 168;
const MAGIC = 0xbeefc0de;
const VERSION = 2;
const FLAG_META = 0x08;
/** The keys of the free list are transaction IDs. */
const TRANSACTION_BYTES = 8;
/** Offsets in a larger file would not be safe integers. */
const FILE_BYTES_MAX = 2n ** 52n;
/** A flag of the free list: the transaction was not yet synced. */
const FLAG_UNSYNCED = 0x1000;

interface Meta {
  readonly pageBytes: number;
  readonly trees: readonly Tree[];
  readonly lastPage: bigint;
  readonly mapBytes: bigint;
  readonly transaction: bigint;
  readonly isSynced: boolean;
  readonly boot: bigint;
}

/**
 * True if `folder` is the database file itself. lmdb creates such a file by default when the name has an
 * extension, and existing stores may have that form.
 */
export function isSingleFile(folder: string): boolean {
  return extname(folder) !== '' && statSync(folder, { throwIfNoEntry: false })?.isFile() === true;
}

/**
 * Validates the database in `folder`. A missing database passes.
 * @throws {Fault} `data_loss` / `store_damaged`, naming the file; `unavailable` if it cannot be read.
 */
export function checkLmdbFile(folder: string): void {
  const [path, lock] = isSingleFile(folder)
    ? [folder, `${folder}-lock`]
    : [join(folder, 'data.mdb'), join(folder, 'lock.mdb')];
  // lmdb crashes if one of its paths is not a regular file.
  for (const each of [lock, path])
    if (statSync(each, { throwIfNoEntry: false })?.isFile() === false)
      throw new Fault('unavailable', `${each} is not a regular file`);
  let file: number | undefined;
  let flaw: string | undefined;
  try {
    file = openSync(path, 'r');
    flaw = flawOf(file);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return;
    throw new Fault('unavailable', `the embedded store ${path} cannot be read: ${String(error)}`, {
      cause: error,
    });
  } finally {
    if (file !== undefined) closeSync(file);
  }
  if (flaw === undefined) return;
  throw new Fault('data_loss', `the embedded store ${path} is corrupt: ${flaw}`, { reason: 'store_damaged' });
}

function flawOf(file: number): string | undefined {
  const sizeBytes = fstatSync(file).size;
  if (sizeBytes === 0) return undefined;
  const first = readMeta(file, 0);
  const second = first && readMeta(file, first.pageBytes);
  if (first === undefined || second === undefined) return 'a meta page is invalid';
  const { pageBytes, lastPage, mapBytes, trees } = activeMeta(first, second);
  const neededBytes = (lastPage + 1n) * BigInt(pageBytes);
  const readPage = (number: number): Buffer | undefined => read(file, number * pageBytes, pageBytes);
  if (neededBytes <= BigInt(sizeBytes))
    return new TreeWalk(pageBytes, Number(lastPage), readPage).flawOf(trees);
  // Only a complete walk can tell unwritten free pages from a truncation.
  const walk = new TreeWalk(pageBytes, Math.floor(sizeBytes / pageBytes) - 1, readPage);
  if (neededBytes <= mapBytes && walk.flawOf(trees, Infinity) === undefined) return undefined;
  return `the file has ${sizeBytes} bytes, expected at least ${neededBytes}`;
}

/** Returns the meta page that lmdb will use. */
function activeMeta(first: Meta, second: Meta): Meta {
  const [newest, other] = first.transaction >= second.transaction ? [first, second] : [second, first];
  return newest.isSynced || newest.boot === thisBoot() || second.transaction === 0n ? newest : other;
}

/** Returns the machine's boot ID as lmdb-js reads it: the hex digits before the first dash. */
function thisBoot(): bigint {
  try {
    const [digits] = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').split('-');
    return BigInt(`0x${digits}`);
  } catch {
    return 0n;
  }
}

function readMeta(file: number, at: number): Meta | undefined {
  const page = read(file, at, META_BYTES);
  if (page === undefined || (page.readUInt16LE(18) & FLAG_META) === 0) return undefined;
  if (page.readUInt32LE(24) !== MAGIC || page.readUInt32LE(28) !== VERSION) return undefined;
  const pageBytes = page.readUInt32LE(48);
  if (pageBytes < 512 || pageBytes > 65_536 || (pageBytes & (pageBytes - 1)) !== 0) return undefined;
  const lastPage = page.readBigUInt64LE(144);
  if (lastPage > FILE_BYTES_MAX / BigInt(pageBytes)) return undefined;
  return {
    pageBytes,
    trees: [{ ...treeAt(page, 48), keyBytes: TRANSACTION_BYTES }, treeAt(page, 96)],
    lastPage,
    mapBytes: page.readBigUInt64LE(40),
    transaction: page.readBigUInt64LE(152),
    isSynced: (page.readUInt16LE(52) & FLAG_UNSYNCED) === 0,
    boot: page.readBigUInt64LE(160),
  };
}

/** Reads `bytes` bytes at offset `at`. Returns undefined if the file is too short. */
function read(file: number, at: number, bytes: number): Buffer | undefined {
  const buffer = Buffer.alloc(bytes);
  return readSync(file, buffer, 0, bytes, at) === bytes ? buffer : undefined;
}
