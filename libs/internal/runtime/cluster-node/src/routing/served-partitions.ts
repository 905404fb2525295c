/** Presents a broker's partitions to its read path. */
import type { NodeId } from '@ringwatch/raft';
import type { Missing, ReplicaReader } from '@ringwatch/replica';
import type { HostedPartition } from '../hosting/hosted-partition.ts';
import type { ReadIndex } from '../hosting/read-index.ts';
import type { ReplicaSet } from '../hosting/replica-set.ts';

export class ServedPartitions {
  /** The result of each replica's last wait for the read index, if that wait ended without a leader. */
  readonly #leaderless = new WeakMap<HostedPartition, { term: number; gaps: readonly Missing[] }>();

  constructor(
    private readonly partitions: Pick<ReplicaSet, 'count' | 'local' | 'failed' | 'serves' | 'replica'>,
    private readonly readIndex: ReadIndex,
    private readonly historyBytes: (partition: number) => number,
  ) {}

  /** Whether reads need no other broker. */
  get servesAll(): boolean {
    for (let partition = 0; partition < this.partitions.count; partition++)
      if (!this.#isReadHere(partition)) return false;
    return true;
  }

  /** The same object while this broker serves the partition, and undefined while it does not. */
  tenureOf(partition: number): HostedPartition | undefined {
    return this.#isReadHere(partition) ? this.partitions.local.get(partition) : undefined;
  }

  /** The partitions that only other brokers can describe. */
  get remote(): number[] {
    const remote: number[] = [];
    for (let partition = 0; partition < this.partitions.count; partition++)
      if (!this.#isReadHere(partition)) remote.push(partition);
    return remote;
  }

  /** Undefined if a subscription must use another broker's replica. */
  feedOf(partition: number): ReplicaReader['feed'] | undefined {
    if (this.partitions.failed.has(partition) && !this.servesAll) return undefined;
    return this.tenureOf(partition)?.replica.reader.feed;
  }

  /** @throws {Fault} if the partition has stopped, or is not open. */
  replica(partition: number): ReplicaReader {
    return this.partitions.replica(partition).reader;
  }

  /**
   * A query makes many reads, and a partition without a quorum would delay each of them by a timeout. So a
   * broker that routes reads waits once, and repeats the gap until it sees a leader or a new term.
   */
  async catchUp(partition: number): Promise<readonly Missing[]> {
    const hosted = this.partitions.local.get(partition);
    if (hosted === undefined) return [];
    const last = this.#leaderless.get(hosted);
    if (hosted.leader === 0 && last?.term === hosted.group.term && !this.servesAll) return last.gaps;
    const { term } = hosted.group;
    const gaps = await this.readIndex.catchUp(partition);
    if (hosted.leader === 0 && gaps.length > 0) this.#leaderless.set(hosted, { term, gaps });
    else this.#leaderless.delete(hosted);
    return gaps;
  }

  areCurrent(): boolean {
    return this.readIndex.areCurrent();
  }

  hostingOf(partition: number): { leader: NodeId; term: number; historyBytes: number } {
    const hosted = this.partitions.local.get(partition);
    const [leader, term] = [hosted?.leader ?? 0, hosted?.group.term ?? 0];
    return { leader, term, historyBytes: this.historyBytes(partition) };
  }

  /**
   * A stopped partition counts, so that a broker with all partitions reports the cause of the stop. A routed
   * read refuses it.
   */
  #isReadHere(partition: number): boolean {
    const { partitions } = this;
    return partitions.serves(partition) || partitions.failed.has(partition);
  }
}
