/**
 * Rounds the values of new reports as the routes of their hosts say, before they are logged. So the log and
 * all that is read from it have them rounded, and what is compared is what is kept.
 *
 * 1. A report that the log has already is rounded as it was then: the same one again is a duplicate, also
 *    after its route has changed. If the deletion of its host comes between, it is kept so again.
 * 2. Counters stay as they are: what counts is how much they rise, and those digits come last.
 *
 * Tested by rounding.spec.ts and the simulation in libs/testing/src/replica-simulation. Hot path: it changes
 * the entry in place.
 */
import { Block, isCounter, roundToDigits } from '@ringwatch/metrics';
import { ENTRY_HEADER_BYTES } from './entry.ts';
import { recordFingerprint, seedOf } from './fingerprint.ts';
import type { PartitionState } from './partition-state.ts';

/** What the records of one schema share. */
interface Columns {
  readonly areCounters: readonly boolean[];
  readonly seed: number;
}

/** By the keys of schemas, which the state keeps: it is asked for them with each entry. */
const COUNTERS = new WeakMap<readonly string[], readonly boolean[]>();

/** Rounds the reports of `entry`, a new one that `gatheredEntry` made. */
export function roundReports(
  entry: Buffer,
  { routes, hosts, schemas }: Pick<PartitionState, 'routes' | 'hosts' | 'schemas'>,
): void {
  if (!routes.areRounding) return;
  const block = new Block(entry.subarray(ENTRY_HEADER_BYTES));
  const columns = block.schemas.map((named): Columns => {
    const hash = named.hash.toString('hex');
    return { areCounters: countersOf(schemas.get(hash)?.keys ?? named.keys), seed: seedOf(hash) };
  });
  for (let at = block.start; at < block.end; at = block.next(at)) {
    const host = hosts.get(block.hostIdAt(at));
    const hostId = host?.hostId ?? block.hostIdAt(at);
    const own = columns[block.schemaAt(at)] as Columns;
    const position = host?.timeline.find(block.timestampAt(at)) ?? -1;
    const logged = position < 0 ? undefined : host?.timeline.fingerprintAt(position);
    if (logged !== undefined && becomes(logged, block, at, own, routes.digitsOf(hostId))) continue;
    roundRecord(block, at, own, routes.digitsAt(hostId, Infinity));
  }
}

/** Invariant 1. False when with none of `digits` the record becomes what is logged; it is as before then. */
function becomes(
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
    // NaN differs from itself: what is absent keeps its one pattern of bits.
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
