/**
 * Copies a Redis database as plain commands, which any Redis version accepts. TTLs are relative, so a
 * restored key has the lifetime that it had left when it was dumped.
 */
import { Redis } from 'ioredis';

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

export async function restoreRedis(url: string, dump: readonly RedisKey[]): Promise<void> {
  const redis = new Redis(url);
  try {
    for (const { key, ttlMs, commands } of dump) {
      for (const [name, ...args] of commands)
        await redis.call(name, key, ...args.map((arg) => Buffer.from(arg, 'base64')));
      if (ttlMs > 0) await redis.pexpire(key, ttlMs);
    }
  } finally {
    redis.disconnect();
  }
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
