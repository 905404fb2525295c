/** The store interface of release 0.3.0. The ports in target.ts document its members. */
import type {
  Hours,
  MetricSelection,
  Report,
  Schema,
  SummarisedHosts,
  SummarisedHour,
} from '@ringwatch/metrics';
import type { BlockHint, ChunkRange, StoredChunks } from '@ringwatch/metrics/internal';
import type { StoreIdentity } from '@ringwatch/partition';
import type { Tombstone } from '@ringwatch/partition/internal/tombstones';
import type { HostSeries, PageRange, SampleCounts, StoredPages } from '@ringwatch/samples';
import type { SampleRollups } from '@ringwatch/samples/internal';
import type {
  FlushMark,
  HourRollupRequest,
  LogPosition,
  StoredRange,
  StoreOutcome,
  TargetWrite,
  WindowSummaryRequest,
} from '../ports.ts';

/** The per-window summaries of a partition's packed history. Times are Unix seconds. */
export interface WindowSummaries {
  readonly windowSeconds: number;
  missing(windows: readonly number[]): Promise<number[]>;
  missingHours(hours: readonly number[]): Promise<number[]>;
  invalidate?(windows: readonly number[]): Promise<void>;
  make(made: WindowSummaryRequest): Promise<boolean>;
  makeHour(made: HourRollupRequest): Promise<boolean>;
  read(
    windows: readonly number[],
    select: MetricSelection,
  ): Promise<(readonly SummarisedHosts[] | undefined)[]>;
  hours(
    hostId: string,
    start: number,
    end: number,
    select: MetricSelection,
    blocks?: BlockHint,
  ): Promise<SummarisedHour[]>;
  hourSchemas?(hostId: string, start: number, end: number, blocks?: BlockHint): Promise<Schema[]>;
  readRollups?(hostId: string, days: readonly number[]): Promise<ReadonlyMap<number, Hours | undefined>>;
  mergeRollups?(hostId: string, day: number, hours: Hours): Promise<void>;
}

/** A store to which reports are flushed and from which history is read. */
export interface StorageTarget {
  readonly id: string;
  readonly scope: 'shared' | 'local';
  /** Default 64 KiB. */
  readonly writeBytes?: number;
  /** Default 0. */
  readonly gatherMs?: number;
  /** Default 60 s. */
  readonly trailMs?: number;
  readonly retentionMs: (hostId: string) => number;
  readonly summaries?: WindowSummaries;
  readonly sealedUntil?: () => number;
  /** Default: runs `work` immediately. */
  readonly turn?: <T>(work: () => Promise<T>) => Promise<T>;
  write(reports: readonly Report[], options: TargetWrite): Promise<readonly StoreOutcome[]>;
  forget(hostIds: readonly string[], deleted: LogPosition, to: StoreIdentity): Promise<void>;
  deleteSeries?(tombstones: readonly Tombstone[], options: TargetWrite): Promise<void>;
  identity(isFresh?: boolean): Promise<StoreIdentity>;
  point(hostId: string, timestamp: number): Promise<Report | undefined>;
  range(
    hostId: string,
    start: number,
    end: number,
    limit: number,
    select?: MetricSelection,
  ): Promise<StoredRange>;
  chunks?(hostId: string, range: ChunkRange): Promise<StoredChunks>;
  writeSamples?(hosts: readonly HostSeries[], options: TargetWrite): Promise<SampleCounts>;
  pages?(hostId: string, range: PageRange): Promise<StoredPages>;
  readonly sampleRollups?: SampleRollups;
  readWatermark?(logId: string): Promise<number | undefined>;
  keepWatermark?(logId: string, index: number): boolean;
  recall?(logId: string): Promise<FlushMark | undefined>;
  remember?(logId: string, mark: FlushMark): void;
}
