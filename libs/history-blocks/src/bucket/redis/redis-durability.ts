/** The checks that let a caller delete its own copy of an object after a write to Redis. */
import { sleep, type Clock } from '@ringwatch/kernel';
import { redisFault } from '@ringwatch/redis-client';
import { bucketUnavailable } from '../bucket-fault.ts';
import type { RedisFolder } from './redis-folder.ts';

const REPLICATION_TIMEOUT_MS = 5_000;
/** WAIT blocks the connection's reads for this long at most. */
const POLL_MS = 50;

/** The reply of ROLE on a primary. */
type Role = [role: string, offset: number, replicas: [host: string, port: string, offset: string][]];

/** Pieces have no TTL, so only an `allkeys` policy evicts them. @throws {Fault} `unavailable` */
export async function checkEvictionPolicy(folder: RedisFolder): Promise<void> {
  const info = await folder.call('info', 'memory').catch(ignoreRefusal);
  const [, policy] = /^maxmemory_policy:(allkeys\S*)/m.exec(String(info)) ?? [];
  if (policy !== undefined)
    throw bucketUnavailable(`maxmemory-policy is ${policy}, which would evict history; set it to noeviction`);
}

/**
 * Waits until the connected replicas have all earlier writes, because a failover may promote any of them.
 * If WAIT is denied, ROLE shows the offsets, which replicas acknowledge once a second.
 * @throws {Fault} `unavailable`
 */
export async function awaitReplicas(folder: RedisFolder, clock: Clock): Promise<void> {
  const [, written, { length: required }] = await readRole(folder);
  if (required === 0) return;
  const deadlineMs = clock.monotonicMs() + REPLICATION_TIMEOUT_MS;
  while (clock.monotonicMs() < deadlineMs) {
    const confirmed = await folder.call('wait', required, POLL_MS).catch(ignoreRefusal);
    if (Number(confirmed) >= required) return;
    await sleep(clock, POLL_MS);
    const [, , replicas] = await readRole(folder);
    if (replicas.filter(([, , offset]) => Number(offset) >= written).length >= required) return;
  }
  throw bucketUnavailable(
    `a Redis replica did not confirm it within ${REPLICATION_TIMEOUT_MS} ms; check the replicas`,
  );
}

async function readRole(folder: RedisFolder): Promise<Role> {
  const reply = (await folder.call('role')) as Role;
  if (reply[0] !== 'master') throw bucketUnavailable('the Redis primary has changed; retry the write');
  return reply;
}

/** For an optional command, which may be denied or renamed. */
function ignoreRefusal(error: Error): undefined {
  if (redisFault(error.cause).reason !== 'redis_refused') throw error;
}
