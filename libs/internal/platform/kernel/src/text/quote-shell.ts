/** Returns `text` as one word of a POSIX shell command. */
export function quoteShell(text: string): string {
  return /^[\w@+:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;
}
