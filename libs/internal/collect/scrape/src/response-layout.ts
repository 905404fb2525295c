/**
 * The text of a parsed response without its values. Most responses of a target differ from the previous one
 * only in their values, and a comparison is several times cheaper than parsing. Hot path.
 */
import { parseNumber, type ExposedSample } from './exposition.ts';

/** A longer value goes to the parser, which limits the length of a line. */
const VALUE_LENGTH_MAX = 64;
/** A larger response goes to the parser, which yields to the event loop. */
const SAMPLES_MAX = 100_000;

export class ResponseLayout {
  /** @param prefixes the text between each value and the previous one. */
  private constructor(
    private readonly prefixes: readonly string[],
    private readonly suffix: string,
  ) {}

  /** Returns undefined unless the line of each sample consists of its series, a space and its value. */
  static of(text: string, samples: readonly ExposedSample[]): ResponseLayout | undefined {
    if (samples.length > SAMPLES_MAX) return undefined;
    const prefixes: string[] = [];
    let number = 1;
    let lineStart = 0;
    let valueEnd = 0;
    for (const { series, line } of samples) {
      for (; number < line; number++) lineStart = text.indexOf('\n', lineStart) + 1;
      const valueStart = lineStart + series.length + 1;
      prefixes.push(text.slice(valueEnd, valueStart));
      valueEnd = text.indexOf('\n', valueStart);
      const isPlain = text.slice(lineStart, valueStart - 1) === series && text[valueStart - 1] === ' ';
      if (!isPlain || valueAt(text, valueStart, valueEnd) === undefined) return undefined;
    }
    return new ResponseLayout(prefixes, text.slice(valueEnd));
  }

  /** Returns one value per sample, or undefined if anything else differs. */
  valuesOf(text: string): number[] | undefined {
    const values: number[] = [];
    let at = 0;
    for (const prefix of this.prefixes) {
      const start = at + prefix.length;
      // V8 compares whole strings much faster than `startsWith` does.
      if (text.slice(at, start) !== prefix) return undefined;
      at = text.indexOf('\n', start);
      const value = valueAt(text, start, at);
      if (value === undefined) return undefined;
      values.push(value);
    }
    return text.slice(at) === this.suffix ? values : undefined;
  }
}

function valueAt(text: string, start: number, end: number): number | undefined {
  return end < 0 || end - start > VALUE_LENGTH_MAX ? undefined : parseNumber(text.slice(start, end));
}
