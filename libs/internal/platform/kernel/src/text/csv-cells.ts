/** Quotes the text cells of CSV rows. */

/**
 * Text that a spreadsheet evaluates, including the full-width forms. It also matches an escaped formula, so
 * that escaping is reversible.
 */
export const CSV_FORMULA = /^'*\s*[=+\-@\uFF1D\uFF0B\uFF0D\uFF20]/;

/** Returns a cell that a spreadsheet reads as one piece of text, never as a formula. */
export function spreadsheetCell(text: string): string {
  if (CSV_FORMULA.test(text)) return quote(`'${text}`);
  // Spreadsheets in many locales split at a semicolon, and import trims an unquoted cell.
  return /;|^\s|\s$/.test(text) ? quote(text) : textCell(text);
}

/** Quotes `text` if RFC 4180 requires it. */
export function textCell(text: string): string {
  return /[",\r\n]/.test(text) ? quote(text) : text;
}

function quote(text: string): string {
  return `"${text.replaceAll('"', '""')}"`;
}
