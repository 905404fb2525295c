/**
 * Rounds the values of new reports according to their hosts' routes, before they are logged. The log and all
 * its readers therefore see rounded values, and duplicate detection compares the stored values.
 *
 * 1. A report that is already in the log is rounded with the precision used then, so a retry is a duplicate
 *    even after the route changed. If the host is deleted in between, the retry is stored with that earlier
 *    precision.
 * 2. Counters are not rounded, because their increases are in the least significant digits.
 *
 * Tested by rounding.spec.ts and the simulation in libs/internal/testing/src/replica-simulation. Hot path:
 * the entry is modified in place.
 */
import { Block, isCounter, roundToDigits } from '@ringwatch/metrics';
import { ENTRY_HEADER_BYTES } from './entry.ts';
import { recordFingerprint, seedOf } from './fingerprint.ts';
import type { PartitionState } from './partition-state.ts';

/** Per-schema data shared by the records of an entry. */
interface Columns {
  readonly areCounters: readonly boolean[];
  readonly seed: number;
}

/** Caches which columns are counters, keyed by the key arrays that the partition state holds. */
const COUNTERS = new WeakMap<readonly string[], readonly boolean[]>();

/** Rounds the reports of `entry` in place. The entry must be fresh from `gatheredEntry`. */
export function roundReports(
  entry: Buffer,
  { routes, hosts, schemas }: Pick<PartitionState, 'routes' | 'hosts' | 'schemas'>,
): void {
  if (!routes.areRounding) return;
  const block = new Block(entry.subarray(ENTRY_HEADER_BYTES));
  const columns = block.schemas.map((named): Columns => {
    const hash = named.hex;
    return { areCounters: countersOf(schemas.get(hash)?.keys ?? named.keys), seed: seedOf(hash) };
  });
  for (let at = block.start; at < block.end; at = block.next(at)) {
    const host = hosts.get(block.hostIdAt(at));
    const hostId = host?.hostId ?? block.hostIdAt(at);
    const own = columns[block.schemaAt(at)] as Columns;
    const position = host?.timeline.find(block.timestampAt(at)) ?? -1;
    const logged = position < 0 ? undefined : host?.timeline.fingerprintAt(position);
    if (logged !== undefined && roundToMatch(logged, block, at, own, routes.digitsOf(hostId))) continue;
    roundRecord(block, at, own, routes.digitsAt(hostId, Infinity));
  }
}

/**
 * Invariant 1: tries each precision in `digits` until the record matches the logged fingerprint. Returns
 * false and leaves the record unchanged if none matches.
 */
function roundToMatch(
  logged: number,
  block: Block,
  at: number,
  columns: Columns,
  digits: Iterable<number | undefined>,
): boolean {
  const valuesAt = block.valuesAt(at);
  const exact = Buffer.from(block.bytes.subarray(valuesAt, block.next(at)));
  for (const one of digits) {
    roundRecord(block, at, columns, one);
    if (recordFingerprint(block, at, columns.seed) === logged) return true;
    exact.copy(block.bytes, valuesAt);
  }
  return false;
}

function roundRecord(block: Block, at: number, { areCounters }: Columns, digits: number | undefined): void {
  if (digits === undefined) return;
  const { buffer, byteOffset } = block.bytes;
  const valuesAt = block.valuesAt(at);
  const values = new DataView(buffer, byteOffset + valuesAt, block.next(at) - valuesAt);
  for (let column = 0; column < areCounters.length; column++) {
    if (areCounters[column] === true) continue;
    const value = values.getFloat64(column * 8, true);
    const rounded = roundToDigits(value, digits);
    // NaN never equals itself. Skip it, so that absent values keep their canonical bit pattern.
    if (rounded !== value && !Number.isNaN(value)) values.setFloat64(column * 8, rounded, true);
  }
}

function countersOf(keys: readonly string[]): readonly boolean[] {
  const known = COUNTERS.get(keys);
  if (known !== undefined) return known;
  const areCounters = keys.map(isCounter);
  COUNTERS.set(keys, areCounters);
  return areCounters;
}
