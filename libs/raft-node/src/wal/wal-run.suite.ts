/**
 * Runs a write-ahead log on a simulated disk through successive process lifetimes, and compares it with its
 * model. A lifetime has random changes, flushes, reads and background work. It ends at an arbitrary disk
 * operation or a failed sync, with a power loss or with a kill that preserves the page cache.
 *
 * 1. After a restart the log has the state of the last completed flush, or of a later flush. No acknowledged
 *    change is lost.
 * 2. Data that a kill left unsynced may be lost in the next power loss, until a flush of the new lifetime
 *    completes.
 * 3. A failed sync ends the lifetime. The next lifetime still reads the unwritten data, which is lost on a
 *    power loss or a page cache eviction.
 */
import { assert, Fault, randomBelow, type Random } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { Wal, type LogDisk } from '../index.ts';
import { SimulatedCrash, SimulatedLogDisk } from './simulated-log-disk.ts';
import {
  differenceOfRead,
  randomOperation,
  stateOf,
  WalModel,
  type OperationLimits,
} from './wal-model.suite.ts';

export const WAL_FOLDER = 'log';
const SEGMENT_BYTES = 8 * 1024;
const GROUPS = 6;
const STEPS_MAX = 160;

/** Event counts, accumulated over all runs that share the record. */
export type Tally = Record<string, number>;

export class WalRun {
  readonly random: Random;
  readonly simulated: SimulatedLogDisk;
  readonly #disk: LogDisk;
  readonly #tally: Tally;
  readonly #limits: OperationLimits;
  /** Pending sync completions. */
  #ends: (() => void)[] = [];
  /** The valid states of a reopened log: the last acknowledged state, then the states of later flushes. */
  #possible: { model: WalModel }[] = [{ model: new WalModel() }];
  #model = new WalModel();
  /** `bytesWritten` at the start of the current flush. Until it grows, new changes still join that flush. */
  #writtenBefore = -1;
  #difference: string | undefined;
  /** Whether a sync failure is injected in this lifetime. */
  #syncFails = false;
  #isBroken = false;

  /** `wrap` decorates the simulated disk, for example to inject a bug. */
  constructor(seed: number, tally: Tally, wrap: (disk: SimulatedLogDisk) => LogDisk = (disk) => disk) {
    this.random = new SeededRandom(seed);
    // Small entries produce many runs and movable remnants, and large entries produce many segments.
    this.#limits = { groups: GROUPS, dataBytesMax: [30, 150, 700][seed % 3] as number };
    this.#tally = tally;
    const schedule = (end: () => void): void => void this.#ends.push(end);
    this.simulated = new SimulatedLogDisk({ random: this.random, schedule });
    this.#disk = wrap(this.simulated);
  }

  /** Runs one lifetime. Returns a description of any violation. */
  live(): string | undefined {
    this.#ends = [];
    this.#isBroken = false;
    this.#syncFails = randomBelow(this.random, 3) === 0;
    if (randomBelow(this.random, 2) === 0) this.simulated.crashAfter(randomBelow(this.random, 120));
    let wal: Wal | undefined;
    try {
      wal = this.open();
      const found = stateOf(wal);
      const at = this.#possible.findLastIndex(({ model }) => stateOf(model) === found);
      const state = this.#possible[at];
      if (state === undefined) return `found ${found}, acknowledged ${this.#acknowledged}`;
      this.#possible = this.#possible.slice(0, at + 1);
      this.#model = state.model.copy();
      this.#writtenBefore = -1;
      const steps = randomBelow(this.random, STEPS_MAX);
      const failsAt = this.#syncFails ? randomBelow(this.random, steps + 1) : -1;
      for (let step = steps; step > 0 && !this.#difference && !this.#isBroken; step--) {
        if (step === failsAt) this.simulated.failSyncs(1);
        this.#step(wal);
      }
    } catch (error) {
      if (!(error instanceof SimulatedCrash)) throw error;
    }
    if (wal !== undefined) {
      const { flushes, movedBytes, segmentsFreed } = wal.stats;
      this.#count('flushes', flushes);
      this.#count('movedBytes', movedBytes);
      this.#count('segmentsFreed', segmentsFreed);
    }
    this.#end();
    return this.#difference;
  }

  /** Opens a log on the disk's current contents. */
  open(): Wal {
    return Wal.open({
      disk: this.#disk,
      folder: WAL_FOLDER,
      segmentBytes: SEGMENT_BYTES,
      limitBytes: 8 * SEGMENT_BYTES,
      cacheBytes: [0, 2_000, 1_000_000][randomBelow(this.random, 3)],
      random: this.random,
      clock: { monotonicMs: () => 0 },
      onBroken: (fault) => {
        this.#isBroken = true;
        if (!this.#syncFails) this.#difference ??= `broken: ${String(fault.cause)}`;
      },
    });
  }

  /** Flushes a log that was opened outside a lifetime, and waits for the flush to complete. */
  flush(wal: Wal): void {
    wal.flush((fault) => assert(fault === undefined, `a flush failed: ${fault?.message}`));
    this.endSyncs();
  }

  /** Completes all pending syncs, including any that start meanwhile. */
  endSyncs(): void {
    for (let end = this.#ends.shift(); end !== undefined; end = this.#ends.shift()) end();
  }

  /** State of the last completed flush. */
  get #acknowledged(): string {
    return stateOf((this.#possible[0] as { model: WalModel }).model);
  }

  #step(wal: Wal): void {
    const dice = randomBelow(this.random, 100);
    if (dice < 50) this.#change(wal);
    else if (dice < 62) this.#difference = differenceOfRead(this.random, this.#model, wal);
    else if (dice < 66) wal.prepare();
    else if (dice < 75) wal.reclaim();
    else if (dice < 88 && !wal.isFlushing) this.#flush(wal);
    else this.#endSync();
  }

  #change(wal: Wal): void {
    const operation = randomOperation(this.random, this.#model, this.#limits);
    try {
      operation.apply(wal);
    } catch (error) {
      if (!(error instanceof Fault) || error.reason !== 'log_full') throw error;
      this.#count('refused');
      return;
    }
    operation.apply(this.#model);
    this.#count(operation.kind);
    const last = this.#possible.at(-1);
    if (wal.stats.bytesWritten === this.#writtenBefore && last !== undefined) last.model = this.#model.copy();
  }

  #flush(wal: Wal): void {
    const given = { model: this.#model.copy() };
    this.#possible.push(given);
    this.#writtenBefore = wal.stats.bytesWritten;
    wal.flush((fault) => {
      if (fault !== undefined) {
        if (!this.#isBroken && !this.#syncFails) this.#difference ??= `a flush failed: ${fault.message}`;
        return;
      }
      this.#possible = this.#possible.slice(this.#possible.indexOf(given));
      this.#writtenBefore = -1;
    });
    this.#tally.segmentsMax = Math.max(this.#tally.segmentsMax ?? 0, wal.stats.segments);
  }

  /** Completes one random pending sync, or none. */
  #endSync(): void {
    const at = randomBelow(this.random, this.#ends.length + 1);
    for (const end of this.#ends.splice(at, 1)) end();
  }

  #end(): void {
    this.simulated.failSyncs(0);
    if (randomBelow(this.random, this.#isBroken ? 2 : 4) > 0) {
      this.simulated.crash();
      return;
    }
    this.#count('kills');
    this.simulated.restart();
    if (this.#isBroken) this.#count('killsAfterFailedSync');
    if (randomBelow(this.random, 2) === 0) this.simulated.evict();
  }

  #count(what: string, times = 1): void {
    this.#tally[what] = (this.#tally[what] ?? 0) + times;
  }
}
