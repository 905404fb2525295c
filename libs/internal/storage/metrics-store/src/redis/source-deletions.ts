/**
 * Deletes moved hosts from their source only when the destination cannot lose them. Redis replicates and
 * persists asynchronously, so a copy that was read back may still vanish in a failover or a restart.
 */
import { isDeepStrictEqual } from 'node:util';
import { Fault } from '@ringwatch/kernel';
import type { StoreIdentity } from '../metrics-store.ts';
import type { RedisStore } from './redis-store.ts';

export class SourceDeletions {
  readonly #pending: (() => Promise<void>)[] = [];

  /** @param identity of the destination, from before the first copy. */
  constructor(
    private readonly store: RedisStore,
    private readonly identity: StoreIdentity,
  ) {}

  /** The option `deferDeletion` of `moveHost`. */
  readonly defer = (deletion: () => Promise<void>): void => void this.#pending.push(deletion);

  /** Runs the deferred deletions, after at least two seconds. @throws {Fault} `unavailable` */
  async flush(): Promise<void> {
    const deletions = this.#pending.splice(0);
    if (deletions.length === 0) return;
    await this.store.destination.awaitReplicas();
    await this.checkIdentity();
    for (const deletion of deletions) await deletion();
  }

  /** @throws {Fault} `unavailable` if the destination may have lost copies. */
  async checkIdentity(): Promise<void> {
    if (isDeepStrictEqual(await this.store.identity(true), this.identity)) return;
    throw new Fault(
      'unavailable',
      'the destination failed over, restarted or was emptied during the move; ' +
        'the source still has the affected hosts, so repeat the command',
    );
  }
}
