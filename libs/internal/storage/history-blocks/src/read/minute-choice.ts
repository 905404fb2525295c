/** Chooses the hosts for which a minute block gives the same results as its raw block. */
import { isCounter } from '@ringwatch/metrics';
import { coversHost } from '@ringwatch/partition';
import type { SpanMs } from '../format/block-index.ts';
import { MINUTE_MS, minuteBlockOf } from '../format/minute-blocks.ts';
import type { RangeSeconds } from '../format/series.ts';
import type { BlockReader } from './block-reader.ts';
import type { Condensing } from './condense-segments.ts';
import type { PageQuery } from './find-pages.ts';
import type { ReadableBlock, Tombstone } from './tombstone.ts';

export interface MinuteScan extends RangeSeconds {
  readonly condensing: Condensing;
  readonly nowMs?: number | undefined;
  readonly pendingTombstones?: ReadonlyMap<string, readonly Tombstone[]> | undefined;
}

export interface MinuteChoice {
  readonly block: ReadableBlock;
  /** In the order of the query's hosts. At least one. */
  readonly hostIds: readonly string[];
}

/** @param all the raw blocks of the scan. @throws {Fault} if the index of a block is unreadable. */
export async function chooseMinutes(
  reader: BlockReader,
  raw: ReadableBlock,
  all: readonly ReadableBlock[],
  { hostIds: { reported = [] }, names }: PageQuery,
  scan: MinuteScan,
): Promise<MinuteChoice | undefined> {
  const block = minuteBlockOf(raw);
  const condenser = scan.condensing.condenserOf('');
  const { condensation } = condenser;
  // Only the rollups of counters end at each fall.
  const lacksFalls = condensation === 'falls' && names?.every(isCounter) !== true;
  if (block === undefined || reported.length === 0 || lacksFalls || condensation === 'last-two')
    return undefined;
  if (condenser.truncatesTimes || !condenser.keepsIntervals(MINUTE_MS, raw.startMs, raw.endMs))
    return undefined;
  if (cutsMinute(scan, raw) || isExpiredIn(scan, raw)) return undefined;
  const neighbours = all.filter((one) => one !== raw && one.startMs < raw.endMs && raw.startMs < one.endMs);
  const [rolled, own, ...others] = await Promise.all(
    [block, raw, ...neighbours].map(async (one) => (await reader.hosts(one)).reported),
  );
  const hostIds = reported.filter((hostId) => {
    const span = rolled?.has(hostId) === true ? own?.get(hostId) : undefined;
    if (span === undefined || others.some((hosts) => intersects(span, hosts.get(hostId)))) return false;
    const tombstones = [...raw.tombstones, ...(scan.pendingTombstones?.get(hostId) ?? [])];
    if (tombstones.some((tombstone) => coversHost(tombstone, hostId, 'reported'))) return false;
    return scan.condensing.isOnlySource({ origin: 'reported', hostId }, span);
  });
  return hostIds.length === 0 ? undefined : { block, hostIds };
}

/** A scan begins and ends half a millisecond after the last time that it excludes or includes. */
function cutsMinute({ start, end }: RangeSeconds, { startMs, endMs }: ReadableBlock): boolean {
  return [start * 1_000, end * 1_000].some(
    (boundMs) =>
      startMs - 1 < boundMs && boundMs < endMs + 1 && Math.round(2 * boundMs) % (2 * MINUTE_MS) !== 1,
  );
}

function isExpiredIn(
  { start, nowMs = -Infinity }: MinuteScan,
  { startMs, lifetimeSeconds }: ReadableBlock,
): boolean {
  return nowMs - lifetimeSeconds * 1_000 >= Math.max(startMs, start * 1_000);
}

function intersects(a: SpanMs, b: SpanMs | undefined): boolean {
  return b !== undefined && a.firstMs <= b.lastMs && b.firstMs <= a.lastMs;
}
