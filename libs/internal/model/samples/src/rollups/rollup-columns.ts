/** The columns of a run of one series' rollups in a rollup page (docs/internals/formats/rollup-page.md). */
import { readColumn, writeColumn, type ByteReader, type ByteWriter } from '@ringwatch/metrics';
import { DAY_MS, rollupOfSample, slotEndMs, type Rollup } from './rollup.ts';

export const DAY_HOURS = 24;

type StoredField = Exclude<keyof Rollup, 'level' | 'sumScale' | 'isWholeHour'>;

interface ValueColumn {
  readonly field: StoredField;
  /** The column is omitted if every value equals this prediction, which uses only earlier columns. */
  readonly predict: (rollup: Rollup) => number;
}

const TIME_FIELDS = ['firstMs', 'lastMs', 'staleMs'] as const;
const VALUE_COLUMNS: readonly ValueColumn[] = [
  { field: 'first', predict: () => 0 },
  { field: 'last', predict: ({ first }) => first },
  { field: 'min', predict: ({ first }) => first },
  { field: 'max', predict: ({ last }) => last },
  { field: 'sum', predict: ({ first, count }) => first * count },
  { field: 'falls', predict: () => 0 },
  { field: 'loss', predict: () => 0 },
  { field: 'dips', predict: () => 0 },
];

const cells = new Float64Array(DAY_HOURS);

/** Writes the times and counts, which the series of one scrape target share. */
export function writeClock(to: ByteWriter, run: readonly Rollup[], dayMs: number): void {
  to.reserve(1);
  to.u8(run.length);
  for (const field of TIME_FIELDS) writeField(to, run, field, dayMs);
  writeField(to, run, 'count');
}

export function haveSameClock(a: readonly Rollup[], b: readonly Rollup[]): boolean {
  const isSame = ({ firstMs, lastMs, staleMs, count }: Rollup, row: number): boolean => {
    const other = b[row] as Rollup;
    return (
      firstMs === other.firstMs &&
      lastMs === other.lastMs &&
      count === other.count &&
      Object.is(staleMs, other.staleMs)
    );
  };
  return a.length === b.length && a.every(isSame);
}

/** Returns rollups without values. @throws {RangeError} if the clock is malformed. */
export function readClock(from: ByteReader, dayMs: number): Rollup[] {
  const rows = from.u8();
  if (rows === 0 || rows > DAY_HOURS) throw new RangeError(`a clock has ${rows} rows`);
  const run = Array.from({ length: rows }, () => rollupOfSample(0, 0));
  for (const field of TIME_FIELDS) {
    readField(from, run, field);
    for (const rollup of run) rollup[field] += dayMs;
  }
  readField(from, run, 'count');
  let freeMs = dayMs;
  for (const { firstMs, lastMs, count } of run) {
    const isOrdered = firstMs >= freeMs && lastMs < slotEndMs(firstMs) && lastMs < dayMs + DAY_MS;
    const fits = count >= 1 && count <= lastMs - firstMs + 1;
    if (!isOrdered || !fits || ![firstMs, lastMs, count].every(Number.isSafeInteger))
      throw new RangeError('a clock has invalid times or counts');
    freeMs = slotEndMs(firstMs);
  }
  return run;
}

export function writeValues(to: ByteWriter, run: readonly Rollup[]): void {
  to.reserve(1);
  const maskAt = to.at;
  let mask = 0;
  to.u8(mask);
  for (const [bit, { field, predict }] of VALUE_COLUMNS.entries()) {
    if (run.every((rollup) => Object.is(rollup[field], predict(rollup)))) continue;
    mask |= 1 << bit;
    writeField(to, run, field);
  }
  to.bytes[maskAt] = mask;
}

/** @throws {RangeError} if the values are malformed. */
export function readValues(from: ByteReader, clock: readonly Rollup[]): Rollup[] {
  const run = clock.map((rollup) => ({ ...rollup }));
  const mask = from.u8();
  for (const [bit, { field, predict }] of VALUE_COLUMNS.entries()) {
    if ((mask & (1 << bit)) !== 0) readField(from, run, field);
    else for (const rollup of run) rollup[field] = predict(rollup);
  }
  return run;
}

function writeField(to: ByteWriter, run: readonly Rollup[], field: StoredField, origin = 0): void {
  for (let row = 0; row < run.length; row++) cells[row] = (run[row] as Rollup)[field] - origin;
  writeColumn(to, cells, run.length);
}

function readField(from: ByteReader, run: readonly Rollup[], field: StoredField): void {
  if (readColumn(from, cells, run.length) !== undefined) throw new RangeError('a column refers to another');
  for (let row = 0; row < run.length; row++) (run[row] as Rollup)[field] = cells[row] as number;
}
