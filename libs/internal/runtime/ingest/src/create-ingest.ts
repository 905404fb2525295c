import { FairIngest, type FairIngestOptions } from './fair-ingest.ts';
import { Ingest, type IngestOptions } from './ingest.ts';
import { withLeaderChangeRetry } from './leader-change-retry.ts';
import { ReporterLimits, type ReporterLimitsOptions } from './reporter-limits.ts';

export type CreateIngestOptions = IngestOptions &
  ReporterLimitsOptions &
  Pick<FairIngestOptions, 'onAcknowledged'>;

export interface WritePath {
  /** Accepts reports in every input format. */
  readonly ingest: FairIngest;
  /** Each client's current usage of its limits. */
  readonly limits: ReporterLimits;
}

/** Assembles the write path: rate limits, then fair queueing, then validation and routing. */
export function createIngest(options: CreateIngestOptions): WritePath {
  const limits = new ReporterLimits(options);
  const { clock, onAcknowledged } = options;
  const ingest = new Ingest({ ...options, partitions: withLeaderChangeRetry(options.partitions, clock) });
  return { ingest: new FairIngest({ ingest, limits, clock, onAcknowledged }), limits };
}
