export { moveHost, type MovedHost, type MovedStore, type MoveHostOptions } from './move-host.ts';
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
export { RedisHistory, type RedisHistoryOptions } from './redis-history.ts';
export { RedisLink, type HistoryLink } from './redis-link.ts';
export { RedisSchemas } from './redis-schemas.ts';
export { RedisStore, type RedisStoreOptions } from './redis-store.ts';
export { EmbeddedStore } from './embedded-store.ts';
export type { EmbeddedStoreOptions } from './embedded-store-options.ts';
export { MemoryStore } from './memory-store.ts';
export {
  auditRedis,
  type AuditOptions,
  type Finding,
  type FindingKind,
  type KeyStats,
  type RedisAudit,
} from './redis-audit.ts';
export type { CodecName } from './report-codec.ts';
export { Summaries, type MadeHour, type MadeWindow, type SummariesOptions } from './summaries.ts';
export type { AskedValue, PlacedValue, SummaryPlace, SummaryValues } from './summary-values.ts';
export { REDIS_OPTIONS } from './deprecated.ts';
