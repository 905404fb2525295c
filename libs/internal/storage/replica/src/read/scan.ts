/** The request and the results of a scan of one partition. */
import type { ChunkRange, Schema } from '@ringwatch/metrics';
import type { HostRecord } from '@ringwatch/partition';
import type { Missing } from './missing.ts';
import type { RowRun } from './row-runs.ts';
import type { History } from '../target.ts';

export interface Scan extends ChunkRange {
  readonly hosts: readonly HostRecord[];
  /** The columns to copy from rows that are not in chunks. */
  readonly columnsOf: (schema: Schema) => readonly number[];
  /** Returns the cache of a host's windows in a store, if they may be cached. */
  readonly cacheOf?: ((host: HostRecord, history: History) => ChunkRange['cache']) | undefined;
  /** Overrides `wants` for a host. It is called before each read of the host's store. */
  readonly wantsOf?: ((host: HostRecord) => Promise<ChunkRange['wants']>) | undefined;
  /** Called between steps. It yields to the event loop when a time slice ends, and throws to cancel. */
  readonly pause: () => Promise<void> | undefined;
}

/** A part of one host's data. The parts of a host are consecutive, and the last has `isLast`. */
export interface HostPart {
  readonly kind: 'host';
  readonly host: HostRecord;
  /** Whole chunks as stored. Their rows count only before {@link storeEnd}, and until they expire. */
  readonly chunks: readonly Uint8Array[];
  readonly schemas: readonly Schema[];
  readonly runs: readonly RowRun[];
  readonly storeEnd: number;
  /** True if rows with different content may share a timestamp, so that their rank decides. */
  readonly mayConflict: boolean;
  readonly isLast: boolean;
}

/** The last part of a scan. */
export interface ScanEnd {
  readonly kind: 'end';
  readonly gaps: readonly Missing[];
  readonly stalenessMs: number;
}

export type ScanPart = HostPart | ScanEnd;
