/**
 * The values that the `/proc` parsers collect, by series key. Parsers are pure functions of the file's text,
 * and skip any line or field whose format they do not recognize.
 */
import type { Labels } from '@ringwatch/metrics';
import { seriesKeyOf } from './series-keys.ts';

export class Samples {
  readonly values = new Map<string, number>();

  /** Adds a value if it is finite. Counter names end in `_total`. */
  add(name: string, value: number, labels?: Labels): void {
    if (Number.isFinite(value))
      this.values.set(labels === undefined ? name : seriesKeyOf(name, labels), value);
  }
}

/** Splits non-empty lines into fields at ASCII whitespace only, because a path may contain other spaces. */
export function fieldsOf(text: string): string[][] {
  return text
    .split('\n')
    .map((line) => line.match(/[^ \t\r]+/g))
    .filter((fields) => fields !== null);
}
