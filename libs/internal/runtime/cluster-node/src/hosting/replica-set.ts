/**
 * The replicas that this broker has open, by partition. Only `PartitionHost` changes the set.
 *
 * 1. A host's partition never changes: it is xxh32 of the host id modulo the partition count, which is fixed
 *    at bootstrap.
 * 2. A partition whose log is unreadable stops without affecting the others, and `/readyz` names it.
 */
import type { ControlState, InitialCluster } from '@ringwatch/cluster';
import { Fault } from '@ringwatch/kernel';
import { xxh32, xxh32Bytes } from '@ringwatch/hash-ring';
import type { PartitionReplica } from '@ringwatch/replica';
import type { HostedPartition } from './hosted-partition.ts';
import { isServing } from './replica-reconciler.ts';

export interface ReplicaSetOptions {
  readonly founding: InitialCluster;
  /** This broker's member id. */
  readonly self: string;
  readonly state: () => ControlState;
}

export class ReplicaSet {
  readonly clusterId: string;
  /** The number of partitions in the cluster. */
  readonly count: number;
  /** Replaced on each change, so that callers may iterate across an await. */
  #local: ReadonlyMap<number, HostedPartition> = new Map();
  /** The served partitions, as listeners last saw them. */
  #announced = '';
  readonly #failed = new Map<number, Fault>();
  readonly #listeners = new Set<() => void>();

  constructor(private readonly options: ReplicaSetOptions) {
    this.clusterId = options.founding.clusterId;
    this.count = options.founding.partitions;
  }

  get replicas(): readonly PartitionReplica[] {
    return Array.from(this.#local.values(), ({ replica }) => replica);
  }

  /** The replicas that this broker has open, by partition number in ascending order. */
  get local(): ReadonlyMap<number, HostedPartition> {
    return this.#local;
  }

  /** Whether the partition's replica is open on this broker and fit to serve reads. */
  serves(partition: number): boolean {
    const hosted = this.#local.get(partition);
    const { state, self } = this.options;
    return hosted !== undefined && isServing(state(), partition, self, hosted.isInGroup);
  }

  /**
   * Calls `listener` after a replica was opened or dropped, or {@link serves} changed.
   * @returns a function that removes the listener.
   */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Partitions that stopped, and why. */
  get failed(): ReadonlyMap<number, Fault> {
    return this.#failed;
  }

  /** The hosted partitions without a known leader, apart from copies that are arriving or leaving. */
  get leaderless(): readonly number[] {
    return [...this.#local].flatMap(([partition, { leader }]) =>
      leader === 0 && this.serves(partition) ? [partition] : [],
    );
  }

  /** Returns a host's partition. */
  partitionOf(hostId: string): number {
    return xxh32(hostId) % this.count;
  }

  /** As {@link partitionOf}, by the bytes of the host's id. */
  partitionOfBytes(hostId: Buffer): number {
    return xxh32Bytes(hostId) % this.count;
  }

  /** @throws {Fault} `unavailable` if the partition has stopped, or (`partition_not_hosted`) is not open. */
  replica(partition: number): PartitionReplica {
    const fault = this.#failed.get(partition);
    if (fault !== undefined)
      throw new Fault('unavailable', 'this partition has stopped on this broker', { cause: fault });
    const hosted = this.#local.get(partition);
    if (hosted !== undefined) return hosted.replica;
    const detail = `this broker has no replica of partition ${partition}; retry on another broker`;
    throw new Fault('unavailable', detail, { reason: 'partition_not_hosted' });
  }

  add(partition: number, hosted: HostedPartition): void {
    this.#setLocal([...this.#local, [partition, hosted]]);
  }

  remove(partition: number): void {
    this.#failed.delete(partition);
    this.#setLocal([...this.#local].filter(([open]) => open !== partition));
  }

  markFailed(partition: number, fault: Fault): void {
    this.#failed.set(partition, fault);
  }

  /** Calls the listeners if the open or the served partitions have changed. */
  announce(): void {
    const current = Array.from(this.#local.keys(), (open) => `${open}:${this.serves(open)}`).join();
    if (current === this.#announced) return;
    this.#announced = current;
    for (const listener of this.#listeners) listener();
  }

  #setLocal(replicas: readonly (readonly [number, HostedPartition])[]): void {
    this.#local = new Map(replicas.toSorted(([a], [b]) => a - b));
    this.announce();
  }
}
