import type { RedisCommand } from '@ringwatch/redis-client';
import type { Keyspace } from '@ringwatch/redis-keyspace';

/** The commands that the stores and their scripts use. `docs/operations/redis.md` lists them. */
export function commandsOf(keys: Keyspace): readonly RedisCommand[] {
  const [report, index, host] = [keys.report('h', 1), keys.reportIndex('h'), keys.host('h')];
  return [
    ['eval', 'return 1', '0'],
    ['evalsha', '0'.repeat(40), '0'],
    ['exists', report],
    ['get', keys.canary(keys.beacons[0])],
    ['append', keys.chunk('h', 0), ''],
    ['getrange', keys.chunk('h', 0), '0', '1'],
    ['strlen', keys.chunk('h', 0)],
    ['set', keys.schema('0'), ''],
    ['hget', host, 'f'],
    ['hmget', report, 'f'],
    ['hkeys', host],
    ['hset', host, 'f', 'v'],
    ['hdel', host, 'f'],
    ['pexpire', report, '1'],
    ['pttl', report],
    ['unlink', report],
    ['zadd', keys.hosts(), '1', 'h'],
    ['zcard', index],
    ['zrange', index, '0', '1'],
    ['zrangebyscore', index, '0', '1'],
    ['zrem', index, 'm'],
    ['zremrangebyscore', index, '0', '1'],
    ['zrevrange', keys.hosts(), '0', '1'],
  ];
}
