/** Keeps the work of a closed replica from writing to a partition that is dropped from the store. */
import { Fault } from '@ringwatch/kernel';

/** One replica's permission to write a partition. It ends when the partition is dropped. */
export interface PartitionFence {
  readonly isDropped: boolean;
  /**
   * Runs `work`, after an earlier drop of the partition has finished.
   * @throws {Fault} `unavailable` / `partition_not_hosted` if the permission has ended.
   */
  run<T>(work: () => Promise<T>): Promise<T>;
}

interface Generation {
  isDropped: boolean;
  readonly inFlight: Set<Promise<unknown>>;
}

export class PartitionFences {
  /** Finishes an interrupted or running drop of a partition. Returns undefined if there is none. */
  finishDrop: (partition: number) => Promise<void> | undefined = () => undefined;
  readonly #current = new Map<number, Generation>();

  of(partition: number): PartitionFence {
    const generation = this.#current.get(partition) ?? { isDropped: false, inFlight: new Set() };
    this.#current.set(partition, generation);
    return {
      get isDropped() {
        return generation.isDropped;
      },
      run: async (work) => {
        const dropping = generation.isDropped ? undefined : this.finishDrop(partition);
        if (dropping !== undefined) await dropping;
        if (generation.isDropped)
          throw new Fault('unavailable', `partition ${partition} was dropped from this broker`, {
            reason: 'partition_not_hosted',
          });
        const running = work();
        generation.inFlight.add(running);
        return running.finally(() => generation.inFlight.delete(running));
      },
    };
  }

  /** Ends the existing permissions for a partition, and resolves when their work has finished. */
  async revoke(partition: number): Promise<void> {
    const generation = this.#current.get(partition);
    if (generation === undefined) return;
    this.#current.delete(partition);
    generation.isDropped = true;
    await Promise.allSettled(generation.inFlight);
  }
}
