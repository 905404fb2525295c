/**
 * The values that the `/proc` parsers collect, by series key. Parsers are pure functions of the file's text,
 * and skip any line or field whose format they do not recognize.
 */
import { formatSeriesKey, type Labels } from '@ringwatch/metrics';

export class Samples {
  readonly values = new Map<string, number>();

  /** Adds a value if it is finite. Counter names end in `_total`. */
  add(name: string, value: number, labels?: Labels): void {
    if (Number.isFinite(value))
      this.values.set(labels === undefined ? name : formatSeriesKey(name, labels), value);
  }
}

/** Splits non-empty lines into fields at ASCII whitespace only, because a path may contain other spaces. */
export function fieldsOf(text: string): string[][] {
  return text
    .split('\n')
    .map((line) => line.split(/[ \t\r]+/).filter((field) => field !== ''))
    .filter((fields) => fields.length > 0);
}
