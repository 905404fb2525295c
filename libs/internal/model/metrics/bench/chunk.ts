/**
 * Measures packing reports into chunks and reading them back, using synthetic hosts with 50 metrics and 60
 * reports per chunk.
 *
 * usage: npm run bench -- chunk [chunks, default 600]
 */
import { encodeChunk, openChunk, unpackReports, type Report } from '@ringwatch/metrics';
import { digestOf, madeUpReports, METRICS } from '@ringwatch/metrics/fake';

const ROUNDS = 7;
const ROWS = 60;
const LIFETIME_SECONDS = 15 * 86_400;
const START = 1_800_000_000;
/** A typical column: neither constant nor noise. */
const COLUMN = 25;

const count = Number(process.argv[2] ?? 600);
const windows: readonly Report[][] = Array.from({ length: count }, (_, host) =>
  madeUpReports({ host, start: START, rows: ROWS, stepSeconds: 10 }),
);
const chunks = windows.map((reports) => encodeChunk(reports, LIFETIME_SECONDS));
const values = new Float64Array(ROWS);
let sink = 0;

const ways: Readonly<Record<string, (i: number) => void>> = {
  pack: (i) => (sink += encodeChunk(windows[i] as Report[], LIFETIME_SECONDS).length),
  'one column': (i) => (sink += openChunk(chunks[i] as Buffer).column(COLUMN, values)[0] as number),
  unpack: (i) => {
    const chunk = openChunk(chunks[i] as Buffer);
    for (let column = 0; column < METRICS; column++) sink += chunk.column(column, values)[0] as number;
  },
  'unpack as reports': (i) => {
    const [first] = windows[i] as Report[];
    const { hostId, schema } = first as Report;
    sink += unpackReports(hostId, openChunk(chunks[i] as Buffer), schema).length;
  },
};
const times = new Map(Object.keys(ways).map((name) => [name, [] as number[]]));
for (let round = 0; round < ROUNDS; round++) {
  for (const [name, way] of Object.entries(ways)) {
    const startMs = performance.now();
    for (let i = 0; i < count; i++) way(i);
    times.get(name)?.push(performance.now() - startMs);
  }
}

/** Returns the median time per chunk, in microseconds. */
function median(name: string): number {
  const sorted = (times.get(name) ?? []).toSorted((a, b) => a - b);
  return ((sorted[ROUNDS >> 1] ?? Number.NaN) * 1_000) / count;
}

function print(name: string, value: number, unit: string, target?: number): void {
  const against = target === undefined ? {} : { against: 'target', ratio: round(value / target) };
  console.log(JSON.stringify({ bench: 'chunk', name, value: round(value), unit, ...against }));
}

function round(value: number): number {
  return Number(value.toPrecision(3));
}

const samples = ROWS * METRICS;
const bytes = chunks.reduce((sum, { length }) => sum + length, 0);
console.error(`chunk: data ${digestOf(windows.flat())}`);
print('size', bytes / count / samples, 'bytes/sample');
print('pack', median('pack') / ROWS, 'µs/report', 3);
print('one column', median('one column'), 'µs', 10);
print('unpack', samples / median('unpack'), 'M samples/s', 80);
print('unpack as reports', samples / median('unpack as reports'), 'M samples/s');
if (sink === 0.5) throw new Error('unreachable');
