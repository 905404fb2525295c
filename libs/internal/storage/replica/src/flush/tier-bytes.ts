/**
 * Counts the bytes of the retained log that belong to each storage tier, when hosts have different routes.
 */
import { MAIN_CLUSTER, ReportStatus, type AppliedEntry, type PartitionState } from '@ringwatch/partition';
import { Ledger } from '../log/ledger.ts';
import { blockIn } from '../log/retained-log.ts';
import { acceptedGroups } from '../log/sample-index.ts';

export class TierBytes {
  /**
   * The main tier's ledger counts the bytes that are not its own, so that non-report bytes count towards it.
   */
  readonly #ledgers = new Map<string, Ledger>();

  /** @param all the ledger of the whole log. */
  constructor(
    private readonly state: Pick<PartitionState, 'routes' | 'timeMs'>,
    private readonly all: Ledger,
  ) {}

  /** Records how many bytes of an entry belong to each tier. */
  count(applied: AppliedEntry): void {
    const { entry, index, statuses } = applied;
    const { routes, timeMs } = this.state;
    if (routes.isUniform) return;
    const noted = new Map<string, number>();
    const note = (own: readonly (string | undefined)[], bytes: number): void => {
      for (const tier of routes.tiers)
        if (own.includes(tier) !== (tier === MAIN_CLUSTER)) noted.set(tier, (noted.get(tier) ?? 0) + bytes);
    };
    const block = blockIn(entry);
    if (block !== undefined) {
      for (let at = block.start, i = 0; at < block.end; at = block.next(at), i++)
        if (statuses[i] === ReportStatus.accepted || statuses[i] === ReportStatus.late)
          note(routes.tiersAt(block.hostIdAt(at), index), block.next(at) - at);
    }
    for (const { hostId, byteLength } of acceptedGroups(applied))
      note([routes.sampleTierAt(hostId, index)], byteLength);
    for (const [tier, bytes] of noted) {
      const ledger = this.#ledgers.getOrInsertComputed(tier, () => new Ledger());
      ledger.append(index, timeMs, bytes);
    }
  }

  /** Returns a tier's bytes in the entries after `index`. */
  after(tier: string, index: number): number {
    const all = this.all.bytesAfter(index);
    if (this.state.routes.isUniform) return all;
    const noted = this.#ledgers.get(tier)?.bytesAfter(index) ?? 0;
    return tier === MAIN_CLUSTER ? all - noted : noted;
  }

  /** Drops the counts of the trimmed entries before `index`. */
  dropBefore(index: number): void {
    for (const ledger of this.#ledgers.values()) ledger.dropBefore(index);
  }

  /** Drops the counts of a tier that is no longer in use. */
  delete(tier: string): void {
    this.#ledgers.delete(tier);
  }
}
