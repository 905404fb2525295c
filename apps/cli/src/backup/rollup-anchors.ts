/**
 * Rollups bypass the log, but a broker finds them only through their host's record, which samples create. A
 * restore therefore also sends a few of the samples that the rollups contain.
 */
import { rollupRecordFromJson } from '@ringwatch/metrics/internal';
import { hasHostName, hostOfKey, toSampleLines, type SampleLine } from '@ringwatch/samples';
import { labelLookupOf, pageOfRecord, RollupPage, type Rollup } from '@ringwatch/samples/internal';
import type { HostRollups } from './backup-routes.ts';

interface Anchor {
  readonly key: string;
  readonly timeMs: number;
  readonly value: number;
}

/** A host's record has the times of its outermost samples, and whether a series has the label `host_name`. */
type HostAnchors = Partial<Record<'oldest' | 'newest' | 'named', Anchor>>;

export class RollupAnchors {
  readonly #byHost = new Map<string, HostAnchors>();

  get isEmpty(): boolean {
    return this.#byHost.size === 0;
  }

  add({ hostId, records }: HostRollups): void {
    const anchors = this.#byHost.get(hostId) ?? {};
    this.#byHost.set(hostId, anchors);
    for (const record of records) {
      const { schema, bytes } = pageOfRecord(rollupRecordFromJson(record));
      const page = new RollupPage(bytes);
      for (const [column, key] of schema.keys.entries())
        if (hostOfKey(key) === hostId || labelLookupOf(key)('instance') === hostId)
          extend(anchors, key, page.rollupsOf(column));
    }
  }

  async *pages(): AsyncGenerator<readonly SampleLine[]> {
    for (const anchors of this.#byHost.values())
      yield [...new Set(Object.values(anchors))].flatMap(({ key, timeMs, value }) => [
        ...toSampleLines({ key, timestamps: Float64Array.of(timeMs), values: Float64Array.of(value) }),
      ]);
  }
}

function extend(anchors: HostAnchors, key: string, rollups: readonly Rollup[]): void {
  const { firstMs, first } = rollups[0] as Rollup;
  const { lastMs, last } = rollups.at(-1) as Rollup;
  const oldest = { key, timeMs: firstMs, value: first };
  if (firstMs < (anchors.oldest?.timeMs ?? Infinity)) anchors.oldest = oldest;
  if (lastMs > (anchors.newest?.timeMs ?? -1)) anchors.newest = { key, timeMs: lastMs, value: last };
  if (hasHostName(key)) anchors.named ??= oldest;
}
