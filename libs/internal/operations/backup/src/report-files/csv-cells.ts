/**
 * Writes and reads the text cells of CSV rows.
 *
 * A spreadsheet evaluates a cell that starts with `=`, `+`, `-` or `@`, so export puts an apostrophe before
 * such a host id, and import removes it. A canonical series key never starts with one of these characters.
 *
 * An export without escaping has every host id literally, also one with a leading apostrophe or surrounding
 * spaces. Import recognises its rows with {@link literalRow}. They never quote the timestamp, so export
 * quotes it to mark a row that has an escaped host id.
 */
import { CSV_FORMULA, spreadsheetCell, textCell } from '@ringwatch/kernel/text';

/** Returns the first two cells of a row. */
export function hostAndTimeCells(hostId: string, timestamp: number): string {
  return `${spreadsheetCell(hostId)},${CSV_FORMULA.test(hostId) ? `"${timestamp}"` : timestamp}`;
}

export function valueCell(value: number): string {
  return Object.is(value, -0) ? '-0' : String(value);
}

/** Reverses the formula escape of a host id or a label. */
export function unescapeCell(cell: string): string {
  return cell.startsWith("'") && CSV_FORMULA.test(cell) ? cell.slice(1) : cell;
}

/** Returns the row that an export without escaping has for these values. */
export function literalRow(hostId: string, timestamp: number, metric: string, value: number): string {
  return `${textCell(hostId)},${timestamp},${textCell(metric)},${valueCell(value)}\n`;
}
