export { createIngest, type CreateIngestOptions, type WritePath } from './create-ingest.ts';
export { bytesOf, FairIngest } from './fair-ingest.ts';
export { SURPLUS_FACTOR, surplusFault, type IngestResult } from './ingest.ts';
export { toItemFault } from './item-fault.ts';
export { LeaderCheck, submitChecked, submitSamplesChecked } from './leader-checks.ts';
export type { SampleResult } from './sample-writer.ts';
export { SystemIngest } from './system-ingest.ts';
export type { IngestPartitions, IngestSettings, IngestState } from './ports.ts';
export { countLive, ReporterLimits, unrestrictedReporter, type Reporter } from './reporter-limits.ts';
