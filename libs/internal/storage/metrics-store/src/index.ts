export { moveHost, type MovedHost } from './redis/move-host.ts';
export type { MovedStore, MoveHostOptions } from './redis/move-options.ts';
export type {
  Conflict,
  MetricsStore,
  StoredHost,
  StoredRange,
  StoreIdentity,
  WriteOptions,
  WriteOutcome,
} from './metrics-store.ts';
export { readHosts, type HostPage, type ReadHostsOptions } from './read-hosts.ts';
export { RedisHistory, type RedisHistoryOptions } from './redis/redis-history.ts';
export { RedisLink, type HistoryLink } from './redis/redis-link.ts';
export { RedisSchemas } from './redis/redis-schemas.ts';
export { RedisStore, type RedisStoreOptions } from './redis/redis-store.ts';
export { EmbeddedStore } from './embedded/embedded-store.ts';
export type { EmbeddedStoreOptions } from './embedded/embedded-store-options.ts';
export { MemoryStore } from './memory-store.ts';
export {
  auditRedis,
  type AuditOptions,
  type Finding,
  type FindingKind,
  type KeyStats,
  type RedisAudit,
} from './redis/redis-audit.ts';
export type { CodecName } from './redis/report-codec.ts';
export {
  Summaries,
  type HourRollupRequest,
  type WindowSummaryRequest,
  type SummariesOptions,
} from './summaries/summaries.ts';
export type { SummaryRead, SummaryWrite, SummaryKey, SummaryValues } from './summaries/summary-values.ts';
export {
  REDIS_OPTIONS,
  type MadeWindow,
  type MadeHour,
  type AskedValue,
  type PlacedValue,
  type SummaryPlace,
} from './legacy/deprecated.ts';
