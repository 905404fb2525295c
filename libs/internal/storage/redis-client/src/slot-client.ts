/**
 * A client for the keys of one Redis Cluster slot. It follows the slot's primary through failovers and
 * resharding, and depends on the seed nodes only to discover the cluster.
 *
 * Tested by libs/config-store/src/redis/cluster-connection.contract.spec.ts.
 */
import { assert, type Clock } from '@ringwatch/kernel';
import { slotOf } from '@ringwatch/redis-keyspace';
import type { Cluster } from 'ioredis';
import { RedisCheck, type RedisCheckOptions } from './redis-check.ts';
import { LOST_AFTER_MS, RedisClient, type KeyedCommand } from './redis-client.ts';
import { redisFault } from './redis-fault.ts';
import { formatRedisUrl, parseRedisUrl } from './redis-url.ts';

export interface SlotClientOptions extends RedisCheckOptions {
  /** Any key of the slot. */
  readonly key: string;
  readonly clock: Clock;
  /** Called once or more, after the first connection attempt has succeeded or failed. */
  readonly onAttempt: () => void;
}

/** Receives a URL for a direct connection to the primary, with the cluster's login and TLS options. */
type PrimaryListener = (url: string) => void;

export class SlotClient {
  readonly #options: SlotClientOptions;
  readonly #client: RedisClient;
  readonly #cluster: Cluster;
  readonly #listeners = new Set<PrimaryListener>();
  /** Checks the primary, because each node has its own users. Until it is known, checks the seed nodes. */
  #check: RedisCheck;
  #primaryUrl: string | undefined;
  /** The monotonic time at which a node last returned the slot map. */
  #refreshedAtMs = -Infinity;

  constructor(options: SlotClientOptions) {
    this.#options = options;
    this.#client = new RedisClient(options);
    const { cluster } = this.#client;
    assert(cluster !== undefined, 'a slot client needs the URL of a Redis Cluster');
    this.#cluster = cluster;
    this.#check = new RedisCheck(options);
    this.#client.onLost(() => this.#check.forget());
    cluster.on('refresh', () => this.#onSlotMap());
    for (const event of ['ready', 'close', 'end', 'error']) cluster.once(event, options.onAttempt);
  }

  /** Sends a command once {@link RedisCheck} has passed. @throws {Fault} see `redisFault`. */
  async call(name: string, args: KeyedCommand['args']): Promise<unknown> {
    try {
      await this.#check.pass();
      return await this.#client.call({ key: this.#options.key, name, args });
    } catch (error) {
      this.#rediscoverIfLost();
      throw redisFault(error);
    }
  }

  /** Reports the current primary and each later one, until the returned function is called. */
  followPrimary(listener: PrimaryListener): () => void {
    this.#listeners.add(listener);
    if (this.#primaryUrl !== undefined) listener(this.#primaryUrl);
    return () => this.#listeners.delete(listener);
  }

  /** Closes the connections at once. */
  close(): void {
    this.#listeners.clear();
    this.#cluster.disconnect();
  }

  #onSlotMap(): void {
    const { url, key, clock } = this.#options;
    this.#refreshedAtMs = clock.monotonicMs();
    const hostPort = this.#cluster.slots[slotOf(key)]?.[0];
    if (hostPort === undefined) return;
    const colon = hostPort.lastIndexOf(':');
    const primary = { host: hostPort.slice(0, colon), port: Number(hostPort.slice(colon + 1)) };
    const address = { ...parseRedisUrl(url), nodes: [primary] };
    const primaryUrl = formatRedisUrl({ ...address, mode: 'standalone' });
    // A node reports the host "?" if it should announce a host name and has none.
    if (primaryUrl === this.#primaryUrl || primary.host === '?') return;
    this.#primaryUrl = primaryUrl;
    this.#check = new RedisCheck({ ...this.#options, url: formatRedisUrl(address) });
    for (const listener of this.#listeners) listener(primaryUrl);
  }

  /** Returns to the seed nodes when no known node responds, because all addresses may have changed. */
  #rediscoverIfLost(): void {
    const silentMs = this.#options.clock.monotonicMs() - this.#refreshedAtMs;
    if (this.#cluster.status === 'ready' && silentMs >= LOST_AFTER_MS) this.#cluster.disconnect(true);
  }
}
