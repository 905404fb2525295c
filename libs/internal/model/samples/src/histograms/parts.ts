/**
 * The hidden float series that store a native histogram: its parts, and the anchor, which has the histogram's
 * own key and its count. docs/internals/formats/histogram-parts.md specifies them.
 */
import { Fault } from '@ringwatch/kernel';
import { formatSeriesKey, parseSeriesKey } from '@ringwatch/metrics';

/** It sorts after every ASCII name, so that the parts of one histogram are neighbours in a page. */
export const PART_LABEL = '~part';
export const SUM_PART = 'sum';
export const LAYOUT_PART = 'layout';
export const ZERO_PREFIX = 'zero:';
export const BOUND_PREFIX = 'le:';
/** The cells of a sample besides its buckets: the zero bucket, the sum, the layout and the anchor. */
export const FIXED_CELLS = 4;
/** The part label adds at most this to a key. A number has up to 25 characters. */
export const PART_CHARS_MAX = 42;
/** The limit on the keys of one sample's cells, which must fit one message between brokers. */
export const SAMPLE_CHARS_MAX = 512 * 1024;

/** The label as a canonical key spells it, up to its value. */
const PART_ITEM = `"${PART_LABEL}"="`;
const SCHEMA_OFFSET = 64;
const GAUGE_FLAG = 128;
const CELLS_FACTOR = 256;

/** What the part `layout` says about one sample. */
export interface Layout {
  readonly schema: number;
  readonly isGauge: boolean;
  /** The number of the sample's parts, without the layout. */
  readonly cells: number;
}

export function encodeLayout({ schema, isGauge, cells }: Layout): number {
  return cells * CELLS_FACTOR + (isGauge ? GAUGE_FLAG : 0) + schema + SCHEMA_OFFSET;
}

export function decodeLayout(value: number): Layout {
  return {
    schema: (value % GAUGE_FLAG) - SCHEMA_OFFSET,
    isGauge: value % CELLS_FACTOR >= GAUGE_FLAG,
    cells: Math.floor(value / CELLS_FACTOR),
  };
}

/** Hot path. `key` must be canonical. */
export function isPartKey(key: string): boolean {
  return findPartItem(key) >= 0;
}

/** Returns the anchor's key and the name of the part, or undefined if the canonical `key` is not a part. */
export function parsePartKey(key: string): { readonly anchor: string; readonly part: string } | undefined {
  const at = findPartItem(key);
  if (at < 0) return undefined;
  const end = key.indexOf('"', at + PART_ITEM.length);
  const part = key.slice(at + PART_ITEM.length, end);
  const before = key.slice(0, at - 1);
  if (key[at - 1] === ',') return { anchor: before + key.slice(end + 1), part };
  return { anchor: key[end + 1] === '}' ? before : `${before}{${key.slice(end + 2)}`, part };
}

export function reservedLabelFault(): Fault {
  const detail = `the label ${PART_LABEL} is reserved for the parts of native histograms; rename or drop it`;
  return new Fault('invalid_argument', detail, { reason: 'series_key_reserved' });
}

/** Returns a formatter of the canonical keys of an anchor's parts. */
export function createPartKeys(anchor: string): (part: string) => string {
  const { name, labels } = parseSeriesKey(anchor);
  const key = formatSeriesKey(name, { ...Object.fromEntries(labels), [PART_LABEL]: '?' });
  const at = findPartItem(key) + PART_ITEM.length;
  const before = key.slice(0, at);
  const after = key.slice(at + 1);
  return (part) => before + part + after;
}

/** Quotes within names and values are escaped, so only the label itself follows a comma or a brace. */
function findPartItem(key: string): number {
  // A search for one character is the fastest, and few keys have a tilde.
  if (!key.includes('~')) return -1;
  const at = Math.max(key.indexOf(`,${PART_ITEM}`), key.indexOf(`{${PART_ITEM}`));
  return at < 0 ? -1 : at + 1;
}
