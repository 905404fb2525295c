/**
 * Reads the identity and settings of a server from INFO. Valkey and other forks use the same fields. If the
 * user may not run INFO, unknown fields pass the checks, and only canaries detect that a server lost its
 * data.
 */
import { Fault } from '@ringwatch/kernel';
import { isDenied, isUnknownCommand } from './redis-fault.ts';

/** The oldest supported version. `ZADD … GT` was added in Redis 6.2. */
export const REDIS_VERSION_MIN = '6.2.0';

const FIELD = /^([a-z_]+):(.*?)\r?$/gm;
const REPLICA_OFFSET = /^slave\d+:.*state=online,offset=(\d+)/gm;
const SAVE_STATUSES = ['aof_last_write_status', 'rdb_last_bgsave_status'];

/** Sends a command, and rejects with the server's error reply. Every ioredis client implements this. */
export interface RedisCaller {
  call(name: string, ...args: string[]): Promise<unknown>;
}

/** The fields of INFO that show whether a primary can keep history. A field is undefined if it is absent. */
export interface PrimaryFacts {
  /** `used_memory`. */
  readonly usedBytes?: number | undefined;
  /** `maxmemory`, or the machine's memory if there is no limit. */
  readonly limitBytes?: number | undefined;
  /** `maxmemory-policy`: the keys that the server evicts when it is out of memory. */
  readonly evictionPolicy?: string | undefined;
  readonly evictedKeys?: number | undefined;
  /** `aof_enabled`. */
  readonly hasAof?: boolean | undefined;
  readonly hasFailedSave: boolean;
  readonly replicas: number;
  /** The replication offsets of the primary, and of its slowest replica. */
  readonly offset?: number | undefined;
  readonly replicatedOffset?: number | undefined;
}

export interface ServerInfo extends PrimaryFacts {
  /** The run ID and replication ID. A change means a different server or a different data history. */
  readonly id: string;
  readonly version: string | undefined;
  readonly isClusterNode: boolean | undefined;
  /** The fraction of `maxmemory` in use, from 0 to 1. Undefined if there is no limit. */
  readonly fullness: number | undefined;
  /** The `host:port` of the server's socket, if the caller knows it. */
  readonly address?: string | undefined;
}

/** @throws the error of `redis` if the server is unreachable. */
export async function readServerInfo(redis: RedisCaller): Promise<ServerInfo> {
  const reply = await redis.call('info').catch((error: unknown) => {
    if (isDenied(error) || isUnknownCommand(error)) return '';
    throw error;
  });
  const text = String(reply);
  const fields = new Map(Array.from(text.matchAll(FIELD), ([, name, value]) => [name, value]));
  const readNumber = (name: string): number | undefined =>
    fields.has(name) ? Number(fields.get(name)) : undefined;
  const readFlag = (name: string): boolean | undefined =>
    fields.has(name) ? fields.get(name) === '1' : undefined;
  const [used, limit] = ['used_memory', 'maxmemory'].map(readNumber);
  const offsets = Array.from(text.matchAll(REPLICA_OFFSET), ([, offset]) => Number(offset));
  return {
    id: `${fields.get('run_id')}/${fields.get('master_replid')}`,
    version: fields.get('redis_version'),
    isClusterNode: readFlag('cluster_enabled'),
    fullness: limit && used ? used / limit : undefined,
    usedBytes: used,
    limitBytes: limit || readNumber('total_system_memory') || undefined,
    evictionPolicy: fields.get('maxmemory_policy'),
    evictedKeys: readNumber('evicted_keys'),
    hasAof: readFlag('aof_enabled'),
    hasFailedSave: SAVE_STATUSES.some((name) => fields.get(name) === 'err'),
    replicas: readNumber('connected_slaves') ?? 0,
    offset: readNumber('master_repl_offset'),
    replicatedOffset: offsets.length === 0 ? undefined : Math.min(...offsets),
  };
}

/**
 * Rejects an unsupported server up front, so that it does not fail in the middle of a write.
 * @param isClusterWanted whether the URL describes a Redis Cluster.
 * @throws {Fault} `failed_precondition`: `redis_too_old`, `redis_is_cluster`, `redis_is_no_cluster`.
 */
export function checkServerInfo({ version, isClusterNode }: ServerInfo, isClusterWanted = false): void {
  if (version !== undefined && !isAtLeast(version, REDIS_VERSION_MIN)) {
    const detail = `the server is Redis ${version}, ringwatch needs ${REDIS_VERSION_MIN} or later`;
    throw new Fault('failed_precondition', detail, { reason: 'redis_too_old' });
  }
  if (isClusterNode === undefined || isClusterNode === isClusterWanted) return;
  if (isClusterNode) throw isCluster();
  const detail = 'this Redis server is not a cluster node; use a redis:// URL';
  throw new Fault('failed_precondition', detail, { reason: 'redis_is_no_cluster' });
}

/** The fault for a Redis Cluster where a single primary is required. */
export function isCluster(): Fault {
  const detail =
    'this Redis is a cluster; use redis-cluster:// for reports and configuration, ' +
    'and a non-cluster Redis for bk-monitor';
  return new Fault('failed_precondition', detail, { reason: 'redis_is_cluster' });
}

export function isAtLeast(version: string, least: string): boolean {
  const [given, needed] = [version, least].map((text) => text.split('.').map((part) => parseInt(part, 10)));
  for (const [at, part] of (needed ?? []).entries()) {
    const own = given?.[at] ?? 0;
    if (!Number.isInteger(own) || own !== part) return !(own < part);
  }
  return true;
}
