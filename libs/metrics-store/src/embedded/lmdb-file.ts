/**
 * Looks at an lmdb file before lmdb maps it: a file that is cut, or a page that is damaged, ends the process
 * by a signal there. The layout is that of lmdb-js' `mdb.c` on 64-bit little-endian machines.
 *
 *     page    8 B number | 8 B transaction | u16 pad | u16 flags | u16 lower | u16 upper | offsets of nodes
 *     meta    a page, from byte 24: u32 magic | u32 version | 8 B address | 8 B map size
 *             | free list, 48 B (page size first) | main tree, 48 B | 8 B last page | 8 B transaction
 *             | 8 B boot
 *     tree    u32 pad | u16 flags | u16 depth | 4 × 8 B counts | 8 B root
 *
 * 1. Both metas are whole, and the file reaches to the last page of the one that lmdb will take: the newest,
 *    or, when the machine was started since and the newest had not been synced, the other.
 * 2. Every page of its trees is looked at (lmdb-tree.ts).
 */
import { closeSync, fstatSync, openSync, readFileSync, readSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { Fault } from '@ringwatch/kernel';
import { treeAt, TreeWalk, type Tree } from './lmdb-tree.ts';

const META_BYTES = 168;
const MAGIC = 0xbeefc0de;
const VERSION = 2;
const FLAG_META = 0x08;
/** The free list's keys are transactions. */
const TRANSACTION_BYTES = 8;
/** Offsets in a larger file are no safe integers. */
const FILE_BYTES_MAX = 2n ** 52n;
/** A flag of the free list: the transaction was not yet synced. */
const FLAG_UNSYNCED = 0x1000;

interface Meta {
  readonly pageBytes: number;
  readonly trees: readonly Tree[];
  readonly lastPage: bigint;
  readonly transaction: bigint;
  readonly isSynced: boolean;
  readonly boot: bigint;
}

/**
 * Checks the database in `folder`; none there is fine.
 * @throws {Fault} `data_loss` / `store_damaged`, naming the file; `unavailable` when it cannot be read.
 */
export function checkLmdbFile(folder: string): void {
  const path = join(folder, 'data.mdb');
  // lmdb does not survive another thing in place of its files.
  for (const each of [join(folder, 'lock.mdb'), path])
    if (statSync(each, { throwIfNoEntry: false })?.isFile() === false)
      throw new Fault('unavailable', `${each} is no file`);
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
  throw new Fault('data_loss', `the embedded store ${path} is damaged: ${flaw}`, { reason: 'store_damaged' });
}

function flawOf(file: number): string | undefined {
  const sizeBytes = fstatSync(file).size;
  if (sizeBytes === 0) return undefined;
  const first = readMeta(file, 0);
  const second = first && readMeta(file, first.pageBytes);
  if (first === undefined || second === undefined) return 'a first page is not that of a database';
  const { pageBytes, lastPage, trees } = taken(first, second);
  const neededBytes = (lastPage + 1n) * BigInt(pageBytes);
  if (neededBytes > BigInt(sizeBytes)) return `it has ${sizeBytes} bytes of at least ${neededBytes}`;
  const readPage = (number: number): Buffer | undefined => read(file, number * pageBytes, pageBytes);
  return new TreeWalk(pageBytes, Number(lastPage), readPage).flawOf(trees);
}

/** The one that lmdb goes on from. */
function taken(first: Meta, second: Meta): Meta {
  const [newest, other] = first.transaction >= second.transaction ? [first, second] : [second, first];
  return newest.isSynced || newest.boot === thisBoot() || second.transaction === 0n ? newest : other;
}

/** What lmdb-js makes of the machine's boot id: the digits before the first dash. */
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
    transaction: page.readBigUInt64LE(152),
    isSynced: (page.readUInt16LE(52) & FLAG_UNSYNCED) === 0,
    boot: page.readBigUInt64LE(160),
  };
}

/** `bytes` bytes from `at`, or undefined when the file ends before. */
function read(file: number, at: number, bytes: number): Buffer | undefined {
  const buffer = Buffer.alloc(bytes);
  return readSync(file, buffer, 0, bytes, at) === bytes ? buffer : undefined;
}
