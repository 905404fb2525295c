/**
 * Moves settled windows into blocks.
 *
 * 1. A window is removed only after its block is durable, verified and listed, and only if it is unchanged.
 *    Any other window is sealed again, and readers drop the repeated rows.
 * 2. A deletion voids a seal that has already read its windows.
 * 3. A corrupt window loses its corrupt values, and the next pass seals the rest.
 */
import {
  toLiveBlock,
  type BlockJob,
  type JobResult,
  type Resolution,
  type StoredWindow,
} from '@ringwatch/history-blocks';
import { TimeSlices, type Logger } from '@ringwatch/kernel';
import type { EmbeddedWindows, Schemas, WindowKey } from '../embedded-windows.ts';
import type { SealedHistory } from '../sealed-history.ts';

/** One job takes at most this much of the windows. This bounds the memory of both threads. */
export const JOB_MAX = { bytes: 8 * 1024 * 1024, windows: 8_192 };

export interface JobContext {
  readonly history: SealedHistory;
  readonly logger: Logger;
  /** Runs a job whose output may have `bytes` bytes. @throws {Fault} if that does not fit, or at a stop. */
  readonly run: (job: BlockJob, bytes: number) => Promise<JobResult>;
  /** Whether the partition's blocks must not change now. */
  readonly isPaused: (partition: number) => boolean;
  readonly onCorrupt: (detail: string) => void;
}

export class Sealer {
  constructor(
    private readonly context: JobContext,
    private readonly windows: EmbeddedWindows,
    private readonly quarantine: (key: WindowKey, problem: string) => Promise<void>,
  ) {}

  /**
   * Seals the windows that end by `end` (Unix seconds), oldest first, in blocks of at most `secondsMax`.
   * Yields the time that it has reached after each span that had any.
   */
  async *seal(resolution: Resolution, end: number, secondsMax: number): AsyncGenerator<number> {
    const { isPaused } = this.context;
    let listing = await this.windows.list(resolution, { start: 0, end }, secondsMax);
    while (listing !== undefined) {
      let hasSealed = false;
      for (const [partition, keys] of (await this.#groupByPartition(listing.keys)).entries()) {
        while (keys.length > 0 && !isPaused(partition)) {
          await this.#sealSome(partition, resolution, keys);
          hasSealed = true;
        }
      }
      if (hasSealed) yield listing.end;
      listing = await this.windows.list(resolution, { start: listing.end, end }, secondsMax);
    }
  }

  /** The windows of one host become neighbours, so that a job has long series. */
  async #groupByPartition(keys: readonly WindowKey[]): Promise<WindowKey[][]> {
    const { history } = this.context;
    const slices = new TimeSlices(history.clock);
    const partitions = history.partitions.map(() => new Map<string, WindowKey[]>());
    for (const key of keys) {
      const hosts = partitions[history.partitionOf(key.hostId)] as Map<string, WindowKey[]>;
      hosts.getOrInsert(key.hostId, []).push(key);
      await slices.pause();
    }
    return partitions.map((hosts) => [...hosts.values()].flat());
  }

  /** Takes the windows of one job from the start of `keys`. */
  async #sealSome(partition: number, resolution: Resolution, keys: WindowKey[]): Promise<void> {
    const { history, run } = this.context;
    const isVoid = history.watchDeletions(partition);
    const { windows, schemas, bytes } = await this.#read(keys);
    const span = planSeal(windows, this.windows.secondsOf(resolution));
    const plan = { ...span, partition, resolution, rank: history.nextRank(partition) };
    const { blocks, corrupt } = await run({ kind: 'seal', plan, windows, schemas }, bytes);
    if (isVoid()) return history.deleteUnlisted(partition);
    await history.commit(partition, { kind: 'add', blocks: blocks.map(toLiveBlock) });
    for (const [position, problem] of corrupt) {
      const window = windows[position] as StoredWindow;
      if (this.windows.isUnchanged(window)) await this.quarantine(window, problem);
    }
    await history.awaitWrites();
    const sealed = windows.filter((_, position) => !corrupt.has(position));
    await this.windows.removeUnchanged(sealed, () => !isVoid());
  }

  async #read(keys: WindowKey[]): Promise<{ windows: StoredWindow[]; schemas: Schemas; bytes: number }> {
    const slices = new TimeSlices(this.context.history.clock);
    const windows: StoredWindow[] = [];
    const schemas: Schemas = new Map();
    let bytes = 0;
    for (const key of keys) {
      const window = this.windows.read(key, schemas);
      windows.push(window);
      for (const { length } of window.values) bytes += length;
      if (bytes >= JOB_MAX.bytes || windows.length === JOB_MAX.windows) break;
      await slices.pause();
    }
    keys.splice(0, windows.length);
    return { windows, schemas, bytes };
  }
}

/** Returns the range of the block for some windows that are `seconds` wide. */
export function planSeal(windows: readonly WindowKey[], seconds: number): { startMs: number; endMs: number } {
  const starts = windows.map(({ start }) => start);
  return {
    startMs: Math.floor(Math.min(...starts) * 1_000),
    endMs: Math.ceil((Math.max(...starts) + seconds) * 1_000),
  };
}
