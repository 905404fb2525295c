/**
 * Writes routes to bk-monitor's Redis hashes, which may also hold entries of bk-monitor itself.
 *
 * 1. A ledger hash holds the SHA-1 of each value that we wrote. A field is deleted only while it still has
 *    that value.
 * 2. A write sets a marker in the same script. The message is published, and the marker removed, only after
 *    all writes have succeeded. A crash or a refused PUBLISH therefore delays a message but does not lose it.
 */
import { createHash } from 'node:crypto';
import type { Logger } from '@ringwatch/kernel';
import {
  COMMAND_OPTIONS,
  openRedis,
  redisFault,
  type Redis,
  type RedisConnection,
} from '@ringwatch/redis-client';
import { abbreviateList } from '../source-status.ts';
import type { FollowedDocuments } from '../storages/followed-documents.ts';
import { CHANNEL, encodeRoute, fieldOf, ROUTE_HASHES, tableIdsOf, type RouteHash } from './formats.ts';
import { batchesOf, type OutputTarget } from './output.ts';

const LEDGER_PREFIX = 'ringwatch:bkmonitor:';
const UNPUBLISHED_KEY = `${LEDGER_PREFIX}unpublished`;
const BATCH_FIELDS = 500;

/** KEYS: hash, ledger, markers. ARGV: the hash's name, then pairs of field and value ('' deletes). */
const WRITE = `
for i = 2, #ARGV, 2 do
  local field, value = ARGV[i], ARGV[i + 1]
  local current, written = redis.call('hget', KEYS[1], field), redis.call('hget', KEYS[2], field)
  if value ~= '' then
    if current ~= value then
      redis.call('hset', KEYS[3], ARGV[1], 1)
      redis.call('hset', KEYS[1], field, value)
    end
    if written ~= redis.sha1hex(value) then redis.call('hset', KEYS[2], field, redis.sha1hex(value)) end
  elseif written then
    if current and written == redis.sha1hex(current) then
      redis.call('hset', KEYS[3], ARGV[1], 1)
      redis.call('hdel', KEYS[1], field)
    end
    redis.call('hdel', KEYS[2], field)
  end
end`;

/** KEYS: markers. ARGV: the hash's name, the channel. */
const PUBLISH = `
if redis.call('hexists', KEYS[1], ARGV[1]) == 1 then
  redis.call('publish', ARGV[2], ARGV[1])
  redis.call('hdel', KEYS[1], ARGV[1])
end`;

type Change = readonly [field: string, value: string];

const sha1 = (text: string): string => createHash('sha1').update(text).digest('hex');

export class RouteTarget implements OutputTarget {
  readonly family = 'query-routes';
  readonly #connection: RedisConnection;
  /** A field that both hashes should have. Its absence reveals an emptied Redis. */
  #canary: string | undefined;
  #skipped = '';

  constructor(
    private readonly documents: FollowedDocuments,
    url: string,
    private readonly logger: Logger,
  ) {
    this.#connection = openRedis(url, COMMAND_OPTIONS, logger);
  }

  async update(keys: readonly string[]): Promise<void> {
    const fields = [...new Set(keys.flatMap((key) => fieldOf(key) ?? []))];
    for (const hash of ROUTE_HASHES) await this.#write(hash, await this.#changesOf(hash, fields));
  }

  async compare(): Promise<void> {
    const keys = this.documents.list(this.family).map(({ key }) => key);
    this.#logSkipped(keys.filter((key) => fieldOf(key) === undefined));
    const fields = keys.flatMap((key) => fieldOf(key) ?? []);
    this.#canary = undefined;
    for (const hash of ROUTE_HASHES) {
      const ledger = new Map(
        Object.entries(await this.#send((redis) => redis.hgetall(LEDGER_PREFIX + hash))),
      );
      const differing: Change[] = [];
      for (const batch of batchesOf([...new Set([...fields, ...ledger.keys()])], BATCH_FIELDS)) {
        const values = await this.#send((redis) => redis.hmget(`${CHANNEL}:${hash}`, ...batch));
        const current = new Map(batch.map((field, i) => [field, values[i]]));
        const differs = ([field, value]: Change): boolean =>
          current.get(field) !== value || ledger.get(field) !== sha1(value);
        differing.push(...(await this.#changesOf(hash, batch)).filter(differs));
      }
      await this.#write(hash, differing);
    }
  }

  async hasLostEntries(): Promise<boolean> {
    const canary = this.#canary;
    if (canary === undefined) return false;
    const found = ROUTE_HASHES.map((hash) =>
      this.#send((redis) => redis.hexists(`${CHANNEL}:${hash}`, canary)),
    );
    return (await Promise.all(found)).includes(0);
  }

  close(): void {
    this.#connection.redis.disconnect();
  }

  /** Returns the wanted value of each field. A field whose document is not loaded yet is omitted. */
  async #changesOf(hash: RouteHash, fields: readonly string[]): Promise<Change[]> {
    const { documents, family } = this;
    const changes: Change[] = [];
    for (const field of fields) {
      const keys = tableIdsOf(field);
      const [route] = keys.flatMap((key) => documents.get(family, key).value ?? []);
      if (route !== undefined) {
        changes.push([field, encodeRoute(hash, field, route)]);
        this.#canary ??= field;
      } else if ((await Promise.all(keys.map((key) => documents.isAbsent(family, key)))).every(Boolean))
        changes.push([field, '']);
    }
    return changes;
  }

  async #write(hash: RouteHash, changes: readonly Change[]): Promise<void> {
    const keys = [`${CHANNEL}:${hash}`, LEDGER_PREFIX + hash, UNPUBLISHED_KEY];
    for (const batch of batchesOf(changes, BATCH_FIELDS))
      await this.#send((redis) => redis.eval(WRITE, keys.length, ...keys, hash, ...batch.flat()));
    await this.#send((redis) => redis.eval(PUBLISH, 1, UNPUBLISHED_KEY, hash, CHANNEL));
  }

  async #send<T>(command: (redis: Redis) => Promise<T>): Promise<T> {
    const { redis, reasonOf } = this.#connection;
    try {
      return await command(redis);
    } catch (error) {
      throw redisFault(reasonOf(error));
    }
  }

  #logSkipped(keys: readonly string[]): void {
    const routes = abbreviateList(keys);
    if (keys.length > 0 && routes !== this.#skipped)
      this.logger.warn({ routes }, 'the bk-monitor output skips table IDs with more than two parts');
    this.#skipped = routes;
  }
}
