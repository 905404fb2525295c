/** One partition whose history changes between any two requests. A row is an hour of one series. */
import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import {
  ALL_TIME,
  BlockReader,
  BlockScan,
  createSeriesId,
  toLiveBlock,
  writeBlock,
  type Bucket,
  type ByteRange,
  type LiveBlock,
} from '@ringwatch/history-blocks';
import { Fault, randomBelow, type Random } from '@ringwatch/kernel';
import { EXIT, Failure } from '@ringwatch/operator-client';
import type { Backup } from '../backup/backup-folder.ts';
import { readPart, type PartStore } from '../backup/part-files.ts';
import type { Remainder } from '../backup/take-backup.ts';
import type { Listing } from '../transfer/replica-client.ts';
import type { BlockSource } from './block-collector.ts';
import type { Repository, StoredBackup } from './repository.ts';
import type { BackedUpCluster } from './write-backup.ts';

const HOUR_MS = 3_600_000;
const HOST = 'web';

type Operation = <T>(name: string, apply: () => T) => Promise<T>;

/** @param run applies an operation, and may delay or refuse it. */
export function openMemoryBucket(
  objects: Map<string, Buffer>,
  run: Operation = async (_, apply) => apply(),
): Bucket {
  const slice = (name: string, { offset, size }: ByteRange): Buffer => {
    const bytes = objects.get(name)?.subarray(offset, offset + size);
    if (bytes?.length !== size) throw new Fault('data_loss', `${name} is missing or truncated`);
    return bytes;
  };
  const list = (folder: string) => {
    const names = [...objects.keys()].filter((name) => name.startsWith(`${folder}/`));
    return names.sort().map((name) => ({ name, bytes: objects.get(name)?.length ?? 0 }));
  };
  return {
    gapBytes: 0,
    async put(name, content) {
      const pieces: Uint8Array[] = [];
      for await (const piece of content) pieces.push(piece);
      await run(name, () => objects.set(name, Buffer.concat(pieces)));
    },
    read: (name, ranges) => run(name, () => ranges.map((range) => slice(name, range))),
    list: (folder) => run(folder, () => list(folder)),
    delete: (name) => run(name, () => void objects.delete(name)),
  };
}

export class ModelCluster implements BackedUpCluster, BlockSource {
  clusterId = 'model';
  readonly name = 'b1';
  readonly partitions = 1;
  readonly rows = new Set<number>();
  readonly deleted = new Set<number>();
  readonly #bucket = openMemoryBucket(new Map());
  readonly #unsealed = new Set<number>();
  #blocks: readonly LiveBlock[] = [];
  #hour = 10;

  constructor(private readonly random: Random) {}

  async change(): Promise<void> {
    const action = randomBelow(this.random, 8);
    const row = randomBelow(this.random, this.#hour);
    if (action < 3) this.#add(this.#hour++);
    else if (action === 3) this.#add(row);
    else if (action === 4) this.#delete(row);
    else if (action === 5) await this.#seal([...this.#unsealed], []);
    else if (action === 6) await this.#seal([], this.#blocks.slice(-2));
  }

  async sourcesOf(): Promise<BlockSource[]> {
    return [this];
  }

  async areLossesAccepted(): Promise<boolean> {
    return false;
  }

  async list(): Promise<Listing> {
    const settledUntil = (this.#hour - 2) * 3_600;
    const starts = Array.from(this.#unsealed, (row) => row * 3_600).filter((start) => start < settledUntil);
    const ranges = starts.sort((a, b) => a - b).map((start) => ({ start, end: start + 3_600 }));
    return {
      blocks: this.#blocks,
      settledUntil,
      losses: [],
      unsealed: [{ hostId: HOST, origin: 'imported', ranges }],
    };
  }

  async read(name: string, range: ByteRange): Promise<Uint8Array> {
    await this.change();
    if (!this.#blocks.some((block) => block.name === name))
      throw new Failure('replaced', EXIT.failed, 'block_replaced');
    return (await this.#bucket.read(name, [range]))[0] as Uint8Array;
  }

  /** It compresses synchronously, so that a run depends only on its seed. */
  async writeParts(store: PartStore, remainder: Remainder): Promise<Backup> {
    await this.change();
    const ranges = remainder.rangesOf('imported', HOST);
    const rows = [...this.rows].filter((row) =>
      ranges.some(({ start, end }) => start <= row * 3_600 && row * 3_600 < end),
    );
    const content = gzipSync(rows.map((row) => `${row}\n`).join(''));
    const sha256 = createHash('sha256').update(content).digest('hex');
    const file = { name: 'samples-00001.ndjson.gz', bytes: content.length, sha256, lines: rows.length };
    await store.write(file.name, Readable.from([content]));
    const parts = { hosts: [], rollups: [], configuration: [], samples: [file] };
    return { version: 3, time: '', hosts: '*', reports: 0, lacks: [], files: [], parts };
  }

  #add(row: number): void {
    if (this.rows.has(row) || this.deleted.has(row)) return;
    this.rows.add(row);
    this.#unsealed.add(row);
  }

  #delete(row: number): void {
    const tombstone = { startMs: row * HOUR_MS, endMs: row * HOUR_MS };
    this.rows.delete(row);
    this.#unsealed.delete(row);
    this.deleted.add(row);
    this.#blocks = this.#blocks.map((block) => ({ ...block, tombstones: [...block.tombstones, tombstone] }));
  }

  async #seal(unsealed: readonly number[], merged: readonly LiveBlock[]): Promise<void> {
    const rows = Float64Array.from([...unsealed, ...(await readRows(this.#bucket, merged))]).sort();
    const plan = {
      partition: 0,
      resolution: 'raw',
      startMs: 0,
      endMs: this.#hour * HOUR_MS,
      lifetimeSeconds: 60,
      rank: this.#hour,
    } as const;
    const id = createSeriesId('imported', HOST, 'load', 'float');
    const written = await writeBlock(this.#bucket, plan, [
      { id, times: rows.map((row) => row * HOUR_MS), columns: [rows] },
    ]);
    this.#blocks = [...this.#blocks.filter((block) => !merged.includes(block)), ...written.map(toLiveBlock)];
    for (const row of unsealed) this.#unsealed.delete(row);
  }
}

/** Returns the rows that a restore of the backup would get. */
export async function readBackup(repository: Repository, id: string): Promise<Set<number>> {
  const [backup] = await repository.findBackups(id);
  const { blocks, index } = await repository.readManifest(backup as StoredBackup);
  const inventory = await repository.listData();
  const rows = await readRows(
    repository.bucket,
    blocks.map((block) => repository.locate(block, inventory)),
  );
  for await (const page of readPart<number>(repository.partsOf(id), index.parts?.samples)) rows.push(...page);
  return new Set(rows);
}

async function readRows(bucket: Bucket, blocks: readonly LiveBlock[]): Promise<number[]> {
  const scan = new BlockScan(new BlockReader(bucket, 100_000), blocks, ALL_TIME);
  const all = await scan.readAll(await scan.find({ hostIds: { imported: [HOST] } }));
  return all.flatMap(({ times }) => Array.from(times, (timeMs) => timeMs / HOUR_MS));
}
