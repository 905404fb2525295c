/**
 * An inverted index over interned label pairs, without an object per series.
 *
 * The index is append-only: series ids ascend from 0 and are never reused. A reader may therefore pause while
 * series are added, and may later ask for only the series that are new.
 */
import type { Labels } from '@ringwatch/promql';
import { intern } from '@ringwatch/promql/internal';
import { withCapacity } from './with-capacity.ts';

/** Ends a list, and stands for an absent series or pair. */
export const NONE = -1;

/** A posting links one series to one of its pairs. `previous` is the pair's next older posting. */
const POSTING = { pair: 0, series: 1, previous: 2, width: 3 } as const;
/** The postings of a series are consecutive and ordered by pair. `collision` chains a hash bucket. */
const SERIES = { start: 0, end: 1, owner: 2, hash: 3, collision: 4, width: 5 } as const;
const PAIR = { newest: 0, count: 1, width: 2 } as const;
/** The estimated size of a pair's map entry and string header. */
const PAIR_BYTES = 96;
const NO_PAIRS: ReadonlyMap<string, number> = new Map();

export class LabelIndex {
  /** The number of series, which is also the next id. */
  size = 0;
  readonly #pairIds = new Map<string, Map<string, number>>();
  /** By pair. */
  readonly #names: string[] = [];
  readonly #values: string[] = [];
  #pairs = new Int32Array(0);
  #postings = new Int32Array(0);
  #postingsEnd = 0;
  #series = new Int32Array(0);
  #buckets = new Int32Array(16).fill(NONE);
  #textBytes = 0;

  get bytes(): number {
    const cells = this.#pairs.length + this.#postings.length + this.#series.length + this.#buckets.length;
    return this.#textBytes + cells * Int32Array.BYTES_PER_ELEMENT;
  }

  /** Returns the id of the owner's series with these labels, and adds the series if it is new. */
  intern(owner: number, labels: Labels): number {
    const pairs: number[] = [];
    for (const name in labels) insertSorted(pairs, this.#internPair(name, labels[name] as string));
    const hash = hashOf(owner, pairs);
    let id = this.#buckets[hash & (this.#buckets.length - 1)] as number;
    while (id !== NONE && !this.#equals(id, owner, pairs)) id = this.#field(id, SERIES.collision);
    return id === NONE ? this.#add(owner, pairs, hash) : id;
  }

  ownerOf(id: number): number {
    return this.#field(id, SERIES.owner);
  }

  labelsOf(id: number): Labels {
    const labels: Record<string, string> = Object.create(null);
    const end = this.#field(id, SERIES.end);
    for (let posting = this.#field(id, SERIES.start); posting < end; posting += POSTING.width) {
      const pair = this.#postings[posting + POSTING.pair] as number;
      labels[this.#names[pair] as string] = this.#values[pair] as string;
    }
    return labels;
  }

  /** The value of one label, or an empty string if the series lacks it. */
  labelOf(id: number, name: string): string {
    const end = this.#field(id, SERIES.end);
    for (let posting = this.#field(id, SERIES.start); posting < end; posting += POSTING.width) {
      const pair = this.#postings[posting + POSTING.pair] as number;
      if (this.#names[pair] === name) return this.#values[pair] as string;
    }
    return '';
  }

  names(): Iterable<string> {
    return this.#pairIds.keys();
  }

  /** The pairs of a label name, by value. */
  pairsOf(name: string): ReadonlyMap<string, number> {
    return this.#pairIds.get(name) ?? NO_PAIRS;
  }

  /** The number of series that have the pair. */
  countOf(pair: number): number {
    return this.#pairs[pair * PAIR.width + PAIR.count] as number;
  }

  /** The start of the pair's postings list, which descends by series id and ends with {@link NONE}. */
  newestPosting(pair: number): number {
    return this.#pairs[pair * PAIR.width + PAIR.newest] as number;
  }

  previousPosting(posting: number): number {
    return this.#postings[posting + POSTING.previous] as number;
  }

  seriesAt(posting: number): number {
    return this.#postings[posting + POSTING.series] as number;
  }

  #field(id: number, field: number): number {
    return this.#series[id * SERIES.width + field] as number;
  }

  #internPair(name: string, value: string): number {
    let byValue = this.#pairIds.get(name);
    if (byValue === undefined) {
      byValue = new Map();
      this.#pairIds.set(name, byValue);
      this.#textBytes += 2 * PAIR_BYTES + name.length;
    }
    const known = byValue.get(value);
    if (known !== undefined) return known;
    const pair = this.#values.length;
    // A slice would keep its whole series key in memory. All partitions share an interned value.
    const copy = intern(value);
    byValue.set(copy, pair);
    this.#names.push(name);
    this.#values.push(copy);
    this.#pairs = withCapacity(this.#pairs, (pair + 1) * PAIR.width);
    this.#pairs[pair * PAIR.width + PAIR.newest] = NONE;
    this.#textBytes += PAIR_BYTES + value.length;
    return pair;
  }

  #equals(id: number, owner: number, pairs: readonly number[]): boolean {
    const start = this.#field(id, SERIES.start);
    const count = (this.#field(id, SERIES.end) - start) / POSTING.width;
    if (this.ownerOf(id) !== owner || count !== pairs.length) return false;
    return pairs.every((pair, i) => this.#postings[start + i * POSTING.width + POSTING.pair] === pair);
  }

  #add(owner: number, pairs: readonly number[], hash: number): number {
    const id = this.size;
    const at = id * SERIES.width;
    this.size++;
    this.#series = withCapacity(this.#series, at + SERIES.width);
    this.#series[at + SERIES.start] = this.#postingsEnd;
    for (const pair of pairs) this.#addPosting(pair, id);
    this.#series[at + SERIES.end] = this.#postingsEnd;
    this.#series[at + SERIES.owner] = owner;
    this.#series[at + SERIES.hash] = hash;
    if (this.size > this.#buckets.length) this.#rehash();
    else this.#addToBucket(id);
    return id;
  }

  #addPosting(pair: number, id: number): void {
    const posting = this.#postingsEnd;
    this.#postingsEnd += POSTING.width;
    this.#postings = withCapacity(this.#postings, this.#postingsEnd);
    this.#postings[posting + POSTING.pair] = pair;
    this.#postings[posting + POSTING.series] = id;
    this.#postings[posting + POSTING.previous] = this.newestPosting(pair);
    this.#pairs[pair * PAIR.width + PAIR.newest] = posting;
    this.#pairs[pair * PAIR.width + PAIR.count] = this.countOf(pair) + 1;
  }

  #addToBucket(id: number): void {
    const bucket = this.#field(id, SERIES.hash) & (this.#buckets.length - 1);
    this.#series[id * SERIES.width + SERIES.collision] = this.#buckets[bucket] as number;
    this.#buckets[bucket] = id;
  }

  #rehash(): void {
    this.#buckets = new Int32Array(2 * this.#buckets.length).fill(NONE);
    for (let id = 0; id < this.size; id++) this.#addToBucket(id);
  }
}

function insertSorted(list: number[], item: number): void {
  let at = list.length;
  for (; at > 0 && (list[at - 1] as number) > item; at--) list[at] = list[at - 1] as number;
  list[at] = item;
}

function hashOf(owner: number, pairs: readonly number[]): number {
  let hash = Math.imul(owner + 1, 0x85ebca6b);
  for (const pair of pairs) {
    hash = Math.imul(hash ^ pair, 0x9e3779b1);
    hash ^= hash >>> 15;
  }
  return hash;
}
