/** Replaces the blocks of a stopped broker with raw blocks that have every report, and no derived data. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { partitionOf } from '@ringwatch/hash-ring';
import {
  compareByHost,
  createSeriesId,
  REPORTS_KEY,
  type BlockSeries,
  type LiveBlock,
  type SeriesId,
} from '@ringwatch/history-blocks';
import { hostIdOf, listReportKeys } from '../../src/fleet/host-models.ts';
import { importFrom } from './checkout.ts';
import { DAY, groupOf, HOUR, type History, type Timeline } from './history.ts';
import { PARTITIONS } from './system.ts';

/** The spans into which a broker merges raw blocks, the widest first. */
const SPANS = [DAY, 6 * HOUR, HOUR];

/** The checkout's own library encodes the blocks, so they have that release's format and size. */
export async function writeRawBlocks(checkout: string, folder: string, history: History): Promise<void> {
  const library = await importFrom(checkout, '@ringwatch/history-blocks');
  const bucket = new library.FolderBucket(folder);
  for (let partition = 0; partition < PARTITIONS; partition++) {
    const hosts = history.hosts.filter((host) => partitionOf(hostIdOf(host), PARTITIONS) === partition);
    if (hosts.length === 0) continue;
    const sealed = (await library.LocalCatalogue.open(bucket, partition)).blocks;
    const lifetimeSeconds = sealed.find(({ resolution }) => resolution === 'raw')?.lifetimeSeconds;
    if (lifetimeSeconds === undefined) throw new Error(`the broker has not sealed partition ${partition}`);
    rmSync(join(folder, String(partition)), { recursive: true });
    const blocks: LiveBlock[] = [];
    for (let from = history.start; from < history.sealedUntil;) {
      const to = findBlockEnd(from, history.sealedUntil);
      const span = { startMs: 1_000 * from, endMs: 1_000 * to };
      const plan = { partition, resolution: 'raw', ...span, lifetimeSeconds, rank: blocks.length } as const;
      const written = await library.writeBlock(bucket, plan, createSeries(history, hosts, from, to));
      blocks.push(...written.map((info) => library.toLiveBlock(info)));
      from = to;
    }
    await bucket.put(`${partition}/catalogue`, [library.encodeCatalogue(blocks)]);
  }
}

function findBlockEnd(from: number, sealedUntil: number): number {
  const ends = SPANS.map((span) => from - (from % span) + span);
  return ends.find((end) => end <= sealedUntil) ?? sealedUntil;
}

/** Yields the series in the order of a block, and computes their values one series at a time. */
function* createSeries(
  history: History,
  hosts: readonly number[],
  from: number,
  to: number,
): Generator<BlockSeries> {
  const pending = hosts.flatMap((host) => {
    const timeline = history.createTimeline(host, from, to);
    const keys = [...listReportKeys(history.modelOf(host), host), REPORTS_KEY];
    return keys.map((key, series) => {
      const id = createSeriesId('reported', hostIdOf(host), key, key === REPORTS_KEY ? 'report' : 'float');
      return { id, host, series, timeline };
    });
  });
  for (const { id, host, series, timeline } of pending.sort((a, b) => compareByName(a.id, b.id))) {
    if (id.key === REPORTS_KEY) yield { id, ...describeReports(history, host, timeline) };
    else yield { id, times: timeline.times, columns: [history.createValues(host, series, timeline)] };
  }
}

function describeReports(history: History, host: number, { times }: Timeline): Omit<BlockSeries, 'id'> {
  const intervals = new Float64Array(times.length).fill(history.modelOf(host).intervalMs);
  const labels = JSON.stringify(Object.entries(groupOf(host)));
  return { times, columns: [intervals], texts: Array.from(times, () => labels) };
}

function compareByName(a: SeriesId, b: SeriesId): number {
  if (a.name === b.name) return compareByHost(a, b);
  return a.name < b.name ? -1 : 1;
}
