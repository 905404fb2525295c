/**
 * Which server answers, and what it says of itself. Valkey and other forks answer alike. A user who may not
 * send INFO is not held up: what is unknown then counts as good, and only canaries tell an emptied server.
 */
import { Fault } from '@ringwatch/kernel';
import { isDenied, isUnknownCommand } from './redis-fault.ts';

/** The oldest server whose commands suffice: `ZADD … GT` came in Redis 6.2. */
export const REDIS_VERSION_MIN = '6.2.0';

const FIELD = /^([a-z_]+):(.*?)\r?$/gm;

/** Sends a command; rejects with the server's error reply. Every client of ioredis is one. */
export interface RedisCaller {
  call(name: string, ...args: string[]): Promise<unknown>;
}

/** What INFO says; undefined where it does not. */
export interface ServerInfo {
  /** Run id and replication id: others mean another server, or the same one with another past. */
  readonly id: string;
  readonly version: string | undefined;
  /** `maxmemory-policy`: what the server drops when it is full. */
  readonly evictionPolicy: string | undefined;
  readonly isClusterNode: boolean | undefined;
  /** How much of `maxmemory` is in use, 0 to 1; undefined without a limit. */
  readonly fullness: number | undefined;
}

/** @throws what `redis` throws while the server cannot be reached. */
export async function readServerInfo(redis: RedisCaller): Promise<ServerInfo> {
  const text = await redis.call('info').catch((error: unknown) => {
    if (isDenied(error) || isUnknownCommand(error)) return '';
    throw error;
  });
  const fields = new Map(Array.from(String(text).matchAll(FIELD), ([, name, value]) => [name, value]));
  const [used, limit] = ['used_memory', 'maxmemory'].map((name) => Number(fields.get(name)));
  return {
    id: `${fields.get('run_id')}/${fields.get('master_replid')}`,
    version: fields.get('redis_version'),
    evictionPolicy: fields.get('maxmemory_policy'),
    fullness: limit && used ? used / limit : undefined,
    isClusterNode: fields.has('cluster_enabled') ? fields.get('cluster_enabled') === '1' : undefined,
  };
}

/**
 * Refuses a server that cannot serve, so that it is named at once and does not fail in the middle of a write.
 * @param isClusterWanted whether it was named as a node of a cluster.
 * @throws {Fault} `failed_precondition`: `redis_too_old`, `redis_is_cluster`, `redis_is_no_cluster`.
 */
export function checkServerInfo({ version, isClusterNode }: ServerInfo, isClusterWanted = false): void {
  if (version !== undefined && !isAtLeast(version, REDIS_VERSION_MIN)) {
    const detail = `the server is Redis ${version}, ringwatch needs ${REDIS_VERSION_MIN} or later`;
    throw new Fault('failed_precondition', detail, { reason: 'redis_too_old' });
  }
  if (isClusterNode === undefined || isClusterNode === isClusterWanted) return;
  if (isClusterNode) throw isCluster();
  const detail = 'this Redis is no node of a cluster: name it by redis://';
  throw new Fault('failed_precondition', detail, { reason: 'redis_is_no_cluster' });
}

/** What a Redis Cluster is answered where only one server will do. */
export function isCluster(): Fault {
  const detail =
    'this Redis is a cluster: reports can be kept there, named by redis-cluster://, but no configuration';
  return new Fault('failed_precondition', detail, { reason: 'redis_is_cluster' });
}

function isAtLeast(version: string, least: string): boolean {
  const [given, needed] = [version, least].map((text) => text.split('.').map((part) => parseInt(part, 10)));
  for (const [at, part] of (needed ?? []).entries()) {
    const own = given?.[at] ?? 0;
    if (!Number.isInteger(own) || own !== part) return !(own < part);
  }
  return true;
}
