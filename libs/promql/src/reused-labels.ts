/** Remembers the values that queries derive from a label set which its source returns again and again. */
import type { Labels } from './series-source.ts';

interface Derived {
  key: string | undefined;
  sortKey: string | undefined;
  json: string | undefined;
  nameless: Labels | undefined;
  /** The results of the most recent clauses, newest first. */
  grouped: Grouped | undefined;
}

/** The result of a `by`, `without`, `on` or `ignoring` clause. */
export interface Grouped {
  readonly clause: string;
  key: string | undefined;
  labels: Labels | undefined;
  next: Grouped | undefined;
}

/** Bounds the memory of a label set that many expressions group differently. */
const CLAUSES_MAX = 3;

/** Returning an object from a constructor makes a subclass add its private fields to that object. */
const Adopter = function (labels: Labels): Labels {
  return labels;
} as unknown as new (labels: Labels) => object;

/** A private field is invisible to all other code, and costs the garbage collector less than a `WeakMap`. */
class Reused extends Adopter {
  readonly #derived: Derived = {
    key: undefined,
    sortKey: undefined,
    json: undefined,
    nameless: undefined,
    grouped: undefined,
  };

  static derivedOf(labels: object): Derived | undefined {
    return #derived in labels ? labels.#derived : undefined;
  }
}

/**
 * Returns a marked copy. V8 makes a hash table of `Object.create(null)`, while this copy shares its layout
 * with all label sets of the same names, and is several times smaller.
 */
export function markReused(labels: Labels): Labels {
  const copy = new Reused(Object.setPrototypeOf({}, null));
  return Object.assign(copy, labels);
}

/** Undefined unless the label set is marked as reused. */
export function groupedOf(labels: Labels, clause: string): Grouped | undefined {
  const derived = derivedOf(labels);
  if (derived === undefined) return undefined;
  let count = 0;
  let lastKept: Grouped | undefined;
  for (let known = derived.grouped; known !== undefined; known = known.next) {
    if (known.clause === clause) return known;
    count++;
    if (count === CLAUSES_MAX - 1) lastKept = known;
  }
  if (lastKept !== undefined) lastKept.next = undefined;
  derived.grouped = { clause, key: undefined, labels: undefined, next: derived.grouped };
  return derived.grouped;
}

/** V8 keeps one flat copy of each property name, and compares such strings by address. */
export function intern(text: string): string {
  const holder: Record<string, true> = Object.create(null);
  holder[text] = true;
  return Object.keys(holder)[0] as string;
}

/** Undefined unless the label set is marked as reused. */
export function derivedOf(labels: Labels): Derived | undefined {
  return Reused.derivedOf(labels);
}
