/**
 * The key-value model, narrowed to one key whose written values are distinct and unambiguous. Each value that
 * a get read then identifies the exact sequence of the put and appends that produced it.
 *
 * 1. A link is a value that was read, or a prefix of it that an operation produced. A link occurs once,
 *    because its operation runs once. The search leaves it after all its gets, and only for its next link.
 * 2. A final link with all gets done, and every value that no get read, collapse into one state: unseen. An
 *    operation that belongs to no link can run only in that state, and does not change it.
 * 3. A put starts a family of links that must be linearized consecutively. Once all operations of the family
 *    are in flight, linearizing them now is as good as later.
 */
import type { Operation } from './history.ts';
import type { KeyValueInput, KeyValueOutput } from './key-value-operation.ts';
import type { Model } from './model.ts';

/** A value and its known position among the values of its key. */
interface Link {
  /** null means that the key is absent. */
  readonly value: string | null;
  /** The value as messages show it. */
  readonly name: string;
  /** How many gets read it. */
  reads: number;
  /** For the first link of a family, the call time of the family's last operation. */
  familyCalledAt: number;
  /** The next links, by appended text. */
  readonly next: Map<string, Link>;
  /**
   * States by number of completed gets. They are cached, because values are long and the search compares
   * keys.
   */
  readonly places: Place[];
}

/** A state: a link with some of its gets completed, or unseen. */
interface Place {
  readonly link: Link | undefined;
  readonly reads: number;
  readonly key: string;
}

/** Call times by written value. */
interface Writers {
  readonly puts: ReadonlyMap<string, number>;
  readonly appends: ReadonlyMap<string, number>;
  /** The distinct lengths of the written values. */
  readonly lengths: readonly number[];
}

interface Lineage {
  readonly nothing: Link;
  /** For each value that a put wrote, the first link of the chain of appends that follows it. */
  readonly heads: Map<string, Link>;
  /** Appended values that belong to a link. */
  readonly appended: Set<string>;
}

type KeyOperation = Operation<KeyValueInput, KeyValueOutput>;

const UNSEEN: Place = { link: undefined, reads: 0, key: 'unseen' };

/** Builds the model for the operations of one key. Returns undefined if their values are ambiguous. */
export function lineageModel(
  operations: readonly KeyOperation[],
): Model<Place, KeyValueInput, KeyValueOutput> | undefined {
  const writers = writersOf(operations);
  const lineage = writers && lineageOf(operations, writers);
  if (lineage === undefined) return undefined;
  const { nothing, heads, appended } = lineage;
  return {
    init: placeAt(nothing, 0),
    step: (place, input, output) => {
      const { link, reads } = place;
      switch (input.kind) {
        case 'get':
          if (output === undefined) return place;
          return link !== undefined && link.value === output ? placeAt(link, reads + 1) : undefined;
        case 'put': {
          if (place !== UNSEEN) return undefined;
          const head = heads.get(input.value);
          return head === undefined ? UNSEEN : placeAt(head, 0);
        }
        case 'append': {
          const next = link?.next.get(input.value);
          if (next !== undefined) return reads === link?.reads ? placeAt(next, 0) : undefined;
          return place === UNSEEN && !appended.has(input.value) ? UNSEEN : undefined;
        }
      }
    },
    keyOf: ({ key }) => key,
    isFree: (_place, input, _output, now) => {
      const head = input.kind === 'put' ? heads.get(input.value) : undefined;
      return head === undefined || head.familyCalledAt <= now;
    },
  };
}

function placeAt(link: Link, reads: number): Place {
  if (reads === link.reads && link.next.size === 0) return UNSEEN;
  return (link.places[reads] ??= { link, reads, key: `${reads} of ${link.reads} gets of ${link.name}` });
}

/**
 * Indexes the writes. Returns undefined if two write the same value, or an appended text is a prefix of
 * another.
 */
function writersOf(operations: readonly KeyOperation[]): Writers | undefined {
  const writers = { put: new Map<string, number>(), append: new Map<string, number>() };
  const values = new Set(['']);
  for (const { input, callAt } of operations) {
    if (input.kind === 'get') continue;
    if (values.has(input.value)) return undefined;
    values.add(input.value);
    writers[input.kind].set(input.value, callAt);
  }
  const appended = [...writers.append.keys()].sort();
  if (appended.some((value, i) => appended[i + 1]?.startsWith(value))) return undefined;
  const lengths = [...new Set([...values].map(({ length }) => length))].filter((length) => length > 0);
  return { puts: writers.put, appends: writers.append, lengths };
}

/** Builds the links that the gets require. Returns undefined if a value can be produced in two ways. */
function lineageOf(operations: readonly KeyOperation[], writers: Writers): Lineage | undefined {
  const lineage: Lineage = { nothing: linkOf(null), heads: new Map(), appended: new Set() };
  for (const { input, callAt, answer } of operations) {
    if (input.kind !== 'get' || answer === undefined) continue;
    if (answer.output === null) {
      lineage.nothing.reads++;
      continue;
    }
    const ways = waysToMake(answer.output, writers);
    if (ways.length > 1) return undefined;
    const [way] = ways;
    // A value that was never written gets no link, so no order can produce the get's output.
    if (way !== undefined) addFamily(lineage, way, callAt, writers);
  }
  return lineage;
}

function linkOf(value: string | null): Link {
  const name = value === null ? 'nothing' : `'${value}'`;
  return { value, name, reads: 0, familyCalledAt: -Infinity, next: new Map(), places: [] };
}

/** Returns the write sequences that produce `value`: at most one for each possible first write. */
function waysToMake(value: string, writers: Writers): string[][] {
  const ways: string[][] = [];
  for (const length of writers.lengths) {
    const first = value.slice(0, length);
    if (first.length < length || !(writers.puts.has(first) || writers.appends.has(first))) continue;
    const way = [first];
    let at = length;
    for (let next = appendedAt(value, at, writers); next !== undefined;) {
      way.push(next);
      at += next.length;
      next = appendedAt(value, at, writers);
    }
    if (at === value.length) ways.push(way);
  }
  return ways;
}

/**
 * Returns the text appended at offset `at`. It is unique, because no appended text is a prefix of another.
 */
function appendedAt(value: string, at: number, { appends, lengths }: Writers): string | undefined {
  for (const length of lengths) {
    const text = value.slice(at, at + length);
    if (appends.has(text)) return text;
  }
  return undefined;
}

/** Adds the links of a value that a get called at `callAt` has read. */
function addFamily(lineage: Lineage, way: readonly string[], callAt: number, writers: Writers): void {
  const { nothing, heads, appended } = lineage;
  let link = nothing;
  let head: Link | undefined;
  let familyCalledAt = callAt;
  for (const [i, text] of way.entries()) {
    const isPut = i === 0 && writers.puts.has(text);
    const siblings = isPut ? heads : link.next;
    let next = siblings.get(text);
    if (next === undefined) {
      next = linkOf(isPut ? text : (link.value ?? '') + text);
      siblings.set(text, next);
    }
    if (isPut) head = next;
    else appended.add(text);
    familyCalledAt = Math.max(familyCalledAt, (isPut ? writers.puts : writers.appends).get(text) as number);
    link = next;
  }
  link.reads++;
  if (head !== undefined) head.familyCalledAt = Math.max(head.familyCalledAt, familyCalledAt);
}
