import type { Clock, Fault, Logger } from '@ringwatch/kernel';

export interface EmbeddedStoreOptions {
  /** Folder of the database; created when missing. One process at a time. */
  readonly folder: string;
  readonly clock?: Clock;
  readonly logger?: Logger;
  /** Width of the windows of packed history, seconds. A database keeps the one that it began with. */
  readonly windowSeconds?: number;
  /**
   * What packed reports may take: beyond it the oldest go. The file is a little larger. Default: no limit.
   */
  readonly bytesMax?: number;
  /**
   * A module that imports `@ringwatch/metrics-store/worker`, or that one itself: with it large writes are
   * packed in a thread of their own. Default: in the event loop.
   */
  readonly workerUrl?: URL;
  /** The database can no longer be trusted: see `LmdbTransactions`. */
  readonly onBroken?: (fault: Fault) => void;
}
