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
  async catchUp(partition?: number): Promise<readonly Missing[]> {
    if (partition !== undefined && !this.partitions.local.has(partition))
      return [
        { what: 'recent', why: `this broker has no replica of partition ${partition}`, cause: 'unavailable' },
      ];
    const wanted = [...this.partitions.local].filter(([open]) =>
      partition === undefined ? this.partitions.serves(open) : open === partition,
    );
    const asked = wanted.map(([, hosted]) => hosted);
    // Checked first: once a gap is closed, the wait below covers the reports that closed it.
    const gap = this.clusterGap();
    const searchGap = await this.finder.awaitSearch(wanted.map(([open]) => open));
    const behind = await Promise.all(asked.map((hosted) => hosted.catchUp()));
    await Promise.all(asked.map(({ replica }) => replica.reader.awaitStores()));
    if (this.pasts.isPending)
      await Promise.all(
        wanted.flatMap(([open], i) => (behind[i] === undefined ? this.pasts.awaitFirstPass(open) : [])),
      );
    return [...behind, gap, searchGap].filter((missing) => missing !== undefined);
  }

  /** True if this broker has applied every acknowledged entry of its replicas, without any wait. */
  areCurrent(): boolean {
    for (const { isCurrent } of this.partitions.local.values()) if (!isCurrent) return false;
    return this.clusterGap() === undefined && !this.finder.isPending && !this.pasts.isPending;
  }
}
