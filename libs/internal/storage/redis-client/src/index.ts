export {
  COMMAND_OPTIONS,
  openRedis,
  parsePrimaryUrl,
  PROBE_OPTIONS,
  SUBSCRIBER_OPTIONS,
  withCredentials,
  type RedisConnection,
} from './open-redis.ts';
export { readCredentials, type Credentials } from './credentials-file.ts';
export { dropsScriptsAtRestart } from './aof-acl.ts';
export { readCanaries } from './canaries.ts';
export { RedisClient, scriptCommand, type KeyedCommand, type RedisReply } from './redis-client.ts';
export { formatRedisUrl, parseRedisUrl, type RedisAddress } from './redis-url.ts';
export type { ReadsFrom } from './read-servers.ts';
export { isWrongType, redisFault } from './redis-fault.ts';
export { RedisCheck } from './redis-check.ts';
export type { RedisCommand } from './check-commands.ts';
export {
  checkServerInfo,
  readServerInfo,
  type PrimaryFacts,
  type RedisCaller,
  type ServerInfo,
} from './server-info.ts';
export type { Redis } from 'ioredis';
export { type Replication, readReplication } from './replication.ts';
export { SlotClient } from './slot-client.ts';
