export { ChunkCache } from './port/local/chunk-cache.ts';
export { LocalReader } from './port/local/local-reader.ts';
export type { PartitionReader } from './port/partition-reader.ts';
export { readPartitionStatus } from './port/partition-statuses.ts';
export { queryEvents, resultEvents } from './service/query-events.ts';
export { callRuleQuery, serveRuleQuery } from './port/routing/peer-rule-query.ts';
export { servePeerRead } from './port/routing/peer-source.ts';
export { RoutedReader, type RoutedReaderOptions } from './port/routing/routed-reader.ts';
export { StatusCache } from './port/routing/status-cache.ts';
export { checkReachable } from './port/unreachable.ts';
export { batchEvents } from './service/batch-events.ts';
export { withHeartbeats } from './runtime/heartbeats.ts';
export { metricsEvents } from './service/metrics-events.ts';
export { LagMonitor } from './subscription/lag-monitor.ts';
export { RelayPool, type RelayConnection } from './subscription/relay-pool.ts';
export { relayEvents, relaySamples } from './subscription/relay-events.ts';
export {
  serveSubscription,
  SubscriptionLimit,
  type SubscriptionSource,
} from './subscription/subscription-stream.ts';
export { QueryThread, workerAt } from './thread/query-thread.ts';
export { Monitor } from './service/monitor.ts';
export { RetentionHistory } from './port/local/retention-history.ts';
export { DEFAULT_QUERY_LIMITS } from './runtime/query-limits.ts';
export { QueryMeter } from './thread/query-meter.ts';
export { SlowQueryLog, type FinishedQuery } from './thread/slow-query-log.ts';
export { targetLabels } from './model/host-labels.ts';
export { WarmUp } from './thread/warm-up.ts';
