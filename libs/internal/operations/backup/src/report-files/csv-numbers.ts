/**
 * Parses the numbers of a CSV file in any locale.
 *
 * A cell such as `1,234` or `1.234` is ambiguous: its separator may be decimal or group thousands. It is read
 * as a decimal only if another number confirms that, or if it has a point and commas separate the cells, as
 * in an export. It is never read as a thousand unless the decimal separator was given.
 */
import type { Failure } from '@ringwatch/operator-client';

type Separator = '.' | ',';

/** Builds the error for the cell that is being parsed. */
export type Refuse = (problem: string) => Failure;

const OTHER = { '.': ',', ',': '.' } as const;
const EXPONENT = '(?:[eE][+-]?\\d+)?';
const AMBIGUOUS = /^[+-]?[1-9]\d{0,2}([.,])\d{3}$/;
const INTEGER = /^[+-]?\d+$/;

/** Digits may be grouped by the other separator, a space or an apostrophe. */
function numberPattern(decimal: Separator): RegExp {
  const grouped = `[1-9]\\d{0,2}([${OTHER[decimal]} \u00A0\u202F'\u2019])\\d{3}(?:\\1\\d{3})*`;
  return new RegExp(`^[+-]?(?:(?:\\d+|${grouped})(?:[${decimal}]\\d*)?|[${decimal}]\\d+)${EXPONENT}$`);
}

const PATTERNS = { '.': numberPattern('.'), ',': numberPattern(',') };
const GROUPING = { '.': /[^\d.eE+-]/g, ',': /[^\d,eE+-]/g };

export class CsvNumbers {
  readonly #given: Separator | undefined;
  readonly #delimiter: string;
  /** The decimal separators of unambiguous cells. */
  readonly #seen = new Set<Separator>();
  /** The error for the first ambiguous cell with each separator. */
  readonly #ambiguous = new Map<Separator, Failure>();

  constructor(delimiter: string, given: Separator | undefined) {
    this.#given = given;
    this.#delimiter = delimiter;
  }

  /** Returns undefined if the cell is not a decimal number. Call {@link finish} before using the result. */
  parse(cell: string, refuse: Refuse): number | undefined {
    if (INTEGER.test(cell)) return Number(cell);
    const text = cell.replace(/^\u2212/, '-');
    if (this.#given !== undefined) return toNumber(text, this.#given);
    const doubtful = AMBIGUOUS.exec(text)?.[1] as Separator | undefined;
    if (doubtful !== undefined) {
      if (!this.#ambiguous.has(doubtful)) this.#ambiguous.set(doubtful, refuse(ambiguity(text, doubtful)));
      return toNumber(text, doubtful);
    }
    for (const separator of ['.', ','] as const) {
      const number = toNumber(text, separator);
      if (number === undefined) continue;
      if (/[.,]/.test(text)) this.#seen.add(separator);
      return number;
    }
    return undefined;
  }

  /** @throws {Failure} for an ambiguous cell that the rest of the file does not confirm as a decimal. */
  finish(): void {
    for (const [separator, failure] of this.#ambiguous) {
      const isConfirmed = this.#seen.has(separator) || (separator === '.' && this.#delimiter === ',');
      if (!isConfirmed || this.#seen.has(OTHER[separator])) throw failure;
    }
  }
}

function toNumber(text: string, decimal: Separator): number | undefined {
  if (!PATTERNS[decimal].test(text)) return undefined;
  return Number(text.replaceAll(GROUPING[decimal], '').replace(',', '.'));
}

function ambiguity(text: string, separator: Separator): string {
  const readings = `${toNumber(text, separator)} or ${toNumber(text, OTHER[separator])}`;
  return `is ambiguous (${readings}); add --decimal-separator . or --decimal-separator ,`;
}
