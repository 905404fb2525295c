/** The Redis users. A spec keeps them equal to the lines in docs/operations/redis.md. */
import { hash } from 'node:crypto';
import type { Inventory, Redis } from '../inventory/inventory.ts';

const CONNECT = '+auth +hello +select +ping +client +info';
const NOTIFY = '+xadd +publish +subscribe';

const RULES = {
  'ringwatch-config': [
    '~ringwatch:* resetchannels &ringwatch:*',
    CONNECT,
    '+multi +exec +eval +hget +hgetall +hexists +hset +hdel',
    NOTIFY,
  ],
  'ringwatch-broker': [
    '~monitor:* ~ringwatch:* resetchannels &ringwatch:*',
    CONNECT,
    '+acl|dryrun +role +wait +multi +exec +eval +evalsha +exists +get +set +append +getrange +strlen',
    '+hget +hgetall +hexists +hmget +hkeys +hset +hdel +pexpire +pttl +unlink',
    '+zadd +zcard +zrange +zrangebyscore +zrem +zremrangebyscore +zrevrange',
    NOTIFY,
  ],
};

export type RedisUser = keyof typeof RULES;

/** A Redis of the inventory, and the users that it needs. */
export interface RedisService {
  /** Its key in the inventory, which also names its files. */
  readonly name: 'redis' | 'config-redis';
  readonly redis: Redis;
  readonly users: readonly RedisUser[];
}

/** Each user belongs to at most one service. The copy in a Redis Cluster is opt-in: it needs a new user. */
export function listRedisServices({ redis, configRedis }: Inventory): RedisService[] {
  const services: RedisService[] = [];
  if (redis !== undefined) {
    const hasCopy = configRedis === undefined && redis.address.mode !== 'cluster';
    const users: RedisUser[] = hasCopy ? ['ringwatch-config', 'ringwatch-broker'] : ['ringwatch-broker'];
    services.push({ name: 'redis', redis, users });
  }
  if (configRedis !== undefined)
    services.push({ name: 'config-redis', redis: configRedis, users: ['ringwatch-config'] });
  return services;
}

export function formatClusterAclCommand(user: RedisUser): string {
  return `ACL SETUSER ${user} +cluster|slots +asking +readonly +readwrite`;
}

/** The command has only the password's digest, so it can be handed to the operators of Redis. */
export function formatAclCommand(user: RedisUser, password: string): string {
  return `ACL SETUSER ${user} on #${hash('sha256', password)} ${RULES[user].join(' ')}`;
}
