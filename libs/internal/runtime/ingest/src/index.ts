export { CommitTick } from './commit-tick.ts';
export { createIngest } from './create-ingest.ts';
export { bytesOf, FairIngest } from './fair-ingest.ts';
export { FirstDeltas } from './first-deltas.ts';
export { renameForeignHosts } from './foreign-hosts.ts';
export { findHeldKeys } from './held-keys.ts';
export { SURPLUS_FACTOR, surplusFault } from './ingest.ts';
export type { IngestResult } from './ingest-result.ts';
export { toItemFault } from './item-fault.ts';
export { LeaderCheck, submitChecked, submitSamplesChecked } from './leader-checks.ts';
export type { SampleResult } from './sample-writer.ts';
export { SystemIngest } from './system-ingest.ts';
export type { IngestPartitions } from './ports.ts';
export {
  countLive,
  ReporterLimits,
  senderNameOf,
  unrestrictedReporter,
  type Reporter,
} from './reporter-limits.ts';
export { HaFilter } from './ha/ha-filter.ts';
export { HaPairs, PAIR_PROBLEMS } from './ha/ha-pairs.ts';
export { ReplicaElection } from './ha/replica-election.ts';
export { RecentDrops, shortenLabel } from './recent-drops.ts';
export { WriteMeter, type WriteCounts } from './write-meter.ts';
export { DropRules } from './drop-rules.ts';
