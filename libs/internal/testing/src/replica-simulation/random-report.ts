import { randomBelow, type Random } from '@ringwatch/kernel';
import { isCounter, packValues, schemaOf, valueAt, type Report, type Schema } from '@ringwatch/metrics';
import { START_MS } from './simulated-replica.ts';

const USUAL = schemaOf(['load1']);
/** Schemas that are used so rarely that the state evicts them between uses. */
const RARE = Array.from({ length: 12 }, (_, i) => schemaOf(['load1', `rare${i}_total`]));
const RARE_PART = 0.1;
/** Some reports are minutes late, like those of an agent that was disconnected. */
const LATE_PART = 0.03;
const LATE_MS_MAX = 15 * 60_000;

/**
 * Returns `report` as stored with `digits` significant digits, using JavaScript's own rounding as the
 * reference. No value may have more than three digits before the decimal point.
 */
export function asKept(report: Report, digits: number | undefined): Report {
  if (digits === undefined) return report;
  const { schema } = report;
  const kept = schema.keys.map((key, column) => {
    const value = valueAt(report, column);
    return isCounter(key) ? value : Number(value.toPrecision(digits));
  });
  return { ...report, values: packValues(kept) };
}

/** A report of host number `host`, `nowMs` into the simulation. */
export function newReport(random: Random, host: number, nowMs: number): Report {
  const schema = random.next() < RARE_PART ? (RARE[randomBelow(random, RARE.length)] as Schema) : USUAL;
  const values = packValues(schema.keys.map(() => random.next() * 1_000));
  const ageMs = random.next() < LATE_PART ? randomBelow(random, LATE_MS_MAX) : 0;
  const timestamp = Math.round((START_MS + nowMs - ageMs) / 100) / 10;
  const hostId = `web-${host}`;
  return { hostId, timestamp, intervalMs: 2_000, labels: undefined, schema, values, late: false };
}
