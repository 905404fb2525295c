/**
 * A planted bug reintroduces a known mistake, from this project or another. It is a set of source edits, so
 * the product needs no test switches.
 */

/** A text replacement in one source file. */
export interface Edit {
  /** Relative to the root of the workspace. */
  readonly file: string;
  /** Must occur exactly once. Differences in the amount of whitespace are ignored. */
  readonly find: string;
  readonly replace: string;
}

export interface PlantedBug {
  /** The bug's number in its source list, or a short name. */
  readonly id: string;
  readonly title: string;
  /** The consequence of the bug, and where else it has occurred. */
  readonly why: string;
  readonly edits: readonly Edit[];
}

/**
 * Applies an edit to `text`.
 * @throws unless `find` occurs exactly once, which means that the code has changed.
 */
export function edited(text: string, { file, find, replace }: Edit): string {
  const pattern = new RegExp(
    find
      .trim()
      .split(/\s+/)
      .map(escaped)
      .join(String.raw`\s+`),
    'g',
  );
  const found = [...text.matchAll(pattern)];
  const [match] = found;
  if (match === undefined || found.length > 1) {
    throw new Error(`${file} has ${found.length} matches, expected 1, for: ${find.trim()}`);
  }
  return text.slice(0, match.index) + replace + text.slice(match.index + match[0].length);
}

function escaped(word: string): string {
  return word.replaceAll(/[\\^$.*+?()[\]{}|]/g, String.raw`\$&`);
}
