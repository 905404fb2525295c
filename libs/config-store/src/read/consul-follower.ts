/**
 * Follows families in the source of truth. The shared families have one watch if all of them are
 * followed. Any other family has its own: on its head for a query family, and otherwise on its prefix.
 *
 * Tested by config-reader.spec.ts, query-families.spec.ts and family-listing.spec.ts.
 */
import { watchPrefix, type KvListing } from '@ringwatch/consul-client';
import { sleep, type Clock, type Fault, type Random } from '@ringwatch/kernel';
import { verifiedListing } from '../config-listing.ts';
import { LARGE_LISTING } from '../dashboards/dashboard-quota.ts';
import { decodeEpoch, decodeListing, type ConfigDocument } from '../document.ts';
import { DASHBOARD_PREFIX, headKeyOf, withoutFolders } from '../layout.ts';
import type { NamespaceKv } from '../namespace.ts';
import { listingBackoffMs, listingOptions } from './family-listing.ts';
import { entryAt, FamilyMirror } from './family-mirror.ts';
import type { ViewListener } from './family-view.ts';
import type { SourceState } from './source-state.ts';

/** A query family is listed this often, to find manual edits that no relay has announced. */
const RELIST_MS = 600_000;
/** Each response of a watch has all documents, and the dashboards may have several MiB. */
const DASHBOARD_WAIT_MS = 60_000;

export interface ConsulFollowerOptions extends NamespaceKv {
  readonly state: SourceState;
  readonly onView: ViewListener;
  /** Called once every family has been read. */
  readonly onLoaded: () => void;
  readonly clock: Clock;
  readonly random: Random;
}

export class ConsulFollower {
  readonly #unread: Set<string>;
  readonly #followsOwn: boolean;

  constructor(
    private readonly families: readonly string[],
    private readonly options: ConsulFollowerOptions,
  ) {
    this.#unread = new Set(families);
    this.#followsOwn = options.namespace.sharedFamilies.every((family) => families.includes(family));
  }

  /** Follows until the signal aborts. Never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    if (this.families.length === 0) return;
    const { namespace } = this.options;
    const { configPrefix, metaKey } = namespace.layout;
    const shared = this.#followsOwn
      ? namespace.sharedFamilies.map((family) => new FamilyMirror(namespace, family))
      : [];
    const separate = this.families.filter(
      (family) => !this.#followsOwn || !namespace.sharedFamilies.includes(family),
    );
    let watches: { epoch: number | undefined; end: AbortController; done: Promise<unknown> } | undefined;
    const onListing = (listing: KvListing): void => {
      const meta = entryAt(listing, metaKey);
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
    await this.#watch(this.#followsOwn ? configPrefix : metaKey, onListing, onFault, signal);
    watches?.end.abort();
    await watches?.done;
  }

  #acceptShared(mirrors: readonly FamilyMirror[], listing: KvListing, epoch: number | undefined): void {
    const { namespace, state, onView, clock } = this.options;
    const entries = listing.entries.filter(
      ({ key }) => !mirrors.some(({ prefix }) => key.startsWith(prefix)),
    );
    const { unreadable } = decodeListing(namespace, { ...listing, entries });
    state.recordUnreadable('', new Map(unreadable.map(({ id, fault }) => [id, fault.detail])));
    state.recordContact('', namespace.sharedFamilies, clock.nowMs());
    for (const mirror of mirrors) {
      mirror.replace(listing.entries, epoch);
      onView(mirror);
      this.#markRead(mirror.family);
    }
  }

  #followFamily(family: string, epoch: number | undefined, signal: AbortSignal): Promise<void> {
    const { kv, namespace, state, onView, clock, random } = this.options;
    const mirror = new FamilyMirror(namespace, family);
    const hasHead = namespace.kindOf(family) === 'query';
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
    const watched = hasHead ? headKeyOf(family) : mirror.prefix;
    const onListing = async (listing: KvListing): Promise<void> => {
      if (!hasHead) mirror.replace(listing.entries, epoch);
      const changed = hasHead ? await followHead(watched, listing) : undefined;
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
    const { clock, random } = this.options;
    const deliver: typeof onListing = (listing) => (signal.aborted ? undefined : onListing(listing));
    const listener = { onListing: deliver, onUnchanged: deliver, onFault };
    const isLarge = prefix === DASHBOARD_PREFIX;
    const store = verifiedListing(this.options, isLarge ? LARGE_LISTING : {});
    const wait = isLarge && { waitMs: DASHBOARD_WAIT_MS };
    return watchPrefix(store, prefix, listener, { signal, clock, random, ...wait });
  }

  #markRead(family: string): void {
    if (this.#unread.delete(family) && this.#unread.size === 0) this.options.onLoaded();
  }
}
