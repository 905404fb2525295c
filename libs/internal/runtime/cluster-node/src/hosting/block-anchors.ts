/**
 * Finds the samples of a block from which a log learns all that it records of an importing host: the oldest,
 * the newest, one with the label `host_name`, and one that identifies a machine. It reads the index once.
 */
import {
  tombstonesOf,
  toRollups,
  toSampleSeries,
  type BlockScan,
  type BlockSeries,
  type LiveBlock,
  type Segment,
} from '@ringwatch/history-blocks';
import { isMachineKey } from '@ringwatch/partition';
import { hasHostName, SampleBatch, type HostSamples } from '@ringwatch/samples';

const PAGES_PER_STEP = 8;

type Anchors = Partial<Record<'oldest' | 'newest' | 'named' | 'machine', Segment>>;

export async function readAnchors(
  scan: BlockScan,
  block: LiveBlock,
  hostIds: ReadonlySet<string>,
): Promise<readonly HostSamples[]> {
  const { pages } = await scan.reader.contents(block);
  const numbers = [...pages.keys()].filter((number) => pages[number]?.origin === 'imported');
  const byHost = new Map(Array.from(hostIds, (hostId): [string, Anchors] => [hostId, {}]));
  const chosen = new Set<Segment>();
  while (numbers.length > 0) {
    for (const segment of await scan.segmentsIn(block, numbers.splice(0, PAGES_PER_STEP))) {
      const anchors = byHost.get(segment.hostId);
      if (anchors === undefined) continue;
      // The index does not tell which rows a tombstone leaves.
      if (tombstonesOf(block, segment).length > 0) chosen.add(segment);
      else consider(anchors, segment);
    }
  }
  for (const anchors of byHost.values()) for (const segment of Object.values(anchors)) chosen.add(segment);
  const batch = new SampleBatch();
  const found = Array.from(chosen, (segment) => ({ id: segment, segments: [{ block, segment }] }));
  for await (const all of scan.read(found))
    for (const series of all) addEnds(batch.of(series.id.hostId), series);
  return batch.hosts;
}

function consider(anchors: Anchors, segment: Segment): void {
  const { key, clock } = segment;
  if (clock.firstMs < (anchors.oldest?.clock.firstMs ?? Infinity)) anchors.oldest = segment;
  if (clock.lastMs > (anchors.newest?.clock.lastMs ?? -Infinity)) anchors.newest = segment;
  if (anchors.named === undefined && hasHostName(key)) anchors.named = segment;
  if (anchors.machine === undefined && isMachineKey(key)) anchors.machine = segment;
}

function addEnds(host: HostSamples, series: BlockSeries): void {
  const { key, valueType } = series.id;
  if (valueType === 'rollup') {
    const rollups = toRollups(series);
    for (const { firstMs, first } of rollups.slice(0, 1)) host.add(key, firstMs, first, false);
    for (const { lastMs, last } of rollups.slice(-1)) host.add(key, lastMs, last, false);
    return;
  }
  const { timestamps, values, stale } = toSampleSeries(series);
  for (const row of [0, timestamps.length - 1])
    host.add(key, timestamps[row] as number, values[row] as number, stale?.[row] === 1);
}
