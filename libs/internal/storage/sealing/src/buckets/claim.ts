/** The right of a partition's leader to change the shared catalogue. */
import { Fault } from '@ringwatch/kernel';
import type { WriterChange } from '@ringwatch/partition';
import type { CatalogueReplica } from '../replica-ports.ts';

export class Claim {
  /** A failed proposal may still be applied, unless a new claim precedes it. */
  #hasFailed = false;

  private constructor(
    readonly replica: CatalogueReplica,
    private readonly index: number,
  ) {}

  static async acquire(replica: CatalogueReplica): Promise<Claim> {
    return new Claim(replica, await replica.writer.changeCatalogue({ kind: 'claim' }));
  }

  get isValid(): boolean {
    const { isLeading, state } = this.replica;
    return !this.#hasFailed && isLeading && state.catalogue.claim === this.index;
  }

  /** Resolves when the change is in force. After a fault, its outcome is unknown, and the claim has ended. */
  async commit(change: WriterChange): Promise<void> {
    this.check();
    try {
      await this.replica.writer.changeCatalogue({ ...change, claim: this.index });
    } catch (error) {
      this.#hasFailed = true;
      throw error;
    }
    this.check();
  }

  check(): void {
    if (!this.isValid)
      throw new Fault(
        'unavailable',
        'this broker no longer writes the history blocks of the partition; retry',
        { reason: 'not_leader' },
      );
  }
}
