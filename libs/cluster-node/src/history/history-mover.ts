/** Copies, verifies and drops the embedded history of this broker's partitions. */
import { Fault } from '@ringwatch/kernel';
import { EmbeddedStore, type MetricsStore } from '@ringwatch/metrics-store';
import type { PartitionHistory } from '../hosting/partition-history.ts';
import type { Partitions } from '../hosting/partitions.ts';
import type { MoveProgress } from './move-progress.ts';

export class HistoryMover implements PartitionHistory {
  #partitions: Pick<Partitions, 'local'> | undefined;

  constructor(private readonly store: MetricsStore) {}

  start(partitions: Pick<Partitions, 'local'>): void {
    this.#partitions = partitions;
  }

  isComplete(partition: number): boolean {
    const replica = this.#partitions?.local.get(partition)?.replica;
    return replica !== undefined && replica.knowsTarget && replica.lostUntil === undefined;
  }

  async drop(partition: number): Promise<void> {
    if (this.store instanceof EmbeddedStore)
      throw new Fault('unimplemented', `cannot drop the history of partition ${partition} yet`);
  }

  /** An estimate of the partition's size in this broker's embedded store; 0 with Redis. */
  historyBytes(partition: number): number {
    const local = this.#partitions?.local;
    if (!(this.store instanceof EmbeddedStore) || local?.has(partition) !== true) return 0;
    return Math.round(this.store.historyBytes / local.size);
  }

  /** The partitions whose history is not complete on this broker. */
  get progress(): readonly MoveProgress[] {
    const waiting = [...(this.#partitions?.local.keys() ?? [])].filter((one) => !this.isComplete(one));
    return waiting.map((partition) => ({ partition, phase: 'history', bytesDone: 0, bytesTotal: 0 }));
  }
}
