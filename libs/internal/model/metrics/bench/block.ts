/**
 * Measures the cost per report of encoding a block, validating it and splitting it over 16 partitions, in
 * microseconds. The data is 10,000 hosts, with 100 reports of 50 metrics per block. The baseline is copying
 * the same bytes.
 *
 * usage: npm run bench -- block [blocks, default 2000]
 */
import {
  Block,
  checkRecords,
  DEFAULT_LIMITS,
  encodeBlock,
  packValues,
  resolveSchemas,
  schemaOf,
  SchemaTable,
  gatherBlock,
  selectRecords,
  type Report,
} from '@ringwatch/metrics';

const ROUNDS = 5;
const HOSTS = 10_000;
const REPORTS = 100;
const METRICS = 50;
const PARTITIONS = 16;
const NOW_MS = 1_800_000_000_000;

const blocks = Number(process.argv[2] ?? 2_000);
const schema = schemaOf(Array.from({ length: METRICS }, (_, i) => `metric_${i}_total{cpu="${i % 4}"}`));
const batches = Array.from({ length: Math.min(blocks, HOSTS / REPORTS) }, (_, batch) =>
  Array.from({ length: REPORTS }, (__, i) => reportOf(batch * REPORTS + i)),
);
const encoded = batches.map((reports) => encodeBlock(reports, () => true));
const table = new SchemaTable();
table.intern(schema);
let sink = 0;

function reportOf(host: number): Report {
  const values = packValues(Array.from({ length: METRICS }, (_, i) => host * i + i / 8));
  const labels = { rack: `r${host % 20}`, zone: `z${host % 3}` };
  return {
    hostId: `web-${host}`,
    timestamp: NOW_MS / 1_000,
    intervalMs: 1_000,
    labels,
    schema,
    values,
    late: false,
  };
}

/** Copies a block to an unaligned address, like bytes received from the network. */
function receive(i: number): Buffer {
  const bytes = encoded[i % encoded.length] as Buffer;
  const memory = Buffer.allocUnsafe(bytes.length + 5);
  bytes.copy(memory, 5);
  return memory.subarray(5);
}

function check(bytes: Buffer): {
  block: Block;
  schemas: ReturnType<typeof resolveSchemas>;
  checks: Uint8Array;
} {
  const block = new Block(bytes);
  const schemas = resolveSchemas(block.schemas, table, DEFAULT_LIMITS);
  return { block, schemas, checks: checkRecords(block, schemas, DEFAULT_LIMITS, NOW_MS) };
}

const ways = {
  copy: (i: number) => receive(i).length,
  write: (i: number) => encodeBlock(batches[i % batches.length] as Report[], () => true).length,
  check: (i: number) => check(receive(i)).checks.length,
  'check and split': (i: number) => {
    const { block, schemas, checks } = check(receive(i));
    const partOf = (at: number, record: number): number | undefined =>
      checks[record] === 0 ? (block.bytes[at + 28] as number) % PARTITIONS : undefined;
    let bytes = 0;
    for (const part of selectRecords({ block, schemas }, partOf).values())
      bytes += gatherBlock([part], { knows: () => true }).length;
    return bytes;
  },
};

const times = new Map<string, number[]>(Object.keys(ways).map((name) => [name, []]));
for (let round = 0; round < ROUNDS; round++) {
  for (const [name, way] of Object.entries(ways)) {
    const startMs = performance.now();
    for (let i = 0; i < blocks; i++) sink ^= way(i);
    times.get(name)?.push(performance.now() - startMs);
  }
}
const microseconds = (name: string): number => {
  const sorted = (times.get(name) ?? []).toSorted((a, b) => a - b);
  return ((sorted[ROUNDS >> 1] ?? Number.NaN) * 1_000) / (blocks * REPORTS);
};
for (const name of Object.keys(ways)) {
  const [value, yardstick] = [microseconds(name), microseconds('copy')];
  const round = (number: number): number => Number(number.toPrecision(3));
  const ratio = name === 'copy' ? {} : { against: 'copy', ratio: round(value / yardstick) };
  console.log(JSON.stringify({ bench: 'block', name, value: round(value), unit: 'µs/report', ...ratio }));
}
if (sink === 0.5) throw new Error('unreachable');
