/** Reads the hourly blocks for the hosts whose samples have expired, and reports what they cannot serve. */
import { toRollups, toSummaries, type BlockSeries, type LiveBlock } from '@ringwatch/history-blocks';
import { STATS } from '@ringwatch/metrics';
import { evictedGap } from '@ringwatch/replica';
import { DAY_MS, dayStartMs, HOUR_MS, type Rollup } from '@ringwatch/samples';
import { expiredGaps, intersect, rolledHours, rollupsSince, type TimeRange } from '../../model/expiry.ts';
import { estimateFirstValues, readHour } from '../../model/rolled-series.ts';
import { beforeFirstRollup, kindOfReported, supportOf, type RollupUse } from '../../model/rollup-request.ts';
import { createBatch, type Batch } from '../batch.ts';
import type { BatchStream } from '../source.ts';
import type { PartitionBlocks, RolledHost } from './partition-blocks.ts';
import { searchAhead } from './search-ahead.ts';

/** The work that decoding a rollup counts as, in samples. */
const ROLLUP_WORK = 30;
const CONCURRENT_PARTITIONS = 16;
const NO_SAMPLES = new Float64Array(0);

/** Yields one batch per series, because decoded rollups are much larger than their columns. */
export async function* readRollups(partitions: readonly PartitionBlocks[], use: RollupUse): BatchStream {
  const turns = searchAhead(partitions, {
    // A gauge's first value is estimated from the hour before.
    open: (partition) => partition.openHourlyScan(1),
    find: async (partition, scan, onSeries) => {
      const hosts = new Map(partition.rolledHosts.map((host) => [host.origin + host.hostId, host]));
      const all = await partition.find(scan, new Set(), onSeries);
      return { hosts, found: all.filter(({ id }) => hosts.has(id.origin + id.hostId)) };
    },
    readsRows: true,
  });
  for (const { partition, scan, find } of turns) {
    const { context } = partition.read;
    const { hosts, found } = await find();
    for await (const all of partition.decode(scan, found)) {
      for (const series of all) {
        const host = hosts.get(series.id.origin + series.id.hostId) as RolledHost;
        const batch = toBatch(partition, host, series, use);
        if (batch !== undefined) yield [batch];
        await context.checkpoint(series.times.length * ROLLUP_WORK);
      }
    }
  }
}

function toBatch(
  partition: PartitionBlocks,
  host: RolledHost,
  series: BlockSeries,
  use: RollupUse,
): Batch | undefined {
  const { context, range, nowMs } = partition.read;
  const { hostId, origin, key } = series.id;
  const hours = rolledHours(host.rolled, range, nowMs);
  const kind = origin === 'imported' ? origin : kindOfReported(key);
  const startMs = hours.start * 1_000 - (origin === 'imported' ? 0 : HOUR_MS);
  const decoded = origin === 'imported' ? toRollups(series) : convertSummaries(series);
  const rollups = decoded.filter(({ firstMs }) => firstMs >= startMs && firstMs < hours.end * 1_000);
  if (rollups.length === 0) return undefined;
  if (!supportOf(use).expired.includes(kind)) {
    context.addGaps(expiredGaps(host.expiry, range));
    return undefined;
  }
  if (kind === 'gauge') estimateFirstValues(rollups, use);
  context.countSamples(rollups.length);
  context.profile?.addRollupHours(rollups.length);
  const rolled = { rollups, expired: host.rolled };
  const labels = partition.labelsOf(series.id);
  const one = { key, labels, timestamps: NO_SAMPLES, values: NO_SAMPLES, rolled };
  return createBatch({ host: { hostId }, origin, unit: 'ms' }, [one]);
}

function convertSummaries(series: BlockSeries): Rollup[] {
  const isCounter = kindOfReported(series.id.key) === 'counter';
  const stats = toSummaries(series);
  const rollups: Rollup[] = [];
  for (const [row, hour] of series.times.entries())
    if (stats[row * STATS] !== 0) rollups.push(readHour(hour, stats, row * STATS, isCounter));
  return rollups;
}

/** Reports the sealed time that has neither samples nor usable rollups. A scan reports the later time. */
export async function reportExpired(partitions: readonly PartitionBlocks[]): Promise<void> {
  const remote = partitions.filter(
    ({ rolledHosts, blocks, read }) =>
      rolledHosts.length > 0 && blocks.some((block) => read.reader.isRemote(block)),
  );
  for (const partition of partitions) if (!remote.includes(partition)) await reportExpiredIn(partition);
  while (remote.length > 0) await Promise.all(remote.splice(0, CONCURRENT_PARTITIONS).map(reportExpiredIn));
}

async function reportExpiredIn(partition: PartitionBlocks): Promise<void> {
  const { context, request, range, sealedUntil, evictedUntil, nowMs } = partition.read;
  if (range.start < evictedUntil) context.addGaps([evictedGap(evictedUntil)]);
  const sealed = intersect(range, { start: 0, end: sealedUntil });
  if (request.ignoresExpiry === true || partition.rolledHosts.length === 0) return;
  const spans = request.rollups && (await findUnrolled(partition));
  for (const host of partition.rolledHosts) {
    // A host that went silent before the range has no rollups in it.
    if (host.firstMs >= sealed.end * 1_000 || (spans && host.lastMs < sealed.start * 1_000)) continue;
    const oldest = { start: 0, end: rollupsSince(host.expiry, nowMs) };
    const uncovered = spans === undefined ? [sealed] : [oldest, ...(spans.get(host) ?? [])];
    for (const part of uncovered) context.addGaps(expiredGaps(host.expiry, intersect(part, sealed)));
  }
}

/** Returns the times in which each host had samples, but has no rollups. */
async function findUnrolled(partition: PartitionBlocks): Promise<Map<RolledHost, TimeRange[]>> {
  const { context, reader, nowMs } = partition.read;
  const blocks = partition.blocks.toSorted((a, b) => a.startMs - b.startMs);
  const firstRollupsMs = new Map<RolledHost, number>();
  const spans = new Map(partition.rolledHosts.map((host): [RolledHost, TimeRange[]] => [host, []]));
  const waiting = blocks.filter((block) => block.resolution === 'raw' && awaitsRollups(block, nowMs));
  const hourly = blocks.filter(({ resolution }) => resolution === 'hourly');
  for await (const { block, hosts } of reader.hostsOfEach([...waiting, ...hourly])) {
    // No later block has the first rollup of any host.
    if (partition.rolledHosts.every((host) => (firstRollupsMs.get(host) ?? Infinity) <= block.startMs)) break;
    for (const host of partition.rolledHosts) {
      const firstMs = hosts === undefined ? block.startMs : hosts[host.origin].get(host.hostId)?.firstMs;
      if (firstMs === undefined) continue;
      if (block.resolution === 'raw') spans.get(host)?.push(dayAround(firstMs));
      else firstRollupsMs.set(host, Math.min(firstMs, firstRollupsMs.get(host) ?? Infinity));
    }
    await context.checkpoint(partition.rolledHosts.length);
  }
  for (const [host, own] of spans)
    if (host.origin === 'imported' && !host.isFirstDeleted)
      own.push(beforeFirstRollup(host.firstMs, firstRollupsMs.get(host) ?? Infinity));
  return spans;
}

function awaitsRollups({ isRolledUp, startMs, lifetimeSeconds }: LiveBlock, nowMs: number): boolean {
  return !isRolledUp && startMs + lifetimeSeconds * 1_000 <= nowMs;
}

function dayAround(timeMs: number): TimeRange {
  return { start: dayStartMs(timeMs) / 1_000, end: (dayStartMs(timeMs) + DAY_MS) / 1_000 };
}
