/**
 * Copies a Redis database as plain commands, which any Redis version accepts. TTLs are relative, so a
 * restored key has the lifetime that it had left when it was dumped.
 */
import { Keyspace, type KeyRef } from '@ringwatch/redis-keyspace';
import { Cluster, Redis } from 'ioredis';

const BARE = new Keyspace();
const TAGGED = new Keyspace({ profile: 'tagged' });

export interface RedisKey {
  readonly key: string;
  /** Negative if the key does not expire. */
  readonly ttlMs: number;
  /** Commands that recreate the key: the name, then the arguments after the key in base64. */
  readonly commands: readonly (readonly [name: string, ...args: string[]])[];
}

export async function dumpRedis(url: string): Promise<RedisKey[]> {
  const redis = new Redis(url);
  try {
    const dump: RedisKey[] = [];
    for (const key of (await redis.keys('*')).sort())
      dump.push({ key, ttlMs: await redis.pttl(key), commands: await commandsOf(redis, key) });
    return dump;
  } finally {
    redis.disconnect();
  }
}

/** A Redis Cluster gets the keys with their hash tags. */
export async function restoreRedis(url: string, dump: readonly RedisKey[]): Promise<void> {
  const [, seed] = /^redis-cluster:\/\/([^,]+)/.exec(url) ?? [];
  const redis = seed === undefined ? new Redis(url) : new Cluster([seed]);
  try {
    for (const { key, ttlMs, commands } of seed === undefined ? dump : dump.flatMap(toTagged)) {
      for (const [name, ...args] of commands)
        await redis.call(name, key, ...args.map((arg) => Buffer.from(arg, 'base64')));
      if (ttlMs > 0) await redis.pexpire(key, ttlMs);
    }
  } finally {
    redis.disconnect();
  }
}

function toTagged({ key, ttlMs, commands }: RedisKey): RedisKey[] {
  const ref = BARE.parse(key) as KeyRef;
  if (ref.kind === 'watermark' || ref.kind === 'canary')
    return TAGGED.beacons.map((beacon) => ({
      key: TAGGED.build({ ...ref, beacon } as KeyRef),
      ttlMs,
      commands,
    }));
  if (ref.kind !== 'report-index') return [{ key: TAGGED.build(ref), ttlMs, commands }];
  // Each second argument is the key of a report.
  const tag = (arg: string, i: number): string =>
    i % 2 === 0 ? arg : btoa(TAGGED.build(BARE.parse(atob(arg)) as KeyRef));
  return [
    { key: TAGGED.build(ref), ttlMs, commands: commands.map(([name, ...args]) => [name, ...args.map(tag)]) },
  ];
}

async function commandsOf(redis: Redis, key: string): Promise<RedisKey['commands']> {
  const read = async (name: string, ...args: string[]): Promise<string[]> =>
    base64Of(await redis.callBuffer(name, key, ...args));
  const type = await redis.type(key);
  switch (type) {
    case 'string':
      return [['SET', ...(await read('GET'))]];
    case 'hash':
      return [['HSET', ...(await read('HGETALL'))]];
    case 'zset':
      // The reply lists member and score; reversed, it lists score and member.
      return [['ZADD', ...(await read('ZRANGE', '0', '-1', 'WITHSCORES')).reverse()]];
    case 'stream':
      return (await redis.xrangeBuffer(key, '-', '+')).map((entry) => ['XADD', ...base64Of(entry)]);
    default:
      throw new Error(`cannot dump ${key}: the type ${type} is not supported`);
  }
}

function base64Of(reply: unknown): string[] {
  return ([reply].flat(Infinity) as Buffer[]).map((part) => part.toString('base64'));
}
