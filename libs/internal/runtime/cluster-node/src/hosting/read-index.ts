/** Makes reads linearizable: the local replicas first apply their logs up to Raft's read index. */
import type { Missing } from '@ringwatch/replica';
import type { HostFinder } from './host-finder.ts';
import type { PastReader } from './past-reader.ts';
import type { ReplicaSet } from './replica-set.ts';

export class ReadIndex {
  /** @param clusterGap returns a temporary gap that affects every partition, if there is one. */
  constructor(
    private readonly partitions: Pick<ReplicaSet, 'local' | 'serves'>,
    private readonly clusterGap: () => Missing | undefined,
    private readonly finder: Pick<HostFinder, 'isPending' | 'awaitSearch'>,
    private readonly pasts: Pick<PastReader, 'isPending' | 'awaitFirstPass'>,
  ) {}

  /**
   * Waits until this broker has applied every report acknowledged before the call, in one partition or in
   * all that it serves.
   * @returns a gap for each partition where that cannot be confirmed.
   */
  catchUp(partition?: number): Promise<readonly Missing[]> {
    return partition === undefined ? this.#catchUpAll() : this.#catchUpOne(partition);
  }

  /** True if this broker has applied every acknowledged entry of its replicas, without any wait. */
  areCurrent(): boolean {
    for (const { isCurrent } of this.partitions.local.values()) if (!isCurrent) return false;
    return this.clusterGap() === undefined && !this.finder.isPending && !this.pasts.isPending;
  }

  async #catchUpAll(): Promise<readonly Missing[]> {
    const served = this.partitions.local.keys().filter((partition) => this.partitions.serves(partition));
    const gap = this.clusterGap();
    const gaps = await Promise.all(served.map((partition) => this.#catchUpOne(partition)));
    const distinct = new Map([gap ?? [], ...gaps].flat().map((missing) => [missing.why, missing]));
    return [...distinct.values()];
  }

  /** Hot path: a query calls it for every partition. */
  async #catchUpOne(partition: number): Promise<readonly Missing[]> {
    const hosted = this.partitions.local.get(partition);
    if (hosted === undefined)
      return [
        { what: 'recent', why: `this broker has no replica of partition ${partition}`, cause: 'unavailable' },
      ];
    // Checked first: once a gap is closed, the wait below covers the reports that closed it.
    const gap = this.clusterGap();
    const searchGap = await this.finder.awaitSearch([partition]);
    const behind = await hosted.catchUp();
    await hosted.replica.reader.awaitStores();
    if (behind === undefined) await this.pasts.awaitFirstPass(partition);
    return [behind, gap, searchGap].filter((missing) => missing !== undefined);
  }
}
