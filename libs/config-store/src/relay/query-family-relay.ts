/**
 * Relays one query family.
 *
 * 1. A change costs the same in a family of any size: the head names the documents to fetch and copy.
 * 2. A full comparison also finds edits in Consul that bypassed the head. It then advances the head, so that
 * readers list the family, and it corrects the head's count.
 * 3. While Consul is down or denies the family, the copy is repaired from memory but is not confirmed.
 *
 * Tested by query-families.spec.ts.
 */
import type { KvEntry, KvListener } from '@ringwatch/consul-client';
import { toFault } from '@ringwatch/kernel';
import { decodeEpoch } from '../document.ts';
import { decodeHead, EMPTY_HEAD, encodeHead, headKeyOf, invalidateHead, withoutFolders } from '../layout.ts';
import { listingOptions } from '../read/family-listing.ts';
import { entryAt } from '../read/family-mirror.ts';
import { FamilySync } from './family-sync.ts';
import type { RelayContext } from './relay-context.ts';
import { beginEpoch, isAhead, nextEpoch } from './rollback.ts';

/** A bulk write outruns the head. The pause after a listing is then this multiple of its duration. */
const LISTING_PAUSE_FACTOR = 4;
const LISTING_PAUSE_MAX_MS = 2_000;

export class QueryFamilyRelay {
  readonly sync: FamilySync;
  /** True if the mirror followed the source of truth in the last pass. */
  isCurrent = false;
  /** True if a listing is needed and was postponed. */
  isBehind = false;
  #hasChanged = false;
  #head: KvEntry | undefined;
  /** The index of the head in the last listing. The watch may deliver earlier heads after it. */
  #listedIndex = 0;
  #listAtMs = -Infinity;
  #hasManualEdit = false;

  /** The listener for a watch of the head. */
  readonly listener: KvListener = {
    onListing: (listing) => {
      this.#head = entryAt(listing, headKeyOf(this.family));
      this.#hasChanged = true;
      this.context.stats.recordChange();
    },
    onFault: () => {
      this.isCurrent = false;
      this.sync.mirror.invalidate();
    },
  };

  constructor(
    readonly family: string,
    private readonly context: RelayContext,
  ) {
    this.sync = new FamilySync(family, context);
  }

  /** @throws {Fault} `unavailable` if the copy is down. */
  async relay(epoch: number | undefined, isFull: boolean): Promise<void> {
    const { mirror } = this.sync;
    const { kv, clock } = this.context;
    const isNewEpoch = this.isCurrent && mirror.epoch !== epoch;
    if (!isFull && !isNewEpoch && !this.#hasChanged && !this.isBehind) return;
    this.#hasChanged = false;
    const head = this.#head;
    const isSound = this.isCurrent && !this.isBehind && !this.sync.isHeld;
    const isListed = head?.modifyIndex === this.#listedIndex;
    const keys = isFull || isNewEpoch || !isSound ? undefined : isListed ? [] : mirror.changedKeys(head);
    if (keys?.length === 0) return;
    const changed = keys && (await this.#fromConsul(() => mirror.fetch(kv, keys, head)));
    if (changed !== undefined) return this.sync.copyChanges(changed);
    const startMs = clock.monotonicMs();
    this.isBehind = !isFull && startMs < this.#listAtMs;
    if (this.isBehind) return;
    await this.#compare();
    const endMs = clock.monotonicMs();
    this.#listAtMs = endMs + Math.min((endMs - startMs) * LISTING_PAUSE_FACTOR, LISTING_PAUSE_MAX_MS);
  }

  async #compare(): Promise<void> {
    const { mirror } = this.sync;
    const copied = await this.sync.readCopy();
    if (copied === undefined) return;
    const seen = [...copied, ...this.context.seen().filter(({ family }) => family === this.family)];
    this.isCurrent = (await this.#fromConsul(() => this.#list())) ?? false;
    if (this.isCurrent && isAhead(seen, [mirror], mirror.epoch, this.context.clock.nowMs())) {
      this.isCurrent = false;
      this.isBehind = true;
      return beginEpoch(this.context, nextEpoch(seen, mirror.epoch));
    }
    if (this.isCurrent) return this.sync.compare(copied);
    const stored = new Set(copied.map(({ key }) => key));
    if (!this.sync.isHeld)
      await this.sync.copyChanges([...mirror.documents.values()].filter(({ key }) => !stored.has(key)));
  }

  async #list(): Promise<true> {
    const { kv, namespace } = this.context;
    const { mirror } = this.sync;
    const key = headKeyOf(this.family);
    const [meta, before] = await Promise.all([kv.get(namespace.layout.metaKey), kv.get(key)]);
    const { entries } = withoutFolders(await kv.list(mirror.prefix, listingOptions(before)));
    const after = await kv.get(key);
    const announced = mirror.changedKeys(after);
    const changed = mirror.replace(entries, meta && decodeEpoch(meta), before);
    this.#listedIndex = before?.modifyIndex ?? 0;
    this.#hasManualEdit ||=
      entries.some(({ modifyIndex }) => modifyIndex > (after?.modifyIndex ?? 0)) ||
      (announced !== undefined && changed.some((one) => !announced.includes(one)));
    // The listing gives the count only if no write was concurrent with it.
    await this.#correctHead(after, before?.modifyIndex === after?.modifyIndex ? entries.length : undefined);
    return true;
  }

  /** Invariant 2. A failed compare-and-set is retried by the next comparison. */
  async #correctHead(entry: KvEntry | undefined, listedCount: number | undefined): Promise<void> {
    const { kv, logger } = this.context;
    const head = decodeHead(entry) ?? EMPTY_HEAD;
    const count = listedCount ?? head.count;
    if (!this.#hasManualEdit && count === head.count) return;
    const corrected = invalidateHead(head, count);
    if (!(await kv.put(headKeyOf(this.family), encodeHead(corrected), { cas: entry?.modifyIndex ?? 0 })))
      return;
    this.#hasManualEdit = false;
    logger.warn(
      { family: this.family },
      'the family was edited directly in Consul; readers will list it again',
    );
  }

  /** Invariant 3. The reader of config-sync reports the state of Consul. */
  async #fromConsul<T>(read: () => Promise<T>): Promise<T | undefined> {
    try {
      return await read();
    } catch (error) {
      this.context.logger.debug(
        { family: this.family, detail: toFault(error).detail },
        'cannot read a family',
      );
      return undefined;
    }
  }
}
