/** Reports whose values are derived from their key, so that another process can verify them. */
import { createHash } from 'node:crypto';
import type { Batch } from '@ringwatch/contracts';

/** Enough hosts to cover all 16 partitions. */
const HOSTS = 100;
export const REPORTS_PER_BATCH = 100;
export const KEYS: readonly string[] = ['a', 'b', 'c', 'd', 'e'].map((name) => `check_${name}`);
const HASH = createHash('sha256').update(KEYS.join('\n')).digest().subarray(0, 16);

export interface ReportKey {
  readonly hostId: string;
  /** Unix seconds. */
  readonly timestamp: number;
}

/** The values of the report of `hostId` at `timestamp`. */
export function valuesOf({ hostId, timestamp }: ReportKey): Buffer {
  const digest = createHash('sha256').update(`${hostId}@${timestamp}`).digest();
  const values = Buffer.alloc(KEYS.length * 8);
  KEYS.forEach((_, i) => values.writeDoubleLE(digest.readUInt32LE(i * 4), i * 8));
  return values;
}

/** Reports are dated this many seconds before they are sent. */
export const BEGAN_BEFORE = 60;

/** Batch numbers follow the clock at 1,000 a second, so that new reports have recent timestamps. */
export function sequenceAt(nowMs: number, start: number): number {
  return Math.floor(nowMs - (BEGAN_BEFORE + start) * 1_000);
}

/** The keys of the reports in batch number `sequence` of a run that began at `start` (Unix seconds). */
export function keysOf(sequence: number, start: number): ReportKey[] {
  return Array.from({ length: REPORTS_PER_BATCH }, (_, i) => {
    const n = sequence * REPORTS_PER_BATCH + i;
    return { hostId: `host-${n % HOSTS}`, timestamp: start + Math.floor(n / HOSTS) / 1_000 };
  });
}

/** Batch number `sequence` of a run that began at `start` (Unix seconds). */
export function batchOf(sequence: number, start: number): Batch {
  const reports = keysOf(sequence, start).map((key) => {
    return { ...key, intervalMs: 1_000, schema: 0, values: valuesOf(key), labels: {}, late: false };
  });
  return { sequence, schemas: [{ hash: HASH, keys: [...KEYS] }], reports };
}
