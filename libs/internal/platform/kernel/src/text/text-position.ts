/** A position in a text. Both numbers start at 1; a column counts UTF-16 code units. */
export interface TextPosition {
  readonly line: number;
  readonly column: number;
}

export const TEXT_START: TextPosition = { line: 1, column: 1 };

/** Returns the position after `text`, which starts at `start`. */
export function positionAfter(text: string, start: TextPosition = TEXT_START): TextPosition {
  let { line } = start;
  let lineStart = 0;
  for (let at = text.indexOf('\n'); at !== -1; at = text.indexOf('\n', lineStart)) {
    line++;
    lineStart = at + 1;
  }
  return { line, column: text.length - lineStart + (lineStart === 0 ? start.column : 1) };
}

export function formatPosition({ line, column }: TextPosition): string {
  return `line ${line}, column ${column}`;
}
