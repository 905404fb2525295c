/**
 * Who the servers of a Redis are, and how far they say to have the log.
 *
 * 1. Another server, or one that was emptied, gives another identity, also when it is one of many.
 * 2. A watermark is as old as the reports beside it: each server of a cluster has one of its own, and the
 *    least of them counts.
 */
import { createHash } from 'node:crypto';
import { Fault, type Clock } from '@ringwatch/kernel';
import {
  checkServerInfo,
  isWrongType,
  readCanaries,
  readServerInfo,
  redisFault,
  type RedisClient,
  type RedisReply,
  type ServerInfo,
} from '@ringwatch/redis-client';
import { DEFAULT_RETENTION, lifetimeMsOf, type Keyspace } from '@ringwatch/redis-keyspace';
import type { StoreIdentity } from '../metrics-store.ts';

/** From this part of its memory on a server is about to refuse. */
const FULLNESS_MAX = 0.9;
const LIFETIME_MS = lifetimeMsOf('watermark', DEFAULT_RETENTION) as number;
/** In a cluster a watermark takes a command for each of its places. */
const KEEP_EVERY_MS = 5_000;
/** An identity is looked at again after this long, milliseconds. */
const IDENTITY_AGE_MAX_MS = 1_000;

export class RedisState {
  #identity: Promise<StoreIdentity> | undefined;
  #identityAtMs = 0;
  /** The identity behind the present connections; undefined until it is read. */
  #known: StoreIdentity | undefined;
  #caveat: string | undefined;
  /** When the watermark of a partition was kept last, monotonic. */
  readonly #keptAtMs = new Map<number, number>();

  constructor(
    private readonly client: RedisClient,
    private readonly keys: Keyspace,
    private readonly clock: Clock,
  ) {
    client.onLost(() => {
      this.#identity = undefined;
      this.#known = undefined;
    });
  }

  /** What an operator should change about the servers, in words. */
  get caveat(): string | undefined {
    return this.#caveat;
  }

  /**
   * Run ids, replication ids and canaries: another of them means another server, or the same one with another
   * past, or one that was emptied. Asked anew when a connection is, once a second, and when `isFresh`.
   */
  identity(isFresh: boolean): Promise<StoreIdentity> {
    const nowMs = this.clock.monotonicMs();
    if (isFresh || this.#identity === undefined || nowMs - this.#identityAtMs > IDENTITY_AGE_MAX_MS) {
      this.#identityAtMs = nowMs;
      const identity = this.#read();
      this.#identity = identity;
      identity.then(
        (known) => {
          // Unless a connection was lost meanwhile.
          if (this.#identity === identity) this.#known = known;
        },
        () => {
          if (this.#identity === identity) this.#identity = undefined;
        },
      );
    }
    return this.#identity;
  }

  /**
   * @throws {Fault} `unavailable` when what is sent now may come to others than those that `wanted` tells
   * of.
   */
  check(wanted: StoreIdentity | undefined): void {
    const known = this.#known;
    if (wanted === undefined || (known?.server === wanted.server && known.data === wanted.data)) return;
    throw new Fault('unavailable', 'another Redis may have taken over: who it is has to be asked first');
  }

  /**
   * Up to which index of the log `logId` all reports of a partition are here. 0 for none, undefined when it
   * cannot be said.
   */
  async readWatermark(partition: number, logId: string): Promise<number | undefined> {
    const keys = this.#watermarksOf(partition);
    const replies = await this.client.send(keys.map((key) => ({ key, name: 'hget', args: [key, logId] })));
    const least = Math.min(...replies.map(indexOf));
    return Number.isSafeInteger(least) ? least : undefined;
  }

  /**
   * Nothing waits for it: behind a watermark that got lost, reports are written again. False when that of a
   * cluster, which is in many places, was kept just now.
   */
  keepWatermark(partition: number, logId: string, index: number): boolean {
    const keys = this.#watermarksOf(partition);
    const nowMs = this.clock.monotonicMs();
    const keptAtMs = this.#keptAtMs.get(partition) ?? Number.NEGATIVE_INFINITY;
    if (keys.length > 1 && nowMs - keptAtMs < KEEP_EVERY_MS) return false;
    this.#keptAtMs.set(partition, nowMs);
    const commands = keys.flatMap((key) => [
      { key, name: 'hset', args: [key, logId, index] },
      { key, name: 'pexpire', args: [key, LIFETIME_MS] },
    ]);
    void this.client.send(commands);
    return true;
  }

  #watermarksOf(partition: number): readonly string[] {
    return this.keys.beacons.map((beacon) => this.keys.watermark(partition, beacon));
  }

  async #read(): Promise<StoreIdentity> {
    const { primaries } = this.client;
    if (primaries.length === 0) throw new Fault('unavailable', 'Redis is unavailable: not connected');
    const infos = await Promise.all(primaries.map((server) => readServerInfo(server))).catch(
      (error: unknown) => {
        throw redisFault(this.client.reasonOf(error));
      },
    );
    for (const info of infos) checkServerInfo(info, this.client.isCluster);
    this.#caveat = caveatOf(infos);
    const canaries = await readCanaries(
      this.client,
      this.keys.beacons.map((beacon) => this.keys.canary(beacon)),
    );
    return { server: oneOf(infos.map(({ id }) => id).sort()), data: oneOf(canaries) };
  }
}

function caveatOf(infos: readonly ServerInfo[]): string | undefined {
  const policies = infos.map(({ evictionPolicy = 'noeviction' }) => evictionPolicy);
  const dropping = policies.find((name) => name !== 'noeviction');
  if (dropping !== undefined)
    return `redis may drop reports: its maxmemory-policy is ${dropping}, and must be noeviction`;
  const fullness = Math.max(...infos.map((info) => info.fullness ?? 0));
  if (fullness < FULLNESS_MAX) return undefined;
  const percent = Math.round(fullness * 100);
  return `redis has ${percent} % of its maxmemory in use, and takes no reports when it is full`;
}

function indexOf([error, text]: RedisReply): number {
  if (error === null) return Number(text);
  if (isWrongType(error)) return Number.NaN;
  throw redisFault(error);
}

/** Several texts as one of bounded length. */
function oneOf(texts: readonly string[]): string {
  return texts.length === 1 ? (texts[0] as string) : createHash('sha256').update(texts.join()).digest('hex');
}
