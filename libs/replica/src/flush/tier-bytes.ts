/**
 * Counts the bytes of the retained log that belong to each storage tier, when hosts have different routes.
 */
import { MAIN_CLUSTER, ReportStatus, type AppliedEntry, type PartitionState } from '@ringwatch/partition';
import { Ledger } from '../log/ledger.ts';
import { blockIn } from '../log/retained-log.ts';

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
  count({ entry, index, statuses }: AppliedEntry): void {
    const { routes, timeMs } = this.state;
    const block = blockIn(entry);
    if (block === undefined || routes.isUniform) return;
    const noted = new Map<string, number>();
    for (let at = block.start, i = 0; at < block.end; at = block.next(at), i++) {
      if (statuses[i] !== ReportStatus.accepted && statuses[i] !== ReportStatus.late) continue;
      const own = routes.placesAt(block.hostIdAt(at), index);
      for (const place of routes.places)
        if (own.includes(place) !== (place === MAIN_CLUSTER))
          noted.set(place, (noted.get(place) ?? 0) + block.next(at) - at);
    }
    for (const [place, bytes] of noted) {
      const ledger = this.#ledgers.get(place) ?? new Ledger();
      this.#ledgers.set(place, ledger);
      ledger.append(index, timeMs, bytes);
    }
  }

  /** Returns a tier's bytes in the entries after `index`. */
  after(place: string, index: number): number {
    const all = this.all.bytesAfter(index);
    if (this.state.routes.isUniform) return all;
    const noted = this.#ledgers.get(place)?.bytesAfter(index) ?? 0;
    return place === MAIN_CLUSTER ? all - noted : noted;
  }

  /** Drops the counts of the trimmed entries before `index`. */
  dropBefore(index: number): void {
    for (const ledger of this.#ledgers.values()) ledger.dropBefore(index);
  }

  /** Drops the counts of a tier that is no longer in use. */
  delete(place: string): void {
    this.#ledgers.delete(place);
  }
}
