/**
 * Deterministic synthetic hosts for tests and benchmarks (`@ringwatch/metrics/fake`). Each has 50 metrics: 20
 * gauges that drift around a level, 18 counters with very different rates, 8 constants and 4 noise series.
 * Like real kernel metrics, the values have few decimals.
 */
import { createHash } from 'node:crypto';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { packValues, type Report } from './report.ts';
import { schemaOf, type Schema } from './schema.ts';

export { reportOf } from './report-of.ts';

const GAUGES = 20;
const COUNTERS = 18;
const CONSTANTS = [4, 33_554_432_000, 0, 1, 8_192, 65_535, 100, 0.25];
const NOISE = 4;
export const METRICS = GAUGES + COUNTERS + CONSTANTS.length + NOISE;
/** Step deviations for gauges and jitter for counters, assigned round-robin. */
const STEPS = [0.05, 0.1, 0.2, 0.5, 1];
const JITTER = [0.02, 0.1, 0.3];

export interface HistoryOptions {
  readonly host: number;
  /** Timestamp of the first report, in Unix seconds. */
  readonly start: number;
  readonly rows: number;
  readonly stepSeconds: number;
  /** Default: one schema shared by all hosts. */
  readonly schema?: Schema;
}

export const madeUpSchema = schemaOf([
  ...Array.from({ length: GAUGES }, (_, i) => `gauge_${i}{kind="drift"}`),
  ...Array.from({ length: COUNTERS }, (_, i) => `work_${i}_total{cpu="${i}"}`),
  ...CONSTANTS.map((_, i) => `limit_${i}`),
  ...Array.from({ length: NOISE }, (_, i) => `noise_${i}`),
]);

/** Generates the reports of one host, oldest first. */
export function madeUpReports({ host, start, rows, stepSeconds, schema }: HistoryOptions): Report[] {
  const columns = columnsOf(new SeededRandom(host + 1), rows, stepSeconds);
  const order = madeUpSchema.keys.map((key) => columns.get(key.replace(/\{.*/, '')) as Float64Array);
  return Array.from({ length: rows }, (_, row) => ({
    hostId: `host-${host}`,
    timestamp: start + row * stepSeconds,
    intervalMs: stepSeconds * 1_000,
    labels: undefined,
    schema: schema ?? madeUpSchema,
    values: packValues(order.map((column) => column[row] as number)),
    late: false,
  }));
}

/** Hashes the values of `reports`, to confirm that benchmarks on different machines used the same data. */
export function digestOf(reports: readonly Report[]): string {
  const hash = createHash('sha256');
  for (const { values } of reports) hash.update(values);
  return hash.digest('hex').slice(0, 16);
}

function columnsOf(random: SeededRandom, rows: number, stepSeconds: number): Map<string, Float64Array> {
  const columns = new Map<string, Float64Array>();
  const add = (name: string, next: (row: number) => number): unknown =>
    columns.set(
      name,
      Float64Array.from({ length: rows }, (_, row) => next(row)),
    );
  for (let i = 0; i < GAUGES; i++) add(`gauge_${i}`, gauge(random, STEPS[i % STEPS.length] as number));
  for (let i = 0; i < COUNTERS; i++) {
    const perSecond = 10 ** (1 + (4 * (i + 0.5)) / COUNTERS) * (0.5 + random.next());
    add(`work_${i}_total`, counter(random, perSecond * stepSeconds, JITTER[i % JITTER.length] as number));
  }
  for (const [i, value] of CONSTANTS.entries()) add(`limit_${i}`, () => value);
  for (let i = 0; i < NOISE; i++) add(`noise_${i}`, () => Math.round(random.next() * 10_000) / 100);
  return columns;
}

/** A mean-reverting random walk: each step closes 1/50 of the distance to the level. */
function gauge(random: SeededRandom, step: number): () => number {
  const level = 10 + 80 * random.next();
  let value = level;
  return () => {
    value = Math.min(100, Math.max(0, value + (level - value) / 50 + step * normal(random)));
    return Math.round(value * 100) / 100;
  };
}

function counter(random: SeededRandom, perStep: number, jitter: number): () => number {
  let total = Math.floor(random.next() * perStep * 86_400);
  let load = 1;
  return () => {
    load += (1 - load) / 20 + normal(random) / 20;
    total += Math.max(0, Math.round(perStep * Math.max(0.1, load) * (1 + jitter * normal(random))));
    return total;
  };
}

/** Draws from the standard normal distribution (Box and Muller, 1958). */
function normal(random: SeededRandom): number {
  return Math.sqrt(-2 * Math.log(1 - random.next())) * Math.cos(2 * Math.PI * random.next());
}
