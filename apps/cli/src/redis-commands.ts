/** The commands that inspect Redis keys directly, without a broker. */
import { auditRedis, type RedisAudit } from '@ringwatch/metrics-store';
import { Failure, plural, showProgress } from '@ringwatch/operator-client';
import { parseRedisUrl, RedisClient } from '@ringwatch/redis-client';
import {
  DEFAULT_RETENTION,
  Keyspace,
  lifetimeMsOf,
  slotOf,
  type KeyProfile,
  type KeyRef,
} from '@ringwatch/redis-keyspace';
import { toFault } from '@ringwatch/kernel';
import { table } from './cluster-view.ts';

const PROFILES: readonly KeyProfile[] = ['bare', 'tagged', 'tagged-day'];
const MIB = 1024 * 1024;

/** Describes a key. Returns undefined if it is not a ringwatch key under any profile. */
export function explainKey(key: string, prefix?: string): object | undefined {
  for (const profile of PROFILES) {
    const keyspace = new Keyspace({
      profile,
      isConfigTagged: profile !== 'bare',
      ...(prefix !== undefined && { prefix }),
    });
    const ref = keyspace.parse(key);
    if (ref !== undefined) return { ...ref, ...timesOf(ref), profile, slot: slotOf(key) };
  }
  return undefined;
}

function timesOf(ref: KeyRef): object {
  const lifetimeMs = lifetimeMsOf(ref.kind, DEFAULT_RETENTION);
  const seconds = ref.kind === 'report' ? ref.timestamp : 'windowStart' in ref ? ref.windowStart : undefined;
  return {
    ...(seconds !== undefined && { time: new Date(seconds * 1_000).toISOString() }),
    lives: lifetimeMs === undefined ? 'until it is removed' : `${lifetimeMs / 1_000} s after its newest time`,
  };
}

/** Scans all keys of the Redis at `url`, and optionally repairs the indices. */
export async function scanRedis(url: string, isRepairing: boolean, prefix?: string): Promise<RedisAudit> {
  let client: RedisClient | undefined;
  try {
    const profile = parseRedisUrl(url).mode === 'cluster' ? 'tagged' : 'bare';
    const keyspace = new Keyspace({
      profile,
      isConfigTagged: profile !== 'bare',
      ...(prefix !== undefined && { prefix }),
    });
    client = new RedisClient({ url });
    await client.ready();
    return await auditRedis({
      client,
      keyspace,
      isRepairing,
      ...(prefix !== undefined && { prefix: `${prefix}:` }),
      onProgress: (keys) => showProgress(plural(keys, 'key')),
    });
  } catch (error) {
    throw new Failure(toFault(error).detail);
  } finally {
    await client?.close();
  }
}

export function statsText({ stats }: RedisAudit): string {
  const rows = stats.map(({ kind, count, bytes }) => {
    return [kind, String(count), (bytes / MIB).toFixed(1), String(Math.round(bytes / count))];
  });
  return table([['kind', 'count', 'MiB', 'bytes each'], ...rows]);
}

export function findingsText({ found, examples, mended }: RedisAudit): string {
  const lines = Object.entries(found).flatMap(([kind, count]) => (count > 0 ? [`${count} ${kind}`] : []));
  const shown = examples.map(({ kind, key }) => `  ${kind}: ${key}`);
  const repaired = mended > 0 ? [`repaired ${mended} index ${mended === 1 ? 'entry' : 'entries'}`] : [];
  return lines.length === 0 ? 'all is well\n' : `${[...lines, ...shown, ...repaired].join('\n')}\n`;
}
