/**
 * Reads a host's raw history from the embedded store in bounded parts, with the retention of each row.
 * It skips the blocks in shared buckets, which stay readable after a change of the store.
 */
import { Fault } from '@ringwatch/kernel';
import {
  justAfter,
  openChunk,
  unpackReports,
  type BlockHint,
  type Report,
  type StoredChunks,
} from '@ringwatch/metrics';
import type { HistoryTarget } from '@ringwatch/replica';
import { mergeSeries, readPage, VerifiedPage, type SampleSeries } from '@ringwatch/samples';
import type { SealedHistory } from '../sealed-history.ts';

export interface LocalHost {
  readonly hostId: string;
  readonly history: SealedHistory;
  readonly source: HistoryTarget;
  readonly pause: () => Promise<void>;
  readonly onCorrupt: (detail: string) => void;
}

export interface LocalPart<Row> {
  /** The unexpired rows, by their retention in seconds. */
  readonly rows: ReadonlyMap<number, Row[]>;
  /** Infinity after the last part. */
  readonly nextStart: number;
}

type StoredPart = Pick<StoredChunks, 'nextStart'> & { readonly unreadable?: readonly string[] };

export async function readLocalReports(host: LocalHost, start: number): Promise<LocalPart<Report>> {
  const { hostId, source, history } = host;
  const { parts, nextStart } = await readEachRetention(host, (end, blocks) =>
    source.packed?.chunks(hostId, { start, end, blocks }),
  );
  const rows = new Map<number, Report[]>();
  const seen = new Set<number>();
  for (const { chunks, schemas } of parts) {
    await decodeEach(host, chunks, (bytes) => {
      const chunk = openChunk(bytes);
      const schema = schemas.find(({ hash }) => hash === chunk.schemaHash);
      if (schema === undefined) throw new Fault('data_loss', `schema ${chunk.schemaHash} is missing`);
      const keptFrom = justAfter(history.clock.nowMs() / 1_000 - chunk.lifetimeSeconds);
      for (const report of unpackReports(hostId, chunk, schema, { start: keptFrom, end: nextStart })) {
        if (!seen.has(report.timestamp)) append(rows, chunk.lifetimeSeconds, report);
        seen.add(report.timestamp);
      }
    });
  }
  return { rows, nextStart };
}

export async function readLocalSamples(host: LocalHost, start: number): Promise<LocalPart<SampleSeries>> {
  const { hostId, source, history } = host;
  const { parts, nextStart } = await readEachRetention(host, (end, blocks) =>
    source.samples?.pages(hostId, { start, end, blocks }),
  );
  const fragments = new Map<number, Map<string, SampleSeries[]>>();
  await decodeEach(
    host,
    parts.flatMap(({ pages }) => pages),
    (page) => {
      const { lifetimeSeconds } = new VerifiedPage(page);
      const byKey = fragments.getOrInsertComputed(lifetimeSeconds, () => new Map<string, SampleSeries[]>());
      for (const series of readPage(page, undefined, history.clock.nowMs()))
        append(byKey, series.key, series);
    },
  );
  const rows = new Map<number, SampleSeries[]>();
  for (const [lifetimeSeconds, byKey] of fragments) {
    for (const series of byKey.values()) {
      append(rows, lifetimeSeconds, mergeSeries(series));
      await host.pause();
    }
  }
  return { rows, nextStart };
}

/** One read gives all rows of its blocks their longest retention, so each retention has a read of its own. */
async function readEachRetention<Part extends StoredPart>(
  host: LocalHost,
  read: (end: number, blocks: BlockHint) => Promise<Part> | undefined,
): Promise<{ parts: Part[]; nextStart: number }> {
  const { history, hostId } = host;
  const listBlocks = () => history.blocksOf(history.partitionOf(hostId));
  const blocks = listBlocks();
  const lifetimes = new Set(
    blocks.flatMap((block) => (block.resolution === 'raw' ? block.lifetimeSeconds : [])),
  );
  const parts: Part[] = [];
  let nextStart = Infinity;
  for (const lifetimeSeconds of lifetimes.size === 0 ? [undefined] : lifetimes) {
    const part = await read(nextStart, { isLocalOnly: true, lifetimeSeconds });
    if (part !== undefined) parts.push(part);
    nextStart = part?.nextStart ?? nextStart;
  }
  if (listBlocks() !== blocks)
    throw new Fault('unavailable', 'the history blocks have changed during the read');
  for (const detail of parts.flatMap(({ unreadable = [] }) => unreadable)) host.onCorrupt(detail);
  return { parts, nextStart };
}

/** A corrupt value costs only its own rows. */
export async function decodeEach<T>(
  host: LocalHost,
  values: Iterable<T>,
  decode: (value: T) => unknown,
): Promise<void> {
  for (const value of values) {
    try {
      await decode(value);
    } catch (error) {
      if (!(error instanceof Fault) || error.code !== 'data_loss') throw error;
      host.onCorrupt(error.detail);
    }
    await host.pause();
  }
}

function append<Key, Value>(lists: Map<Key, Value[]>, key: Key, value: Value): void {
  lists.getOrInsert(key, []).push(value);
}
