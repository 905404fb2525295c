/** A position in a text. Both numbers start at 1; a column counts UTF-16 code units. */
export interface TextPosition {
  readonly line: number;
  readonly column: number;
}

/** Returns the position after `text`, which starts at the beginning of `firstLine`. */
export function positionAfter(text: string, firstLine = 1): TextPosition {
  let line = firstLine;
  let lineStart = 0;
  for (let at = text.indexOf('\n'); at !== -1; at = text.indexOf('\n', lineStart)) {
    line++;
    lineStart = at + 1;
  }
  return { line, column: text.length - lineStart + 1 };
}
