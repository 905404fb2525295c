/**
 * Tracks the identity of the Redis servers and the watermarks stored on them.
 *
 * 1. The identity changes when any server is replaced or loses its data.
 * 2. A watermark is stored beside the reports that it covers. Each cluster node has its own, and the lowest
 * one counts.
 */
import { createHash } from 'node:crypto';
import { Fault, formatHostPort, type Clock } from '@ringwatch/kernel';
import {
  checkServerInfo,
  dropsScriptsAtRestart,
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
import { checkFitness } from './redis-fitness.ts';

const WATERMARK_LIFETIME_MS = lifetimeMsOf('watermark', DEFAULT_RETENTION) as number;
/**
 * A script with two writes enters the append-only file as a transaction, as the data does. Some servers drop
 * transactions when they load that file (valkey#3983), and the watermark must be lost with them.
 */
const KEEP_WATERMARK = `
  redis.call('HSET', KEYS[1], ARGV[1], ARGV[2])
  redis.call('PEXPIRE', KEYS[1], ARGV[3])`;
/** The minimum interval between watermark writes in a cluster, where each takes a command per copy. */
const KEEP_EVERY_MS = 5_000;
/** How long an identity is cached. */
const IDENTITY_AGE_MAX_MS = 1_000;
const ACL_CHECK_EVERY_MS = 5_000;
const UNSAFE_ACL =
  'redis will drop the history at its next restart: its user default may not write, as with the line ' +
  '"user default off"; change the line to "user default off ~* &* +@all", and run ACL LOAD';

export class RedisState {
  #hasUnsafeAcl = false;
  #aclCheckedAtMs = Number.NEGATIVE_INFINITY;
  #identity: Promise<StoreIdentity> | undefined;
  #identityAtMs = 0;
  /** The identity of the currently connected servers. Undefined until it has been read. */
  #known: StoreIdentity | undefined;
  #caveat: string | undefined;
  /** The monotonic time at which each partition's watermark was last written. */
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

  /** A warning for the operator about the servers' configuration. */
  get caveat(): string | undefined {
    return this.#hasUnsafeAcl ? UNSAFE_ACL : this.#caveat;
  }

  /**
   * Derives the identity from run IDs, replication IDs and canaries. It changes if a server is replaced, has
   * a different data history, or was emptied. It is reread after a reconnect, once a second, and if
   * `isFresh`.
   */
  identity(isFresh: boolean): Promise<StoreIdentity> {
    const nowMs = this.clock.monotonicMs();
    if (isFresh || this.#identity === undefined || nowMs - this.#identityAtMs > IDENTITY_AGE_MAX_MS) {
      this.#identityAtMs = nowMs;
      const identity = this.#read();
      this.#identity = identity;
      identity.then(
        (known) => {
          // Discard the result if a connection was lost in the meantime.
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
   * @throws {Fault} `unavailable` if commands sent now might reach servers with an identity other than
   * `wanted`.
   */
  check(wanted: StoreIdentity | undefined): void {
    const known = this.#known;
    if (wanted === undefined || (known?.server === wanted.server && known.data === wanted.data)) return;
    throw new Fault('unavailable', 'Redis may have failed over; retry after its identity has been checked');
  }

  /**
   * Returns the index of log `logId` up to which all reports of a partition are stored: 0 if none are, or
   * undefined if the watermark is unreadable.
   */
  async readWatermark(partition: number, logId: string): Promise<number | undefined> {
    const keys = this.#watermarksOf(partition);
    const replies = await this.client.send(keys.map((key) => ({ key, name: 'hget', args: [key, logId] })));
    const least = Math.min(...replies.map(indexOf));
    return Number.isSafeInteger(least) ? least : undefined;
  }

  /**
   * Writes a watermark in the background. Losing it is safe: the reports after the previous one are
   * rewritten. Returns false if the write was skipped because of the rate limit in a cluster.
   */
  keepWatermark(partition: number, logId: string, index: number): boolean {
    const keys = this.#watermarksOf(partition);
    const nowMs = this.clock.monotonicMs();
    const keptAtMs = this.#keptAtMs.get(partition) ?? Number.NEGATIVE_INFINITY;
    if (keys.length > 1 && nowMs - keptAtMs < KEEP_EVERY_MS) return false;
    this.#keptAtMs.set(partition, nowMs);
    const commands = keys.map((key) => ({
      key,
      name: 'eval',
      args: [KEEP_WATERMARK, 1, key, logId, index, WATERMARK_LIFETIME_MS],
    }));
    void this.client.send(commands);
    return true;
  }

  #watermarksOf(partition: number): readonly string[] {
    return this.keys.beacons.map((beacon) => this.keys.watermark(partition, beacon));
  }

  /** Reads INFO from every primary. @throws {Fault} if one does not respond. */
  async readServers(): Promise<readonly ServerInfo[]> {
    const { primaries } = this.client;
    if (primaries.length === 0) throw new Fault('unavailable', 'Redis is unavailable: not connected');
    const reads = primaries.map(async (server): Promise<ServerInfo> => {
      const info = await readServerInfo(server);
      // The options of a Sentinel client do not name its primary.
      const { remoteAddress, remotePort = 0 } = server.stream;
      return { ...info, address: remoteAddress && formatHostPort(remoteAddress, remotePort) };
    });
    return Promise.all(reads).catch((error: unknown) => {
      throw redisFault(this.client.reasonOf(error));
    });
  }

  /** @param infos in the order of the primaries. */
  async #checkAcl(infos: readonly ServerInfo[]): Promise<void> {
    const nowMs = this.clock.monotonicMs();
    if (nowMs - this.#aclCheckedAtMs < ACL_CHECK_EVERY_MS) return;
    this.#aclCheckedAtMs = nowMs;
    const checks = this.client.primaries.map(async (server, i) => {
      const info = infos[i];
      return info !== undefined && dropsScriptsAtRestart(server, info, this.keys.host('h'));
    });
    this.#hasUnsafeAcl = (await Promise.all(checks)).includes(true);
  }

  async #read(): Promise<StoreIdentity> {
    const infos = await this.readServers();
    for (const info of infos) checkServerInfo(info, this.client.isCluster);
    this.#caveat = caveatOf(infos);
    // The identity reports an outage.
    this.#checkAcl(infos).catch(() => undefined);
    const canaries = await readCanaries(
      this.client,
      this.keys.beacons.map((beacon) => this.keys.canary(beacon)),
    );
    return { server: oneOf(infos.map(({ id }) => id).sort()), data: oneOf(canaries) };
  }
}

/** Missing persistence impairs no running server, so only the health checks report it. */
function caveatOf(infos: readonly ServerInfo[]): string | undefined {
  const finding = checkFitness(infos).find(({ check, isFailure }) => isFailure && check !== 'persistence');
  return finding && `redis: ${finding.detail}`;
}

function indexOf([error, text]: RedisReply): number {
  if (error === null) return Number(text);
  if (isWrongType(error)) return Number.NaN;
  throw redisFault(error);
}

/** Combines several strings into one of bounded length. */
function oneOf(texts: readonly string[]): string {
  return texts.length === 1 ? (texts[0] as string) : createHash('sha256').update(texts.join()).digest('hex');
}
