/**
 * Measures a partition without I/O: CPU time per report from a received block to the applied entry, memory
 * per retained report and per host, and the longest step of writing a snapshot.
 *
 * usage: npm run bench -- partition [hosts, default 6250: 1/16 of 100,000] [reports per host, default 50]
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import {
  Block,
  checkRecords,
  DEFAULT_LIMITS,
  encodeBlock,
  packValues,
  resolveSchemas,
  schemaOf,
  SchemaTable,
  selectRecords,
} from '@ringwatch/metrics';
import { gatheredEntry, PartitionState, SnapshotReader, writeSnapshot } from '@ringwatch/partition';

const PARTITIONS = 16;
const REPORTS = 100;
const METRICS = 50;
const ROUNDS = 5;
const ROUND_BATCHES = 1_000;
const WORK_HOSTS = 10_000;
const NOW_MS = 1_800_000_000_000;
const SETTINGS = { newHostsPerHourMax: 10_000_000, newSchemasPerHostHourMax: 60 };

const hosts = Number(process.argv[2] ?? 6_250);
const perHost = Number(process.argv[3] ?? 50);
const schema = schemaOf(Array.from({ length: METRICS }, (_, i) => `metric_${i}_total`));
const values = packValues(Array.from({ length: METRICS }, (_, i) => i / 8));
const table = new SchemaTable();
table.intern(schema);

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;

/** Builds block number `n`, which holds the next report of each of 100 hosts. */
function blockOf(n: number, hostCount: number): Buffer {
  const reports = Array.from({ length: REPORTS }, (_, i) => {
    const report = n * REPORTS + i;
    const timestamp = NOW_MS / 1_000 - 3_600 + Math.floor(report / hostCount);
    const hostId = `web-${report % hostCount}`;
    return { hostId, timestamp, intervalMs: 1_000, labels: undefined, schema, values, late: false };
  });
  return encodeBlock(reports);
}

/** Validates a block, splits it by partition and applies one entry to each partition. */
function ingestBlock(partitions: readonly PartitionState[], bytes: Buffer): void {
  const block = new Block(bytes);
  const schemas = resolveSchemas(block.schemas, table, DEFAULT_LIMITS);
  const checks = checkRecords(block, schemas, DEFAULT_LIMITS, NOW_MS);
  const partOf = (at: number, i: number): number | undefined =>
    checks[i] === 0 ? (block.bytes[at + 28] as number) % partitions.length : undefined;
  for (const [partition, selection] of selectRecords({ block, schemas }, partOf)) {
    const state = partitions[partition] as PartitionState;
    const knows = (hash: string): boolean => state.schemas.get(hash) !== undefined;
    state.apply(state.appliedIndex + 1, gatheredEntry([selection], NOW_MS, { knows }));
  }
}

function print(name: string, value: number, unit: string, against?: string): void {
  const figure = { bench: 'partition', name, value: Number(value.toPrecision(3)), unit };
  console.log(JSON.stringify(against === undefined ? figure : { ...figure, against }));
}

function memoryBytes(): number {
  // Buffers found by one garbage collection are freed only by the next.
  for (let i = 0; i < 3; i++) collect();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

function work(): void {
  const partitions = Array.from({ length: PARTITIONS }, () => new PartitionState(SETTINGS));
  const times: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    const blocks = Array.from({ length: ROUND_BATCHES }, (_, i) =>
      blockOf(round * ROUND_BATCHES + i, WORK_HOSTS),
    );
    const startMs = performance.now();
    for (const block of blocks) ingestBlock(partitions, block);
    times.push(((performance.now() - startMs) * 1_000) / (ROUND_BATCHES * REPORTS));
  }
  print(
    'check, split, apply, index',
    times.toSorted((a, b) => a - b)[ROUNDS >> 1] as number,
    'µs/report',
    '2',
  );
}

function memory(): PartitionState {
  const state = new PartitionState(SETTINGS);
  const before = memoryBytes();
  let n = 0;
  for (; n < hosts / REPORTS; n++) ingestBlock([state], blockOf(n, hosts));
  const withHosts = memoryBytes();
  print('a host, without its newest values', (withHosts - before) / hosts - values.length, 'bytes', '2048');
  for (; n < (hosts * perHost) / REPORTS; n++) ingestBlock([state], blockOf(n, hosts));
  const grown = (memoryBytes() - withHosts) / (hosts * (perHost - 1));
  if (perHost > 1) print('a retained report more', grown, 'bytes', '32');
  return state;
}

function snapshot(state: PartitionState): void {
  const reader = new SnapshotReader();
  let [longestMs, bytes] = [0, 0];
  const parts = writeSnapshot(state);
  for (let startMs = performance.now(); ; startMs = performance.now()) {
    const { value } = parts.next();
    longestMs = Math.max(longestMs, performance.now() - startMs);
    if (value === undefined) break;
    bytes += value.length;
    reader.push(value);
  }
  if (reader.end().hosts.size !== state.hosts.size) throw new Error('the restored snapshot is missing hosts');
  print('longest step of a snapshot', longestMs, 'ms', '20');
  print('snapshot', bytes / 1024 / 1024, 'MiB');
}

work();
snapshot(memory());
