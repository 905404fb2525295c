/**
 * Writes the canonical key of a series straight from the bytes of its labels. This is the fast path: it
 * creates one string per series and nothing per label. It declines every series that is invalid or has a name
 * that needs quotes, and general-key.ts handles those.
 */
import { isUtf8 } from 'node:buffer';
import { SAMPLE_KEY_BYTES_MAX } from '@ringwatch/samples';
import { NAME_FROM, NAME_TO, SPAN, VALUE_FROM, VALUE_TO, type LabelSpans } from './label-spans.ts';

/** Labels are sorted by insertion, which is quadratic. */
const LABELS_MAX = 64;
const [LINE_FEED, QUOTE, COMMA, EQUALS, BACKSLASH, UNDERSCORE, LETTER_N, OPEN, CLOSE] = Buffer.from(
  '\n",=\\_n{}',
) as unknown as [number, number, number, number, number, number, number, number, number];
/** The classes of a byte, as bits. */
const [IN_LABEL_NAME, IN_METRIC_NAME, IS_FIRST] = [1, 2, 4];
const CLASSES = Uint8Array.from({ length: 256 }, (_, byte) => {
  const char = String.fromCharCode(byte);
  if (/[a-zA-Z_]/.test(char)) return IN_LABEL_NAME | IN_METRIC_NAME | IS_FIRST;
  if (char === ':') return IN_METRIC_NAME | IS_FIRST;
  return /\d/.test(char) ? IN_LABEL_NAME | IN_METRIC_NAME : 0;
});

/** Escapes can double a value, and each label adds its punctuation. */
const key = Buffer.allocUnsafeSlow(2 * SAMPLE_KEY_BYTES_MAX + 4 * LABELS_MAX);
/** The spans of the labels other than `__name__`, sorted by name. */
const order = new Int32Array(LABELS_MAX);

/** @returns undefined if the series needs the general path. */
export function plainKeyOf(bytes: Buffer, labels: LabelSpans): string | undefined {
  const { spans } = labels;
  if (labels.size > SAMPLE_KEY_BYTES_MAX || labels.end > SPAN * LABELS_MAX) return undefined;
  const nameSpan = labels.find(bytes, '__name__');
  const count = nameSpan < 0 ? -1 : sortLabels(bytes, labels, nameSpan);
  if (count < 0) return undefined;
  const nameFrom = spans[nameSpan + VALUE_FROM] as number;
  let at = writeName(bytes, nameFrom, spans[nameSpan + VALUE_TO] as number, 0, IN_METRIC_NAME);
  if (at < 0) return undefined;
  let delimiter = OPEN;
  let highBits = 0;
  for (let i = 0; i < count; i++) {
    const span = order[i] as number;
    const valueFrom = spans[span + VALUE_FROM] as number;
    const valueTo = spans[span + VALUE_TO] as number;
    const from = spans[span + NAME_FROM] as number;
    const nameEnd = writeName(bytes, from, spans[span + NAME_TO] as number, at + 1, IN_LABEL_NAME);
    if (nameEnd < 0) return undefined;
    if (valueFrom === valueTo) continue;
    key[at] = delimiter;
    delimiter = COMMA;
    at = nameEnd;
    key[at++] = EQUALS;
    key[at++] = QUOTE;
    for (let j = valueFrom; j < valueTo; j++) {
      let byte = bytes[j] as number;
      if (byte === QUOTE || byte === BACKSLASH || byte === LINE_FEED) {
        key[at++] = BACKSLASH;
        if (byte === LINE_FEED) byte = LETTER_N;
      }
      highBits |= byte;
      key[at++] = byte;
    }
    key[at++] = QUOTE;
  }
  if (delimiter === COMMA) key[at++] = CLOSE;
  if (highBits < 0x80) return key.toString('latin1', 0, at);
  return isUtf8(key.subarray(0, at)) ? key.toString('utf8', 0, at) : undefined;
}

/** @returns the offset after the name, or -1 if it is empty, needs quotes or may be reserved. */
function writeName(bytes: Buffer, from: number, to: number, start: number, kind: number): number {
  if (from === to || ((CLASSES[bytes[from] as number] as number) & IS_FIRST) === 0) return -1;
  if (bytes[from] === UNDERSCORE && bytes[from + 1] === UNDERSCORE) return -1;
  let classes = kind;
  let at = start;
  for (let i = from; i < to; i++) {
    const byte = bytes[i] as number;
    classes &= CLASSES[byte] as number;
    key[at++] = byte;
  }
  return classes === 0 ? -1 : at;
}

/** Fills `order`. Prometheus sends sorted labels, but vmagent does not. @returns -1 for a duplicate name. */
function sortLabels(bytes: Buffer, { spans, end }: LabelSpans, nameSpan: number): number {
  let count = 0;
  for (let span = 0; span < end; span += SPAN) {
    if (span === nameSpan) continue;
    let at = count++;
    for (; at > 0; at--) {
      const sign = compareNames(bytes, spans, order[at - 1] as number, span);
      if (sign === 0) return -1;
      if (sign < 0) break;
      order[at] = order[at - 1] as number;
    }
    order[at] = span;
  }
  return count;
}

function compareNames(bytes: Buffer, spans: Int32Array, a: number, b: number): number {
  const aFrom = spans[a + NAME_FROM] as number;
  const bFrom = spans[b + NAME_FROM] as number;
  const aLength = (spans[a + NAME_TO] as number) - aFrom;
  const bLength = (spans[b + NAME_TO] as number) - bFrom;
  for (let i = 0; i < aLength && i < bLength; i++) {
    const sign = (bytes[aFrom + i] as number) - (bytes[bFrom + i] as number);
    if (sign !== 0) return sign;
  }
  return aLength - bLength;
}
