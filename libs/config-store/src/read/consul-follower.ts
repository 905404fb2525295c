/**
 * Follows families in the source of truth. ringwatch's own families share one watch if all of them are
 * followed. Any other family has its own: on its head for a query family, and otherwise on its prefix.
 *
 * Tested by config-reader.spec.ts, query-families.spec.ts and family-listing.spec.ts.
 */
import { watchPrefix, type KvListing, type KvStore } from '@ringwatch/consul-client';
import { sleep, type Clock, type Fault, type Random } from '@ringwatch/kernel';
import { verifiedListing } from '../config-listing.ts';
import { LARGE_LISTING } from '../dashboards/dashboard-quota.ts';
import { decodeEpoch, decodeListing, META_KEY, type ConfigDocument } from '../document.ts';
import { FAMILIES, isQueryFamily, type Family } from '../families.ts';
import { CONFIG_PREFIX, DASHBOARD_PREFIX, headKeyOf, withoutFolders } from '../layout.ts';
import { listingBackoffMs, listingOptions } from './family-listing.ts';
import { entryAt, FamilyMirror } from './family-mirror.ts';
import type { ViewListener } from './family-view.ts';
import type { SourceState } from './source-state.ts';

/** A query family is listed this often, to find manual edits that no relay has announced. */
const RELIST_MS = 600_000;
/** Each response of a watch has all documents, and the dashboards may have several MiB. */
const DASHBOARD_WAIT_MS = 60_000;

export interface ConsulFollowerOptions {
  readonly kv: KvStore;
  readonly state: SourceState;
  readonly onView: ViewListener;
  /** Called once every family has been read. */
  readonly onLoaded: () => void;
  readonly clock: Clock;
  readonly random: Random;
}

export class ConsulFollower {
  readonly #unread: Set<Family>;
  readonly #followsOwn: boolean;

  constructor(
    private readonly families: readonly Family[],
    private readonly options: ConsulFollowerOptions,
  ) {
    this.#unread = new Set(families);
    this.#followsOwn = FAMILIES.every((family) => families.includes(family));
  }

  /** Follows until the signal aborts. Never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    if (this.families.length === 0) return;
    const shared = this.#followsOwn ? FAMILIES.map((family) => new FamilyMirror(family)) : [];
    const separate = this.families.filter((family) => !this.#followsOwn || !FAMILIES.includes(family));
    let watches: { epoch: number | undefined; end: AbortController; done: Promise<unknown> } | undefined;
    const onListing = (listing: KvListing): void => {
      const meta = entryAt(listing, META_KEY);
      const epoch = meta === undefined ? undefined : decodeEpoch(meta);
      if (this.#followsOwn) this.#acceptShared(shared, listing, epoch);
      else this.options.state.recordContact('', [], this.options.clock.nowMs());
      if (watches !== undefined && watches.epoch === epoch) return;
      // A new epoch changes every version, so the separate watches start again with a listing.
      watches?.end.abort();
      const end = new AbortController();
      const running = separate.map((family) => this.#followFamily(family, epoch, end.signal));
      watches = { epoch, end, done: Promise.all([watches?.done, ...running]) };
    };
    const onFault = ({ detail }: Fault): void => this.options.state.recordFault('', detail);
    await this.#watch(this.#followsOwn ? CONFIG_PREFIX : META_KEY, onListing, onFault, signal);
    watches?.end.abort();
    await watches?.done;
  }

  #acceptShared(mirrors: readonly FamilyMirror[], listing: KvListing, epoch: number | undefined): void {
    const { state, onView, clock } = this.options;
    const entries = listing.entries.filter(
      ({ key }) => !mirrors.some(({ prefix }) => key.startsWith(prefix)),
    );
    const { unreadable } = decodeListing({ ...listing, entries });
    state.recordUnreadable('', new Map(unreadable.map(({ id, fault }) => [id, fault.detail])));
    state.recordContact('', FAMILIES, clock.nowMs());
    for (const mirror of mirrors) {
      mirror.replace(listing.entries, epoch);
      onView(mirror);
      this.#markRead(mirror.family);
    }
  }

  #followFamily(family: Family, epoch: number | undefined, signal: AbortSignal): Promise<void> {
    const { kv, state, onView, clock, random } = this.options;
    const mirror = new FamilyMirror(family);
    let listedAtMs = -Infinity;
    let failedListings = 0;
    const followHead = async (
      key: string,
      listing: KvListing,
    ): Promise<readonly ConfigDocument[] | undefined> => {
      const head = entryAt(listing, key);
      const keys = clock.monotonicMs() - listedAtMs < RELIST_MS ? mirror.changedKeys(head) : undefined;
      if (keys !== undefined) return mirror.fetch(kv, keys, head, signal);
      const pauseMs = listingBackoffMs(head, failedListings, random);
      if (pauseMs > 0) await sleep(clock, pauseMs, signal);
      failedListings++; // Until the listing succeeds.
      const listed = await kv.list(mirror.prefix, { ...listingOptions(head), signal });
      failedListings = 0;
      mirror.replace(withoutFolders(listed).entries, epoch, head);
      listedAtMs = clock.monotonicMs();
      return undefined;
    };
    const watched = isQueryFamily(family) ? headKeyOf(family) : mirror.prefix;
    const onListing = async (listing: KvListing): Promise<void> => {
      if (!isQueryFamily(family)) mirror.replace(listing.entries, epoch);
      const changed = isQueryFamily(family) ? await followHead(watched, listing) : undefined;
      if (signal.aborted) return;
      state.recordContact(family, [family], clock.nowMs());
      // A response without changes confirms the whole family.
      onView(mirror, changed?.length === 0 ? undefined : changed);
      this.#markRead(family);
    };
    const onFault = ({ code, detail }: Fault): void => {
      mirror.invalidate();
      // A policy that omits an optional family must keep working for the others.
      if (code !== 'permission_denied' || !this.#followsOwn) return state.recordFault(family, detail);
      state.recordDenial(family, detail);
      this.#markRead(family);
    };
    return this.#watch(watched, onListing, onFault, signal);
  }

  /** Like `watchPrefix`, but also delivers the responses without changes. */
  #watch(
    prefix: string,
    onListing: (listing: KvListing) => void | Promise<void>,
    onFault: (fault: Fault) => void,
    signal: AbortSignal,
  ): Promise<void> {
    const { kv, clock, random } = this.options;
    const deliver: typeof onListing = (listing) => (signal.aborted ? undefined : onListing(listing));
    const listener = { onListing: deliver, onUnchanged: deliver, onFault };
    const isLarge = prefix === DASHBOARD_PREFIX;
    const store = verifiedListing(kv, isLarge ? LARGE_LISTING : {});
    const wait = isLarge && { waitMs: DASHBOARD_WAIT_MS };
    return watchPrefix(store, prefix, listener, { signal, clock, random, ...wait });
  }

  #markRead(family: Family): void {
    if (this.#unread.delete(family) && this.#unread.size === 0) this.options.onLoaded();
  }
}
