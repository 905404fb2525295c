/** The connection to a copy in one slot of a Redis Cluster (docs/internals/configuration.md). */
import { SlotClient } from '@ringwatch/redis-client';
import { decodeHashes, READ_HASHES } from '@ringwatch/redis-keyspace/internal';
import type { CopyConnection, CopyConnectionOptions, RedisHash } from './copy-connection.ts';
import { subscribeChannel, type Subscription } from './subscribe-channel.ts';

export class ClusterConnection implements CopyConnection {
  readonly #client: SlotClient;

  /** @param key any key of the copy. */
  constructor(
    private readonly options: CopyConnectionOptions,
    key: string,
  ) {
    this.#client = new SlotClient({ ...options, key });
  }

  call(name: string, args: readonly (string | Buffer | number)[]): Promise<unknown> {
    return this.#client.call(name, args);
  }

  async readHashes(keys: readonly string[], fields: readonly string[] = []): Promise<readonly RedisHash[]> {
    return decodeHashes(await this.call('eval', [READ_HASHES.lua, keys.length, ...keys, ...fields]));
  }

  /**
   * Subscribes on the slot's primary, although every node relays the messages. A new primary may lack the
   * latest writes, and the new subscription makes the relay and the readers compare all documents.
   */
  subscribe(subscription: Subscription): () => void {
    let unsubscribe = (): void => undefined;
    const stopFollowing = this.#client.followPrimary((url) => {
      unsubscribe();
      unsubscribe = subscribeChannel({ ...this.options, ...subscription, url });
    });
    return () => {
      stopFollowing();
      unsubscribe();
    };
  }

  close(): void {
    this.#client.close();
  }
}
