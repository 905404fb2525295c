/**
 * Snapshot files. Each snapshot is written in chunks to a temporary file, which is renamed once it is
 * complete and synced.
 *
 *     file    "RWSF" | u16 version = 1 | u16 0 | u32 group | u32 0 | u64 index | u64 term | u32 crc of these
 *     chunk   u32 bytes | u32 crc of the bytes | bytes
 *     end     u32 0 | u32 crc over all chunks
 *
 * Little-endian, CRC-32. The file name also holds the group, index and term. The membership is stored in
 * the log, which records the current snapshot. Any other snapshot file is a leftover of a crash.
 */
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { Fault } from '@ringwatch/kernel';
import type { LogDisk, LogFile } from '../wal/log-disk.ts';
import type { GroupId, SnapshotSink, SnapshotSource } from '../peers/peer-transport.ts';

/** Identifies a snapshot: the state of `group` after the entry at `index` and `term`. */
export interface SnapshotName {
  readonly group: GroupId;
  readonly index: number;
  readonly term: number;
}

/** Maximum chunk size on disk and on the network. Larger input is split. */
export const CHUNK_BYTES_MAX = 256 * 1024;

const MAGIC = 0x46535752; // "RWSF"
const VERSION = 1;
const HEADER_BYTES = 36;
const CHUNK_HEADER_BYTES = 8;
const NAME = /^(\d+)-(\d+)-(\d+)\.snapshot$/;

export class SnapshotFiles {
  readonly #disk: LogDisk;
  readonly #folder: string;
  #next = 0;

  /** Creates the folder if needed, and removes the unfinished files of earlier runs. */
  constructor(disk: LogDisk, folder: string) {
    this.#disk = disk;
    this.#folder = folder;
    disk.makeFolder(folder);
    for (const name of disk.list(folder)) {
      if (name.endsWith('.part')) disk.remove(join(folder, name));
    }
  }

  /** Starts a new snapshot, which is invisible until its sink is finished. */
  create(name: SnapshotName): SnapshotSink {
    const part = join(this.#folder, `${this.#next++}.part`);
    return new FileSink(this.#disk, name, part, this.#folder);
  }

  /** Opens a snapshot. @throws {Fault} `data_loss` if it is missing or corrupt. */
  open(name: SnapshotName): SnapshotSource {
    if (!this.has(name)) throw corrupt(fileName(name), 'the file is missing');
    return new FileSource(this.#disk.open(join(this.#folder, fileName(name)), false), name);
  }

  has(name: SnapshotName): boolean {
    return this.#disk.list(this.#folder).includes(fileName(name));
  }

  /** Removes the snapshots of `group` for which `obsolete` returns true. */
  remove(group: GroupId, obsolete: (snapshot: SnapshotName) => boolean): void {
    for (const name of this.#disk.list(this.#folder)) {
      const [, itsGroup, index = 0, term = 0] = NAME.exec(name)?.map(Number) ?? [];
      if (itsGroup !== group || !obsolete({ group, index, term })) continue;
      this.#disk.remove(join(this.#folder, name));
    }
  }
}

/** Bytes between intermediate syncs. A single final sync of a large file would block all groups. */
const SYNC_EVERY_BYTES = 4 * 1024 * 1024;

class FileSink implements SnapshotSink {
  readonly #file: LogFile;
  #syncedTo = 0;
  #hasFailed = false;
  #at = HEADER_BYTES;
  #crc = 0;

  constructor(
    private readonly disk: LogDisk,
    private readonly name: SnapshotName,
    private readonly part: string,
    private readonly folder: string,
  ) {
    this.#file = disk.open(part, true);
    try {
      this.#file.write(header(name), 0);
    } catch (error) {
      this.abort();
      throw error;
    }
  }

  write(chunk: Uint8Array): void {
    for (let from = 0; from < chunk.length; from += CHUNK_BYTES_MAX) {
      this.#writeChunk(chunk.subarray(from, from + CHUNK_BYTES_MAX));
    }
  }

  finish(done: (stored: boolean) => void): void {
    try {
      this.#writeFrame(0, this.#crc);
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      this.abort();
      done(false);
      return;
    }
    this.#file.sync((fault) => {
      this.#file.close();
      done(fault === undefined && !this.#hasFailed && this.#publish());
    });
  }

  abort(): void {
    this.#file.close();
    this.disk.remove(this.part);
  }

  /** Renames the file into place. Returns false on a disk error; the next start removes the leftover. */
  #publish(): boolean {
    try {
      this.disk.rename(this.part, join(this.folder, fileName(this.name)));
      this.disk.syncFolder(this.folder);
      return true;
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      return false;
    }
  }

  #writeChunk(chunk: Uint8Array): void {
    this.#crc = crc32(chunk, this.#crc);
    this.#writeFrame(chunk.length, crc32(chunk));
    this.#file.write(chunk, this.#at);
    this.#at += chunk.length;
    if (this.#at - this.#syncedTo < SYNC_EVERY_BYTES) return;
    this.#syncedTo = this.#at;
    this.#file.sync((fault) => (this.#hasFailed ||= fault !== undefined));
  }

  #writeFrame(bytes: number, crc: number): void {
    const frame = Buffer.alloc(CHUNK_HEADER_BYTES);
    frame.writeUInt32LE(bytes, 0);
    frame.writeUInt32LE(crc, 4);
    this.#file.write(frame, this.#at);
    this.#at += CHUNK_HEADER_BYTES;
  }
}

class FileSource implements SnapshotSource {
  #at = HEADER_BYTES;
  #crc = 0;

  constructor(
    private readonly file: LogFile,
    private readonly name: SnapshotName,
  ) {
    if (!header(name).equals(this.#read(0, HEADER_BYTES))) throw this.#corrupt('invalid header');
  }

  next(): Uint8Array | undefined {
    const frame = this.#read(this.#at, CHUNK_HEADER_BYTES);
    const [bytes, crc] = [frame.readUInt32LE(0), frame.readUInt32LE(4)];
    this.#at += CHUNK_HEADER_BYTES;
    if (bytes === 0) {
      if (crc !== this.#crc) throw this.#corrupt('file checksum mismatch');
      return undefined;
    }
    if (bytes > CHUNK_BYTES_MAX) throw this.#corrupt(`chunk of ${bytes} bytes (limit ${CHUNK_BYTES_MAX})`);
    const chunk = this.#read(this.#at, bytes);
    if (crc32(chunk) !== crc) throw this.#corrupt('chunk checksum mismatch');
    this.#crc = crc32(chunk, this.#crc);
    this.#at += bytes;
    return chunk;
  }

  close(): void {
    this.file.close();
  }

  #read(at: number, bytes: number): Buffer {
    const target = Buffer.alloc(bytes);
    if (this.file.read(target, at) !== bytes) throw this.#corrupt('the file is truncated');
    return target;
  }

  #corrupt(detail: string): Fault {
    return corrupt(fileName(this.name), detail);
  }
}

function header({ group, index, term }: SnapshotName): Buffer {
  const bytes = Buffer.alloc(HEADER_BYTES);
  bytes.writeUInt32LE(MAGIC, 0);
  bytes.writeUInt16LE(VERSION, 4);
  bytes.writeUInt32LE(group, 8);
  bytes.writeBigUInt64LE(BigInt(index), 16);
  bytes.writeBigUInt64LE(BigInt(term), 24);
  bytes.writeUInt32LE(crc32(bytes.subarray(0, HEADER_BYTES - 4)), HEADER_BYTES - 4);
  return bytes;
}

function fileName({ group, index, term }: SnapshotName): string {
  return `${group}-${index}-${term}.snapshot`;
}

function corrupt(name: string, detail: string): Fault {
  return new Fault('data_loss', `snapshot ${name} cannot be used: ${detail}`, { reason: 'snapshot_corrupt' });
}
