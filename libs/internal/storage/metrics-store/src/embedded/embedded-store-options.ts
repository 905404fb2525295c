import type { Clock, Fault, Logger } from '@ringwatch/kernel';

export interface EmbeddedStoreOptions {
  /** The database folder, created if missing. Only one process may use it at a time. */
  readonly folder: string;
  readonly clock?: Clock;
  readonly logger?: Logger;
  /** The window width of packed history, in seconds. An existing database keeps its original width. */
  readonly windowSeconds?: number;
  /**
   * The size limit of packed reports and samples; beyond it, the oldest are dropped. The file is slightly
   * larger. Default: no limit.
   */
  readonly bytesMax?: number | undefined;
  /**
   * The URL of `@ringwatch/metrics-store/worker`, or of a module that imports it. If set, large writes are
   * packed in a worker thread. Default: packing runs in the event loop.
   */
  readonly workerUrl?: URL;
  /** Called when the database has failed permanently. See `LmdbTransactions`. */
  readonly onBroken?: (fault: Fault) => void;
}
