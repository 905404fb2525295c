export {
  IngestStream,
  POISON_ENDINGS_MAX,
  WAITING_MAX,
  type IngestState,
  type IngestStreamOptions,
} from './ingest-stream.ts';
export { reportOf, toPlain, type PlainReport, type Report } from '@ringwatch/metrics';
export {
  BATCH_REPORTS_MAX,
  ITEM_ATTEMPTS_MAX,
  NAME_QUOTAS,
  type BatchResult,
  type Refusal,
} from './ingest-batch.ts';
export {
  BrokerQueries,
  type BrokerQueriesOptions,
  type ClientUses,
  type QueryOptions,
} from './broker-queries.ts';
export type { CallObserver, Connect, MonitorConnection, MonitorMethod } from './monitor-connection.ts';
export type { BatchedResult, BatchedRequest } from './batch-query.ts';
export type { MetricsStreamEvent } from './stream-metrics.ts';
export type { QueryResult } from './query-result.ts';
export type { HostSelector, PlainHost, PlainHostStatus } from './plain-host.ts';
export { subscribe, type Cursor, type SubscribeOptions, type SubscriptionEvent } from './subscribe.ts';
export type { BreakerState } from './breaker.ts';
export {
  BROKER_SERVICE,
  BROKERS_DEFAULT,
  CHANNEL_OPTIONS,
  MESSAGE_BYTES_MAX,
  orderBrokers,
  type BrokerList,
} from './channel.ts';
export { faultCodeOf, faultOfGrpc } from './grpc-fault.ts';
export { describeMissing } from './describe-missing.ts';
