export { LocalReader, type HostedPartitions } from './port/local-reader.ts';
export type { PartitionReader } from './port/partition-reader.ts';
export { RemoteReader, serveRead, type ReadCall } from './port/remote-reader.ts';
export { queryEvents } from './promql/query-events.ts';
export { QueryThread, workerAt } from './thread/query-thread.ts';
export { Monitor } from './typed/monitor.ts';
export { RetentionHistory } from './retention/retention-history.ts';
export { DEFAULT_QUERY_LIMITS } from './query-limits.ts';
