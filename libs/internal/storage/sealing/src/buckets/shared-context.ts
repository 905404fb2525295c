/** The dependencies of the work on shared buckets. */
import type { BlockJob, JobResult } from '@ringwatch/history-blocks';
import type { Logger } from '@ringwatch/kernel';
import type { SealedHistory } from '../sealed-history.ts';
import type { BucketProbes } from './bucket-probes.ts';

export interface SharedContext {
  readonly history: SealedHistory;
  readonly probes: BucketProbes;
  readonly clusterId: string;
  readonly windowSeconds: number;
  readonly logger: Logger;
  /** Returns the document of a bucket, if the configuration has one. */
  readonly documentOf: (bucket: string) => object | undefined;
  readonly run: (job: BlockJob) => Promise<JobResult>;
  readonly onCorrupt: (detail: string) => void;
}
