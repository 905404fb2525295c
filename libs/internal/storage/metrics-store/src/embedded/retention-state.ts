/** The size and age of an embedded store's history, and the state of its expiry and eviction. */
import type { EmbeddedDatabase } from './embedded-database.ts';
import type { WindowTables } from './window-tables.ts';

const KEPT_SINCE = 'kept since';
const KEPT_BYTES = 'kept bytes';

/** The history blocks beside a store. */
export interface SealedTier {
  /** The size of the raw blocks, and their oldest time in Unix seconds. */
  readonly rawBytes: number;
  readonly oldest: number;
  /** True while settled windows wait to be sealed. Their expired rows must stay, to get rollups. */
  readonly hasBacklog: boolean;
  /** The size of all blocks of a partition. */
  bytesOf(partition: number): number;
  drop(partition: number): Promise<void>;
  /** Adds the blocks to a copy of the store. */
  copyTo(folder: string): Promise<void>;
}

export class RetentionState {
  /** Older reports and samples were dropped for lack of space, in Unix seconds. */
  keptSince: number;
  /** The time of this process's latest eviction, in Unix milliseconds. */
  evictedAtMs = -Infinity;
  /** The monotonic time before which expired samples are not removed. See `holdExpiredSamples`. */
  samplesHeldUntilMs = -Infinity;
  sealed: SealedTier | undefined;
  /** False if the owner of the blocks schedules the sweeps, merges and evictions. */
  isMaintained = true;

  constructor(
    private readonly database: Pick<EmbeddedDatabase, 'root'>,
    private readonly tables: Pick<WindowTables, 'chunks' | 'pages' | 'oldestWindow'>,
    public bytesMax: number,
  ) {
    this.keptSince = Number(database.root.get(KEPT_SINCE) ?? Number.NEGATIVE_INFINITY);
  }

  /** The disk space of the raw history in windows and in blocks, which {@link bytesMax} limits. */
  get historyBytes(): number {
    return this.tables.chunks.bytes + this.tables.pages.bytes + (this.sealed?.rawBytes ?? 0);
  }

  /** The start of the raw history in windows and in blocks, in Unix seconds; Infinity if there is none. */
  get oldestRaw(): number {
    return Math.min(this.tables.oldestWindow, this.sealed?.oldest ?? Infinity);
  }

  /** The size below which a limit that follows the disk never evicts. Set it inside a transaction. */
  get keptBytes(): number | undefined {
    return Number(this.database.root.get(KEPT_BYTES)) || undefined;
  }

  set keptBytes(bytes: number | undefined) {
    this.database.root.putSync(KEPT_BYTES, String(bytes ?? 0));
  }

  /** Persists {@link keptSince}. Must run inside a transaction. */
  putKeptSince(since: number): void {
    this.database.root.putSync(KEPT_SINCE, String(since));
  }
}
