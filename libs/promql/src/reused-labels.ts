/** Remembers the values that queries derive from a label set which its source returns again and again. */
import type { Labels } from './series-source.ts';

interface Derived {
  key: string | undefined;
  sortKey: string | undefined;
  json: string | undefined;
  nameless: Labels | undefined;
  /** The clause that last grouped the label set, and its results. */
  grouping: string | undefined;
  groupKey: string | undefined;
  groupLabels: Labels | undefined;
}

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
    grouping: undefined,
    groupKey: undefined,
    groupLabels: undefined,
  };

  static derivedOf(labels: object): Derived | undefined {
    return #derived in labels ? labels.#derived : undefined;
  }
}

/** Call it once, for a new label set. @returns the same object. */
export function markReused(labels: Labels): Labels {
  return new Reused(labels) as unknown as Labels;
}

/** Undefined unless the label set is marked as reused. */
export function derivedOf(labels: Labels): Derived | undefined {
  return Reused.derivedOf(labels);
}
