/** The checks that let a caller delete its own copy of an object after a write to Redis. */
import { sleep, type Clock } from '@ringwatch/kernel';
import { readReplication, redisFault, type Replication } from '@ringwatch/redis-client';
import { bucketUnavailable } from '../bucket-fault.ts';
import type { RedisFolder } from './redis-folder.ts';

const REPLICATION_TIMEOUT_MS = 5_000;
/** WAIT blocks the connection's reads for this long at most. */
const POLL_MS = 50;
/** The assumed replication lag if neither ROLE nor INFO lists the replicas. */
const UNOBSERVED_REPLICATION_MS = 2_000;
const FSYNC_TIMEOUT_MS = 30_000;
/** With `appendfsync everysec`, an fsync starts within a second and one cycle of Redis' timer. */
const FSYNC_START_MS = 1_250;
/** The assumed duration of an fsync if INFO is denied. Redis postpones a write for at most this long. */
const UNOBSERVED_FSYNC_MS = 2_000;

/** Pieces have no TTL, so only an `allkeys` policy evicts them. @throws {Fault} `unavailable` */
export async function checkEvictionPolicy(folder: RedisFolder): Promise<void> {
  const info = await folder.call('info', 'memory').catch(ignoreRefusal);
  const [, policy] = /^maxmemory_policy:(allkeys\S*)/m.exec(String(info)) ?? [];
  if (policy !== undefined)
    throw bucketUnavailable(`maxmemory-policy is ${policy}, which would evict history; set it to noeviction`);
}

/**
 * Waits until the connected replicas have all earlier writes, because a failover may promote any of them.
 * If WAIT is denied, it polls the offsets, which replicas acknowledge once a second. A server that hides its
 * replicas gets a fixed time to replicate.
 * @throws {Fault} `unavailable`
 */
export async function awaitReplicas(folder: RedisFolder, clock: Clock): Promise<void> {
  const written = await readPrimary(folder);
  if (written === undefined) return sleep(clock, UNOBSERVED_REPLICATION_MS);
  const required = written.replicas.length;
  if (required === 0) return;
  const deadlineMs = clock.monotonicMs() + REPLICATION_TIMEOUT_MS;
  while (clock.monotonicMs() < deadlineMs) {
    const confirmed = await folder.call('wait', required, POLL_MS).catch(ignoreRefusal);
    if (Number(confirmed) >= required) return;
    await sleep(clock, POLL_MS);
    const replicas = (await readPrimary(folder))?.replicas ?? [];
    if (replicas.filter(({ offset }) => offset >= written.offset).length >= required) return;
  }
  throw bucketUnavailable(
    `a Redis replica did not confirm it within ${REPLICATION_TIMEOUT_MS} ms; check the replicas`,
  );
}

/**
 * Waits until the primary's append-only file has all earlier writes on disk. Replicas do not replace this
 * wait, because they copy a primary that restarts before a failover. WAITAOF would need Redis 7.2.
 * @throws {Fault} `unavailable`
 */
export async function awaitFsync(folder: RedisFolder, clock: Clock): Promise<void> {
  const deadlineMs = clock.monotonicMs() + FSYNC_TIMEOUT_MS;
  // Redis postpones its writes to the file while an fsync runs.
  const appendOnlyFile = await awaitIdleFile(folder, clock, deadlineMs);
  if (appendOnlyFile === 'off') return;
  if (appendOnlyFile === 'unknown') return sleep(clock, FSYNC_START_MS + UNOBSERVED_FSYNC_MS);
  await sleep(clock, FSYNC_START_MS);
  await awaitIdleFile(folder, clock, deadlineMs);
}

async function awaitIdleFile(
  folder: RedisFolder,
  clock: Clock,
  deadlineMs: number,
): Promise<'idle' | 'off' | 'unknown'> {
  while (clock.monotonicMs() < deadlineMs) {
    const info = (await folder.call('info', 'persistence').catch(ignoreRefusal)) as string | undefined;
    if (info === undefined) return 'unknown';
    if (!/^aof_enabled:1/m.test(info)) return 'off';
    if (/^aof_last_write_status:err/m.test(info))
      throw bucketUnavailable('Redis cannot write its append-only file; check its disk');
    if (!/^aof_pending_bio_fsync:[1-9]/m.test(info)) return 'idle';
    await sleep(clock, POLL_MS);
  }
  throw bucketUnavailable(
    `Redis did not sync its append-only file within ${FSYNC_TIMEOUT_MS} ms; check its disk`,
  );
}

async function readPrimary(folder: RedisFolder): Promise<Replication | undefined> {
  const replication = await readReplication((...command) => folder.call(...command).catch(ignoreRefusal));
  if (replication === undefined || replication.isPrimary) return replication;
  throw bucketUnavailable('the Redis primary has changed; retry the write');
}

/** For an optional command, which may be denied or renamed. */
function ignoreRefusal(error: Error): undefined {
  if (redisFault(error.cause).reason !== 'redis_refused') throw error;
}
