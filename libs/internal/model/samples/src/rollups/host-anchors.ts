/**
 * A broker finds rollups only through their host's record, which samples create. Anchors are the few samples
 * that recreate it: the outermost ones, and one of a series with the label `host_name`.
 */
import { labelLookupOf } from '../key-label.ts';
import { hostOfKey } from '../sample-line.ts';
import type { StoredPage } from '../sample-store.ts';
import { hasHostName } from '../series-host.ts';
import { RollupPage } from './rollup-page.ts';
import type { Rollup } from './rollup.ts';

export interface Anchor {
  readonly key: string;
  readonly timeMs: number;
  readonly value: number;
}

export class HostAnchors {
  readonly #anchors: Partial<Record<'oldest' | 'newest' | 'named', Anchor>> = {};

  constructor(private readonly hostId: string) {}

  get all(): Anchor[] {
    return [...new Set(Object.values(this.#anchors))];
  }

  /** @throws {Fault} `data_loss` if the rollup page is corrupt. */
  add({ schema, bytes }: StoredPage): void {
    const page = new RollupPage(bytes);
    for (const [column, key] of schema.keys.entries())
      if (hostOfKey(key) === this.hostId || labelLookupOf(key)('instance') === this.hostId)
        this.#extend(key, page.rollupsOf(column));
  }

  #extend(key: string, rollups: readonly Rollup[]): void {
    const anchors = this.#anchors;
    const { firstMs, first } = rollups[0] as Rollup;
    const { lastMs, last } = rollups.at(-1) as Rollup;
    const oldest = { key, timeMs: firstMs, value: first };
    if (firstMs < (anchors.oldest?.timeMs ?? Infinity)) anchors.oldest = oldest;
    if (lastMs > (anchors.newest?.timeMs ?? -1)) anchors.newest = { key, timeMs: lastMs, value: last };
    if (hasHostName(key)) anchors.named ??= oldest;
  }
}
