/**
 * Measures a JSON text before it is parsed. `JSON.parse` cannot be interrupted and allocates up to 40 times
 * the size of its input, so a limit on bytes alone does not bound its cost.
 */
import type { Fault } from '../fault.ts';

export interface JsonLimits {
  /** Nesting depth of arrays and objects. `[]` has depth 1. */
  readonly depthMax: number;
  /** Array elements and object members in the whole text. */
  readonly itemsMax: number;
  /** Arrays and objects in the whole text. */
  readonly containersMax: number;
  /** Elements of one array, or members of one object. */
  readonly lengthMax: number;
  /** Limits the elements of a top-level array, or the values of NDJSON, with the caller's own fault. */
  readonly records?: { readonly max: number; readonly fault: () => Fault };
}

/** The largest configuration document, access rules with 2,000 tokens, has about 14,000 items. */
export const DEFAULT_JSON_LIMITS: JsonLimits = {
  depthMax: 64,
  itemsMax: 100_000,
  containersMax: 20_000,
  lengthMax: 100_000,
};

export interface ExceededLimit {
  readonly limit: keyof JsonLimits;
  readonly offset: number;
}

const [QUOTE, COMMA, BACKSLASH, SPACE] = [0x22, 0x2c, 0x5c, 0x20];
const [OPEN_ARRAY, CLOSE_ARRAY, OPEN_OBJECT, CLOSE_OBJECT] = [0x5b, 0x5d, 0x7b, 0x7d];

/**
 * Returns the first limit that `text` exceeds. The scan does not check syntax. It is exact up to the first
 * syntax error, which is also where `JSON.parse` stops.
 */
export function findExceededLimit(text: string, limits: JsonLimits): ExceededLimit | undefined {
  const { depthMax, itemsMax, containersMax, lengthMax } = limits;
  const outerLengths: number[] = [];
  let items = 0;
  let containers = 0;
  let length = 0;
  let recordsMax = Infinity;
  for (let offset = 0; offset < text.length; offset++) {
    const char = text.charCodeAt(offset);
    if (char === QUOTE) {
      offset = closingQuote(text, offset);
      continue;
    }
    if (char === OPEN_ARRAY || char === OPEN_OBJECT) {
      if (outerLengths.push(length) > depthMax) return { limit: 'depthMax', offset };
      if (++containers > containersMax) return { limit: 'containersMax', offset };
      if (containers === 1 && char === OPEN_ARRAY) recordsMax = limits.records?.max ?? Infinity;
      length = 0;
      if (isEmpty(text, offset)) continue;
    } else if (char !== COMMA) {
      if (char === CLOSE_ARRAY || char === CLOSE_OBJECT) length = outerLengths.pop() ?? 0;
      continue;
    }
    // An item starts after a comma or an opening bracket.
    if (++length > recordsMax && outerLengths.length === 1) return { limit: 'records', offset };
    if (length > lengthMax) return { limit: 'lengthMax', offset };
    if (++items > itemsMax) return { limit: 'itemsMax', offset };
  }
  return undefined;
}

/** Returns the offset of the quote that ends the string at `open`, or the length of the text. */
function closingQuote(text: string, open: number): number {
  for (let at = text.indexOf('"', open + 1); at !== -1; at = text.indexOf('"', at + 1)) {
    let backslashes = 0;
    while (text.charCodeAt(at - 1 - backslashes) === BACKSLASH) backslashes++;
    if (backslashes % 2 === 0) return at;
  }
  return text.length;
}

function isEmpty(text: string, open: number): boolean {
  let at = open + 1;
  while (text.charCodeAt(at) <= SPACE) at++;
  const char = text.charCodeAt(at);
  return char === CLOSE_ARRAY || char === CLOSE_OBJECT;
}
