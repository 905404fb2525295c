export { ChunkCache } from './cache/chunk-cache.ts';
export { LocalReader, type HostedPartitions } from './port/local-reader.ts';
export type { PartitionReader } from './port/partition-reader.ts';
export { RemoteReader, serveRead, type ReadCall } from './port/remote-reader.ts';
export { readPartitionStatus, type PartitionStatus, type PartitionStatuses } from './port/status-reads.ts';
export { queryEvents, resultEvents } from './promql/query-events.ts';
export { callRuleQuery, serveRuleQuery } from './routing/peer-rule-query.ts';
export { servePeerRead } from './routing/peer-source.ts';
export { RoutedReader, type RoutedReaderOptions } from './routing/routed-reader.ts';
export { StatusCache } from './routing/status-cache.ts';
export { checkReachable } from './routing/unreachable.ts';
export { batchEvents } from './stream/batch-events.ts';
export { withHeartbeats } from './stream/heartbeats.ts';
export { metricsEvents } from './stream/metrics-events.ts';
export { relayEvents, relaySamples } from './subscription/relay-events.ts';
export {
  serveSubscription,
  SubscriptionLimit,
  type SubscriptionSource,
} from './subscription/subscription-stream.ts';
export { QueryThread, workerAt } from './thread/query-thread.ts';
export { Monitor } from './typed/monitor.ts';
export { RetentionHistory } from './retention/retention-history.ts';
export { DEFAULT_QUERY_LIMITS } from './query-limits.ts';
export { SlowQueryLog, type FinishedQuery } from './slow-query-log.ts';
