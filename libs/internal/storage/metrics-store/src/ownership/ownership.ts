/** One broker's claim to one Redis database. Tested by ownership-model.spec.ts. */
import { isDeepStrictEqual } from 'node:util';
import { Fault } from '@ringwatch/kernel';
import { decideClaim, decideRelease, isOwnedBy, type Claimant, type Standing } from './owner-record.ts';
import type { OwnerStore } from './owner-store.ts';

/** All brokers of a cluster change the record when they start or stop together. */
const ATTEMPTS_MAX = 32;

export class Ownership {
  #standing: Standing = 'none';
  #refusal: string | undefined;

  /** @param name the database, for messages. */
  constructor(
    private readonly store: Pick<OwnerStore, 'read' | 'replace'>,
    private readonly claimant: Claimant,
    private readonly name: string,
  ) {}

  get standing(): Standing {
    return this.#standing;
  }

  /** The message of the last claim, if it was refused. */
  get refusal(): string | undefined {
    return this.#refusal;
  }

  /**
   * Resolves if the database belongs to the claimant's cluster. Calls must not overlap.
   * @throws {Fault} `unavailable` / `redis_owned` if it does not, or the failure of Redis.
   */
  async claim(): Promise<void> {
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const read = await this.store.read();
      const wanted = decideClaim(read, this.claimant, this.#standing);
      if (typeof wanted === 'string') {
        this.#standing = 'refused';
        this.#refusal = `cannot use ${this.name}: ${wanted}`;
        throw new Fault('unavailable', this.#refusal, { reason: 'redis_owned' });
      }
      try {
        if (!isDeepStrictEqual(wanted, read.record) && !(await this.store.replace(read, wanted))) continue;
      } catch (error) {
        // A full Redis refuses the write, but must still serve its owner's queries and deletions.
        if (!isOwnedBy(read, this.claimant.clusterId)) throw error;
      }
      this.#standing = 'owner';
      this.#refusal = undefined;
      return;
    }
    throw new Fault('unavailable', `cannot claim ${this.name}: its ownership record keeps changing`);
  }

  /** Signs out, after the claimant's last write. @throws {Fault} if Redis fails. */
  async release(): Promise<void> {
    for (let attempt = 0; attempt < ATTEMPTS_MAX && this.#standing === 'owner'; attempt++) {
      const read = await this.store.read();
      const released = read.record && decideRelease(read.record, this.claimant);
      if (released === undefined || (await this.store.replace(read, released))) return;
    }
  }
}
