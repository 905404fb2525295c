/**
 * Measures lookups per second, the time to build a ring and the time to plan a partition map. Keys are
 * seeded, results feed a sink so that V8 cannot eliminate the work, and each figure is the median of
 * interleaved rounds. The baselines run in the same process: plain binary search over the same tokens, and
 * the npm packages hashring and ketama.
 *
 * usage: npm run bench -- hash-ring [keys, default 1000000]
 */
import { createRequire } from 'node:module';
import { HashRing as Ketama } from 'ketama';
import { emptyMap, HashRing, nextMap, spreadTokens, xxh32, type RingMember } from '../src/index.ts';

/** The part of the hashring package that this benchmark uses. The package ships no types. */
type HashRingPackage = new (nodes: readonly string[]) => { get(key: string): string };
const OtherRing = createRequire(import.meta.url)('hashring') as HashRingPackage;

const SEED = 20_261_120;
const ROUNDS = 3;
const BUILDS = 15;
const KEY_CHARS = 20;
/** Fraction of the keys used for the npm packages, which are much slower. */
const BASELINE_KEY_FRACTION = 0.05;
const PARTITIONS = 64;

const keys = Array.from({ length: Number(process.argv[2] ?? 1_000_000) }, (_, i) => keyOf(i));
let sink = 0;

/** Returns the median rate of each lookup method, in millions per second. The methods are interleaved. */
function lookups<Key>(
  keys: readonly Key[],
  methods: Readonly<Record<string, (key: Key) => number>>,
): Map<string, number> {
  const times = new Map<string, number[]>();
  for (let round = 0; round < ROUNDS; round++) {
    for (const [name, lookUp] of Object.entries(methods)) {
      const startMs = performance.now();
      for (const key of keys) sink ^= lookUp(key);
      times.set(name, [...(times.get(name) ?? []), performance.now() - startMs]);
    }
  }
  const rate = (tookMs: readonly number[]): number => keys.length / median(tookMs) / 1_000;
  return new Map(Array.from(times, ([name, tookMs]) => [name, rate(tookMs)]));
}

/** Returns the median duration of `build`, because a single run may include a garbage collection. */
function medianMs(build: () => number): number {
  const tookMs = Array.from({ length: BUILDS }, () => {
    const startMs = performance.now();
    sink ^= build();
    return performance.now() - startMs;
  });
  return median(tookMs);
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? Number.NaN;
}

function print(name: string, value: number, unit: string, against?: { name: string; value: number }): void {
  const round = (number: number): number => Math.round(number * 100) / 100;
  const baseline = against && { against: against.name, ratio: round(value / against.value) };
  console.log(JSON.stringify({ bench: 'hash-ring', name, value: round(value), unit, ...baseline }));
}

/** Returns a pseudo-random 20-character key that resembles a host id. */
function keyOf(index: number): string {
  const id = `host-${xxh32(`${SEED}:${index}`).toString(36)}`.padEnd(KEY_CHARS, 'x');
  return Buffer.from(id).toString('latin1'); // A flat string, as a decoder produces, not a V8 rope.
}

function membersOf(count: number): RingMember[] {
  return Array.from({ length: count }, (_, i) => ({ id: `broker-${i}`, zone: `zone-${i % 3}` }));
}

function tokensOf(members: readonly RingMember[]): Uint32Array {
  const positions = members.flatMap(({ id }) => Array.from({ length: 256 }, (_, i) => xxh32(`${id}\0${i}`)));
  return Uint32Array.from(positions).sort();
}

function search(tokens: Uint32Array, position: number): number {
  let low = 0;
  let high = tokens.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((tokens[middle] as number) < position) low = middle + 1;
    else high = middle;
  }
  return low;
}

const hashes = keys.map((key) => xxh32(key));
const few = keys.slice(0, Math.ceil(keys.length * BASELINE_KEY_FRACTION));
print('xxh32 of 20 ASCII bytes', lookups(keys, { xxh32 }).get('xxh32') ?? Number.NaN, 'M/s');
for (const nodes of [3, 20, 100]) {
  const members = membersOf(nodes);
  const names = members.map(({ id }) => id);
  const ring = HashRing.of(members);
  print(
    `build, ${nodes} nodes`,
    medianMs(() => HashRing.of(members).size),
    'ms',
  );
  const tokens = tokensOf(members);
  const rates = lookups(keys, {
    ownerOf: (key) => ring.ownerOf(key).id.length,
    'binary search': (key) => search(tokens, xxh32(key)),
    'replicasOf 3': (key) => ring.replicasOf(key, 3).length,
  });
  const against = { name: 'binary search', value: rates.get('binary search') ?? Number.NaN };
  for (const [name, rate] of rates) print(`${name}, ${nodes} nodes`, rate, 'M/s', against);
  const prepared = lookups(hashes, { ownerAt: (hash) => ring.ownerAt(hash).id.length });
  print(`ownerAt a hash, ${nodes} nodes`, prepared.get('ownerAt') ?? Number.NaN, 'M/s');
  const [other, ketama] = [new OtherRing(names), new Ketama(names)];
  const others = lookups(few, {
    hashring: (key) => other.get(key).length,
    ketama: (key) => ketama.getNode(key)?.length ?? 0,
  });
  const own = { name: 'ownerOf', value: rates.get('ownerOf') ?? Number.NaN };
  for (const [name, rate] of others) print(`${name}, ${nodes} nodes`, rate, 'M/s', own);
  const current = nextMap(emptyMap(PARTITIONS), members).map;
  const grown = [...members, { id: 'new', zone: 'zone-0' }];
  print(
    `plan a join, ${nodes} nodes`,
    medianMs(() => nextMap(current, grown).map.epoch),
    'ms',
  );
  print(
    `spread tokens, ${nodes} nodes`,
    medianMs(() => spreadTokens(members).length),
    'ms',
  );
}
if (sink === Number.MAX_SAFE_INTEGER) console.error('unreachable');
