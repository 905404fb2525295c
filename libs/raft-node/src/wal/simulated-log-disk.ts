/**
 * An in-memory {@link LogDisk} that models the power-loss behaviour of a real disk. It is deterministic for a
 * given random source.
 *
 * 1. A write is durable once a sync that started after it has completed. Until then,
 *    {@link SimulatedLogDisk.crash} leaves each 512-byte sector with its old data, its new data or garbage.
 *    Garbage replaces only bytes whose value was changing, as in SQLite's "powersafe overwrite".
 * 2. Creations, renames and removals become durable, in order, when the folder is synced. A crash keeps a
 *    prefix of the unsynced changes.
 * 3. Pages that failed to sync read as written and are marked clean, so later syncs do not save them unless
 *    they are rewritten. A restarted process reads them from the page cache as if they were durable, until a
 *    crash or {@link SimulatedLogDisk.evict} drops them.
 * 4. A crash or restart invalidates all open handles, and syncs in flight never complete.
 */
import { assert, Fault, randomBelow, type Random } from '@ringwatch/kernel';
import type { LogDisk, LogFile } from '../index.ts';
import {
  newGeneration,
  SECTOR_BYTES,
  SimulatedLogFile,
  syncFault,
  type Content,
  type FileHost,
  type Unsynced,
} from './simulated-log-file.ts';

/** A crash turns one in this many unsynced sectors into garbage. */
const GARBAGE_ODDS = 8;

/** Thrown by the operation at which {@link SimulatedLogDisk.crashAfter} fires, and by all later ones. */
export class SimulatedCrash extends Error {
  override readonly name = 'SimulatedCrash';
}

export interface SimulatedLogDiskOptions {
  readonly random: Random;
  /** Total size of all files at which the disk is full. Default: unlimited. */
  readonly capacityBytes?: number;
  /** Schedules the completion of a sync. Default: completes immediately. */
  readonly schedule?: (done: () => void) => void;
}

interface NameChange {
  readonly folder: string;
  readonly apply: (names: Map<string, Content>) => void;
}

export class SimulatedLogDisk implements LogDisk {
  readonly #random: Random;
  readonly #schedule: (done: () => void) => void;
  /** The directory entries that a process sees, and those that are durable. */
  #names = new Map<string, Content>();
  #durableNames = new Map<string, Content>();
  #changes: NameChange[] = [];
  #failingSyncs = 0;
  #operationsLeft = Infinity;
  #isDown = false;
  #epoch = 0;
  /** Total size of all files at which the disk is full. */
  capacityBytes: number;
  /** Event counts. `tornWrites` counts files in which a crash kept some unsynced sectors and lost others. */
  readonly counters = {
    syncs: 0,
    syncErrors: 0,
    crashes: 0,
    tornWrites: 0,
    lostBytes: 0,
    bitFlips: 0,
    evictions: 0,
    fullErrors: 0,
  };

  constructor({ random, capacityBytes = Infinity, schedule = (done) => done() }: SimulatedLogDiskOptions) {
    this.#random = random;
    this.capacityBytes = capacityBytes;
    this.#schedule = schedule;
  }

  /** Makes the next `count` file or folder syncs fail. */
  failSyncs(count: number): void {
    this.#failingSyncs = count;
  }

  /** Lets `operations` more operations succeed. The next operation throws {@link SimulatedCrash}. */
  crashAfter(operations: number): void {
    this.#operationsLeft = operations;
  }

  /** Simulates a power loss and a reboot. */
  crash(): void {
    this.counters.crashes++;
    this.#epoch++;
    this.#isDown = false;
    this.#operationsLeft = Infinity;
    this.#names = new Map(this.#durableNames);
    const kept = randomBelow(this.#random, this.#changes.length + 1);
    for (const change of this.#changes.slice(0, kept)) change.apply(this.#names);
    this.#changes = [];
    this.#durableNames = new Map(this.#names);
    for (const content of new Set(this.#names.values())) this.#tear(content);
  }

  /** Simulates a process restart, which keeps all written data, synced or not. */
  restart(): void {
    this.#epoch++;
    this.#isDown = false;
    this.#operationsLeft = Infinity;
  }

  /** Sets the capacity so that only `bytes` more bytes fit. */
  fill(bytes: number): void {
    this.capacityBytes = bytes;
    for (const { sizeBytes } of this.#names.values()) this.capacityBytes += sizeBytes;
  }

  /**
   * Evicts the pages that failed to sync from the page cache, so that reads return the data on the medium.
   */
  evict(): void {
    for (const { bytes, generations } of new Set(this.#names.values())) {
      const dirty = new Set(
        generations.flatMap((generation) => (generation.hasFailed ? [] : [...generation.sectors.keys()])),
      );
      const failed = generations.filter(({ hasFailed }) => hasFailed);
      for (const number of new Set(failed.flatMap(({ sectors }) => [...sectors.keys()]))) {
        if (dirty.has(number)) continue;
        const candidates = failed.flatMap(({ sectors }) => sectors.get(number) ?? []);
        this.#settle(bytes, number, candidates);
        for (const { sectors } of failed) sectors.delete(number);
        this.counters.evictions++;
      }
    }
  }

  /** Flips one bit of the file at `path`. */
  flipBit(path: string, position: number, bit: number): void {
    const { bytes, sizeBytes } = this.#content(path);
    assert(position < sizeBytes && bit < 8, 'the bit to flip is out of range');
    bytes.writeUInt8(bytes.readUInt8(position) ^ (1 << bit), position);
    this.counters.bitFlips++;
  }

  /** Returns the paths of all files, sorted. */
  paths(): string[] {
    return [...this.#names.keys()].toSorted();
  }

  /** Returns a copy of a file's contents, as a process would read them. */
  contentOf(path: string): Buffer {
    const { bytes, sizeBytes } = this.#content(path);
    return Buffer.from(bytes.subarray(0, sizeBytes));
  }

  /** Folders are implicit, so this only counts as an operation. */
  makeFolder(): void {
    this.#operate();
  }

  list(path: string): string[] {
    const prefix = `${path}/`;
    return [...this.#names.keys()]
      .filter((name) => name.startsWith(prefix))
      .map((name) => name.slice(prefix.length));
  }

  open(path: string, create: boolean): LogFile {
    if (create && !this.#names.has(path)) {
      this.#operate();
      const content = { bytes: Buffer.alloc(0), sizeBytes: 0, generations: [newGeneration(0)] };
      this.#change(path, (names) => void names.set(path, content));
    }
    return new SimulatedLogFile(this.#content(path), this.#hostOf(this.#epoch));
  }

  rename(from: string, to: string): void {
    this.#operate();
    const content = this.#content(from);
    this.#change(to, (names) => {
      names.delete(from);
      names.set(to, content);
    });
  }

  remove(path: string): void {
    this.#operate();
    this.#content(path);
    this.#change(path, (names) => void names.delete(path));
  }

  syncFolder(path: string): void {
    this.#operate();
    if (this.#fails()) throw syncFault();
    this.counters.syncs++;
    const isInside = ({ folder }: NameChange): boolean => folder === path;
    for (const change of this.#changes.filter(isInside)) change.apply(this.#durableNames);
    this.#changes = this.#changes.filter((change) => !isInside(change));
  }

  #change(path: string, apply: NameChange['apply']): void {
    apply(this.#names);
    this.#changes.push({ folder: path.slice(0, Math.max(path.lastIndexOf('/'), 0)), apply });
  }

  #content(path: string): Content {
    const content = this.#names.get(path);
    if (content === undefined) throw new Fault('not_found', `no file ${path}`);
    return content;
  }

  #operate(): void {
    if (this.#isDown) throw new SimulatedCrash('the disk is down');
    if (this.#operationsLeft-- > 0) return;
    this.#isDown = true;
    throw new SimulatedCrash('power loss');
  }

  #fails(): boolean {
    if (this.#failingSyncs === 0) return false;
    this.#failingSyncs--;
    this.counters.syncErrors++;
    return true;
  }

  #hostOf(epoch: number): FileHost {
    return {
      check: () => {
        assert(epoch === this.#epoch, 'a handle from before the crash is used');
        if (this.#isDown) throw new SimulatedCrash('the disk is down');
      },
      operate: () => this.#operate(),
      fails: () => this.#fails(),
      synced: () => {
        this.counters.syncs++;
      },
      schedule: (done) => this.#schedule(() => epoch === this.#epoch && !this.#isDown && done()),
      grow: (bytes) => {
        let usedBytes = bytes;
        if (this.capacityBytes < Infinity)
          for (const { sizeBytes } of this.#names.values()) usedBytes += sizeBytes;
        if (usedBytes <= this.capacityBytes) return;
        this.counters.fullErrors++;
        throw new Fault('resource_exhausted', 'no space left', { reason: 'disk_full' });
      },
    };
  }

  #tear(content: Content): void {
    const { generations, bytes } = content;
    const kept = { lost: 0, written: 0 };
    for (const number of new Set(generations.flatMap(({ sectors }) => [...sectors.keys()]))) {
      const candidates = generations.flatMap(({ sectors }) => sectors.get(number) ?? []);
      kept[this.#settle(bytes, number, candidates)]++;
    }
    if (kept.lost > 0 && kept.written > 0) this.counters.tornWrites++;
    const sizes = [...generations.map(({ sizeBefore }) => sizeBefore), content.sizeBytes];
    const sizeBytes = sizes[randomBelow(this.#random, sizes.length)] as number;
    bytes.fill(0, sizeBytes);
    content.sizeBytes = sizeBytes;
    content.generations = [newGeneration(sizeBytes)];
  }

  /** Chooses the durable contents of a sector with unsynced writes. */
  #settle(bytes: Buffer, number: number, candidates: readonly Unsynced[]): 'lost' | 'written' {
    const start = number * SECTOR_BYTES;
    const written = Buffer.from(bytes.subarray(start, start + SECTOR_BYTES));
    const chosen = candidates[randomBelow(this.#random, candidates.length + 1)];
    if (chosen !== undefined) {
      chosen.before.copy(bytes, start);
      for (const { from, to } of candidates.slice(candidates.indexOf(chosen)))
        this.counters.lostBytes += to - from;
    }
    if (randomBelow(this.#random, GARBAGE_ODDS) === 0) this.#garble(bytes, start, candidates, written);
    return chosen === undefined ? 'written' : 'lost';
  }

  #garble(bytes: Buffer, start: number, candidates: readonly Unsynced[], written: Buffer): void {
    for (const { from, to } of candidates)
      for (let at = from; at < to; at++)
        if (candidates.some(({ before }) => before[at] !== written[at]))
          bytes[start + at] = randomBelow(this.#random, 256);
  }
}
