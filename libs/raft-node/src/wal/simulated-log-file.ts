/** A file of the simulated disk: its contents, and the writes that are not durable yet. */
import { assert, Fault } from '@ringwatch/kernel';
import type { LogFile } from '../index.ts';

export const SECTOR_BYTES = 512;

/** A sector's previous contents, and the range of bytes that was written. */
export interface Unsynced {
  readonly before: Buffer;
  from: number;
  to: number;
}

/** The writes between two syncs. */
export interface Generation {
  readonly sectors: Map<number, Unsynced>;
  sizeBefore: number;
  hasFailed: boolean;
}

export interface Content {
  bytes: Buffer;
  sizeBytes: number;
  /** Oldest first. New writes go to the last generation. */
  generations: Generation[];
}

/** The parts of the disk that a file uses. */
export interface FileHost {
  check(): void;
  operate(): void;
  fails(): boolean;
  synced(): void;
  schedule(done: () => void): void;
  /** @throws {Fault} `resource_exhausted`, reason `disk_full`. */
  grow(bytes: number): void;
}

export class SimulatedLogFile implements LogFile {
  readonly #content: Content;
  readonly #host: FileHost;
  #isClosed = false;

  constructor(content: Content, host: FileHost) {
    this.#content = content;
    this.#host = host;
  }

  sizeBytes(): number {
    this.#check();
    return this.#content.sizeBytes;
  }

  read(target: Uint8Array, position: number): number {
    this.#check();
    const { bytes, sizeBytes } = this.#content;
    return bytes.copy(target, 0, position, Math.min(sizeBytes, position + target.length));
  }

  write(source: Uint8Array, position: number): void {
    this.#check();
    const end = position + source.length;
    if (end > this.#content.sizeBytes) this.#host.grow(end - this.#content.sizeBytes);
    this.#remember(position, end);
    this.#content.bytes.set(source, position);
    this.#content.sizeBytes = Math.max(this.#content.sizeBytes, end);
    // A crash during this write leaves its data to chance, like any other unsynced data.
    this.#host.operate();
  }

  truncate(sizeBytes: number): void {
    this.#check();
    this.#host.operate();
    const content = this.#content;
    if (sizeBytes > content.sizeBytes) this.#host.grow(sizeBytes - content.sizeBytes);
    this.#remember(Math.min(sizeBytes, content.sizeBytes), Math.max(sizeBytes, content.sizeBytes));
    content.bytes.fill(0, sizeBytes);
    content.sizeBytes = sizeBytes;
  }

  sync(done: (fault?: Fault) => void): void {
    this.#check();
    this.#host.operate();
    const content = this.#content;
    const { sizeBytes } = content;
    const covered = content.generations.at(-1) as Generation;
    content.generations.push(newGeneration(sizeBytes));
    this.#host.schedule(() => {
      const hasFailed = this.#host.fails();
      const count = content.generations.indexOf(covered) + 1;
      const ended = content.generations.splice(0, count);
      if (hasFailed) {
        for (const generation of ended) generation.hasFailed = true;
        content.generations.unshift(...ended);
        return done(syncFault());
      }
      const failed = ended.filter((generation) => generation.hasFailed);
      for (const { sectors, hasFailed } of ended)
        if (!hasFailed)
          for (const number of sectors.keys()) for (const old of failed) old.sectors.delete(number);
      // The size is file system metadata, which a later successful sync does persist.
      for (const old of failed) old.sizeBefore = sizeBytes;
      content.generations.unshift(...failed.filter(({ sectors }) => sectors.size > 0));
      this.#host.synced();
      done();
    });
  }

  close(): void {
    assert(!this.#isClosed, 'a file is closed twice');
    this.#isClosed = true;
  }

  #check(): void {
    this.#host.check();
    assert(!this.#isClosed, 'a closed file is used');
  }

  /** Saves the current contents of [from, to) for a crash, and grows the buffer to cover the range. */
  #remember(from: number, to: number): void {
    const content = this.#content;
    const needed = Math.ceil(to / SECTOR_BYTES) * SECTOR_BYTES;
    if (needed > content.bytes.length) {
      const grown = Buffer.alloc(Math.max(needed, content.bytes.length * 2));
      content.bytes.copy(grown);
      content.bytes = grown;
    }
    const { sectors } = content.generations.at(-1) as Generation;
    for (let number = Math.floor(from / SECTOR_BYTES); number * SECTOR_BYTES < to; number++) {
      const start = number * SECTOR_BYTES;
      const range = { from: Math.max(from - start, 0), to: Math.min(to - start, SECTOR_BYTES) };
      const known = sectors.get(number);
      if (known === undefined) {
        const before = Buffer.from(content.bytes.subarray(start, start + SECTOR_BYTES));
        sectors.set(number, { before, ...range });
      } else {
        known.from = Math.min(known.from, range.from);
        known.to = Math.max(known.to, range.to);
      }
    }
  }
}

export function newGeneration(sizeBefore: number): Generation {
  return { sectors: new Map(), sizeBefore, hasFailed: false };
}

export function syncFault(): Fault {
  return new Fault('unavailable', 'EIO: i/o error, fdatasync', { reason: 'disk_failed' });
}
