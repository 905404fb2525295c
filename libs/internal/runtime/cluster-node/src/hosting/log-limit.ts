/**
 * Derives the size limit of the log from the machine. Below the limit, the log's size follows the load,
 * because it keeps a fixed time.
 *
 * 1. The default depends on the sizes of the disk and the memory, not on their use, so a restart keeps it.
 * 2. A follower stores whatever its leader retains, so all brokers apply the smallest limit of the cluster.
 *
 * Tested by log-limit.spec.ts.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { measureDiskShare } from '@ringwatch/sealing';

const GIB = 2 ** 30;
const LOG_BYTES_MIN = GIB / 64;
/** The default on all but small disks is at least this. It is also the fixed default of release 0.5.0. */
export const USUAL_LOG_BYTES = GIB;
/** Enough for the highest load that one broker can ingest. */
export const DEFAULT_LOG_BYTES_MAX = 16 * GIB;
const DISK_FRACTION = 1 / 16;
const SMALL_DISK_FRACTION = 1 / 4;

export interface LogMachine {
  /** `--log-bytes-max`. */
  readonly explicitBytes: number | undefined;
  readonly diskBytes: number;
  readonly memoryBytes: number;
}

export interface LogPeers {
  /** The number of other brokers on this broker's disk. */
  readonly neighbours: number;
  readonly conditions: readonly { readonly logBytesMax?: number | undefined }[];
}

export class LogLimit {
  constructor(private readonly machine: LogMachine) {}

  static async measure(dataDir: string, machine: Omit<LogMachine, 'diskBytes'>): Promise<LogLimit> {
    // The log's folder may be a mount point.
    const folder = join(dataDir, 'raft');
    const { sizeBytes } = await measureDiskShare(existsSync(folder) ? folder : dataDir, 1, 0);
    return new LogLimit({ ...machine, diskBytes: sizeBytes });
  }

  /** The limit of a broker that is alone. The write-ahead log enforces it. */
  get ceilingBytes(): number {
    return this.ownBytes(1);
  }

  /** @param brokersOnDisk includes this broker. */
  ownBytes(brokersOnDisk: number): number {
    const { explicitBytes, diskBytes, memoryBytes } = this.machine;
    if (explicitBytes !== undefined) return explicitBytes;
    const shareBytes = diskBytes / brokersOnDisk;
    const usualBytes = Math.min(USUAL_LOG_BYTES, shareBytes * SMALL_DISK_FRACTION);
    // Flushes and the ledger of retained reports take memory in proportion to the log.
    const grownBytes = Math.min(shareBytes * DISK_FRACTION, memoryBytes, DEFAULT_LOG_BYTES_MAX);
    return Math.floor(Math.max(LOG_BYTES_MIN, usualBytes, grownBytes));
  }

  /** The limit that truncation and backpressure apply. */
  clusterBytes({ neighbours, conditions }: LogPeers): number {
    // A broker of 0.5.0 reports no limit. It has its default, or the same flag as this broker.
    const unreportedBytes = this.machine.explicitBytes ?? USUAL_LOG_BYTES;
    const others = conditions.map(({ logBytesMax }) => logBytesMax ?? unreportedBytes);
    return Math.min(this.ownBytes(1 + neighbours), ...others);
  }
}
