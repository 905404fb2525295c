/**
 * Seeded chunks with every column form, gaps and corruption, and what the TypeScript decoder makes of them.
 */
import { crc32 } from 'node:zlib';
import { Fault } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { encodeChunk, openChunk, packValues, schemaOf } from '@ringwatch/metrics';

const SPECIAL = [Infinity, -Infinity, -0, 0, 5e-324, Number.MAX_VALUE, 2 ** 53, 0.1 + 0.2, 1e-15];

export interface Case {
  readonly bytes: Buffer;
  readonly columns: number;
  readonly isIntact: boolean;
}

/** Every third chunk is intact. Most corrupt chunks get a valid checksum, so that the decoders see them. */
export function randomCases(seed: number, count: number): Case[] {
  const random = new SeededRandom(seed);
  const below = (bound: number) => Math.floor(random.next() * bound);
  return Array.from({ length: count / 3 }, () => {
    const [rows, columns] = [1 + below(below(20) === 0 ? 400 : 45), below(7)];
    const intact = encode(rows, columns, below);
    const corrupt = () => ({ bytes: corrupted(intact, below), columns, isIntact: false });
    return [{ bytes: intact, columns, isIntact: true }, corrupt(), corrupt()];
  }).flat();
}

function encode(rows: number, columns: number, below: (bound: number) => number): Buffer {
  const table: number[][] = [];
  while (table.length < columns) {
    const isCopy = table.length > 0 && below(10) === 0;
    table.push(isCopy ? table[below(table.length)]! : randomColumn(rows, below));
  }
  const schema = schemaOf(table.map((_, i) => `m${i}`));
  const jitter = [1, 50, 5_000][below(3)]!;
  const reports = Array.from({ length: rows }, (_, row) => ({
    hostId: 'web-1',
    timestamp: 1_800_000_000 + row * 15 + below(jitter) / 1_000,
    intervalMs: 15_000,
    labels: undefined,
    schema,
    values: packValues(table.map((column) => column[row]!)),
    late: false,
  }));
  return encodeChunk(reports, 86_400);
}

function randomColumn(rows: number, below: (bound: number) => number): number[] {
  const [unit, size, base] = [10 ** below(4), 2 ** below(42), below(1e6) - 1e3];
  let [sum, slope] = [base, 0];
  const shapes = [
    () => base / unit,
    (row: number) => (base + row * size) / unit,
    () => (sum += below(8) === 0 ? below(size) - 5 : 0) / unit,
    () => (sum += below(size)) / unit,
    () => (sum += 4_096 * (below(41) - 20)),
    () => (sum += slope += below(5) - 2) / unit,
    () => (sum += (slope += below(21) - 10) + below(60)) / unit,
    () => (base + below(size)) / unit,
    () => (sum += below(30) === 0 ? below(2 ** 26) : below(4)),
    () => (below(3) === 0 ? (sum = Math.sqrt(below(1e9))) : sum),
    () => (below(2 ** 53) - 2 ** 52) * 2 ** (below(1_000) - 500),
    () => SPECIAL[below(SPECIAL.length)]!,
    () => Number.NaN,
  ];
  const [shape, hasGaps] = [shapes[below(shapes.length)]!, below(4) === 0];
  return Array.from({ length: rows }, (_, row) => (hasGaps && below(4) === 0 ? Number.NaN : shape(row)));
}

function corrupted(intact: Buffer, below: (bound: number) => number): Buffer {
  const isCut = below(6) === 0;
  const bytes = Buffer.from(intact.subarray(0, isCut ? below(intact.length) : undefined));
  for (let changes = isCut ? 0 : 1 + below(4); changes > 0; changes--) {
    const at = below(8) === 0 ? below(14) : 30 + below(bytes.length - 30);
    if (below(5) === 0) bytes.fill(0xff, at, Math.min(at + below(9), bytes.length));
    else bytes[at]! ^= below(2) === 0 ? 1 << below(8) : below(256);
  }
  if (below(8) === 0 || bytes.length < 12) return bytes;
  if (isCut) bytes.writeUInt32LE(bytes.length, 4);
  bytes.writeUInt32LE(crc32(bytes.subarray(0, -4)), bytes.length - 4);
  return bytes;
}

/** The timestamps and the columns, or the code of the fault. */
export function decodeInTypeScript({ bytes, columns }: Case): number[][] | string {
  try {
    const chunk = openChunk(bytes);
    if (chunk.columns !== columns) return 'data_loss';
    const all = [chunk.timestamps(), ...Array.from({ length: columns }, (_, i) => chunk.column(i))];
    return all.map((column) => [...column]);
  } catch (error) {
    if (error instanceof Fault) return error.code;
    throw error;
  }
}

/** Rows with a huge timestamp are outside every range, so the kernels omit them. */
export function hasPlainTimes(decoded: number[][] | string): boolean {
  return typeof decoded === 'string' || decoded[0]!.every((time) => Math.abs(time) < 1e300);
}

/** The encoding of each column of an intact chunk whose columns are all shorter than 128 bytes. */
export function formsOf({ bytes, columns }: Case): string[] {
  const sizes = [...bytes.subarray(30, 33 + columns)];
  if (sizes.some((size) => size >= 128)) return [];
  let next = 33 + columns;
  return sizes.flatMap((size) => {
    let at = (next += size) - size;
    const head = bytes[at++]!;
    if (head >= 0x80) return ['gaps'];
    if ((head & 3) === 3) return [['absent', 'same', 'xor', 'raw'][(head >> 2) & 15]!];
    if ((head & 3) < 2) return [(head & 3) === 0 ? 'line' : 'steps'];
    for (let varints = head & 0x40 ? 2 : 1; varints > 0;) if (bytes[at++]! < 0x80) varints--;
    return [`predictor ${bytes[at]! >> 5}`, (bytes[at]! & 31) === 31 ? 'large' : 'small'];
  });
}
