/** Relays the families that are small and share one watch with the epoch. */
import type { KvListener, KvListing } from '@ringwatch/consul-client';
import { toFault } from '@ringwatch/kernel';
import { verifiedListing } from '../config-listing.ts';
import { decodeEpoch, EPOCH_UNREADABLE, type ConfigDocument } from '../document.ts';
import { entryAt, FamilyMirror } from '../read/family-mirror.ts';
import { FamilySync } from './family-sync.ts';
import type { RelayContext } from './relay-context.ts';
import { beginEpoch, isAhead, nextEpoch } from './rollback.ts';

export class OwnFamiliesRelay {
  readonly families: readonly FamilySync[];
  /** True while the watch succeeds. */
  isWatched = false;
  epoch: number | undefined;
  /** Includes `access`, which is not copied but can reveal a rollback. */
  readonly #mirrors: readonly FamilyMirror[];
  #listing: KvListing | undefined;
  #compared: KvListing | undefined;

  /** The listener for a watch of the shared families. */
  readonly listener: KvListener = {
    onListing: (listing) => {
      this.#listing = listing;
      this.context.stats.recordChange();
    },
    onContact: () => void (this.isWatched = true),
    onFault: () => void (this.isWatched = false),
  };

  constructor(private readonly context: RelayContext) {
    const { namespace } = context;
    const copied = namespace.sharedFamilies.filter((family) => namespace.isCopied(family));
    const uncopied = namespace.sharedFamilies.filter((family) => !namespace.isCopied(family));
    this.families = copied.map((family) => new FamilySync(family, context));
    this.#mirrors = [
      ...this.families.map(({ mirror }) => mirror),
      ...uncopied.map((family) => new FamilyMirror(namespace, family)),
    ];
  }

  get hasListing(): boolean {
    return this.#listing !== undefined;
  }

  /** Compares after a change, or if `isFull`. Returns false if it began an epoch, which the watch reports. */
  async relay(isFull: boolean): Promise<boolean> {
    const listing = this.#listing;
    if (listing === undefined || (!isFull && listing === this.#compared)) return true;
    this.#compared = undefined;
    const copies = new Map<FamilySync, readonly ConfigDocument[]>();
    for (const sync of this.families) {
      const copied = await sync.readCopy();
      if (copied !== undefined) copies.set(sync, copied);
    }
    const seen = [...copies.values(), this.context.seen()].flat();
    if (!(await this.#load(listing, seen))) return false;
    const hasNewOrphans = [...copies].some(
      ([sync, read]) => sync.findOrphans(read).length > sync.orphans.length,
    );
    if (hasNewOrphans || isAhead(seen, this.#mirrors, this.epoch, this.context.clock.nowMs())) {
      // A fresh listing includes everything seen before it, unless there was a rollback.
      const fresh = await verifiedListing(this.context).list(this.context.namespace.layout.configPrefix);
      if (!(await this.#load(fresh, seen))) return false;
      if (isAhead(seen, this.#mirrors, this.epoch, this.context.clock.nowMs())) {
        await beginEpoch(this.context, nextEpoch(seen, this.epoch));
        return false;
      }
    }
    for (const [sync, copied] of copies) await sync.compare(copied);
    this.#compared = listing;
    return true;
  }

  /** Loads a listing into the mirrors. Returns false if it replaced an unreadable epoch instead. */
  async #load(listing: KvListing, seen: readonly ConfigDocument[]): Promise<boolean> {
    try {
      const meta = entryAt(listing, this.context.namespace.layout.metaKey);
      this.epoch = meta === undefined ? undefined : decodeEpoch(meta);
    } catch (error) {
      if (toFault(error).reason !== EPOCH_UNREADABLE) throw error;
      const epoch = await this.context.authority.replaceEpoch(nextEpoch(seen));
      this.context.drift.add('.meta', `the epoch could not be read; epoch ${epoch} begins`);
      return false;
    }
    for (const mirror of this.#mirrors) mirror.replace(listing.entries, this.epoch);
    return true;
  }
}
