/**
 * Escapes control characters in all text that the CLI prints. Series keys, file contents and broker responses
 * are untrusted, and a terminal executes the escape sequences in them.
 */

/** Controls other than tab and line feed, line separators, and bidirectional overrides. */
const CONTROLS = /(?![\t\n])[\p{Cc}\u2028\u2029\u202A-\u202E\u2066-\u2069]/gu;

/** Writes each control as `\u001b`. That is also a JSON escape, so JSON output keeps its meaning. */
export function escapeControls(text: string): string {
  return text.replaceAll(CONTROLS, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/**
 * Escapes every string that is written to `stream` from now on, also by libraries such as commander. Buffers
 * pass unchanged: use them for exported data and for the CLI's own cursor movements.
 */
export function escapeWrites(stream: NodeJS.WritableStream): void {
  const write = stream.write.bind(stream) as (chunk: unknown, ...rest: unknown[]) => boolean;
  stream.write = (chunk: unknown, ...rest: unknown[]) =>
    write(typeof chunk === 'string' ? escapeControls(chunk) : chunk, ...rest);
}

/** Passes exported data through {@link escapeWrites} unchanged, unless the output is a terminal. */
export async function* dataForOutput(
  parts: AsyncIterable<string | Uint8Array> | Iterable<string>,
  isTerminal: boolean,
): AsyncGenerator<string | Uint8Array> {
  for await (const part of parts) yield isTerminal ? Buffer.from(part).toString() : Buffer.from(part);
}

/** A tab or a line feed would break the table, or forge a row. */
export function tableCell(text: string): string {
  return escapeControls(text).replaceAll('\t', '\\t').replaceAll('\n', '\\n');
}

/** Joins untrusted text as lines, so that no item can forge another line. */
export function asLines(lines: readonly string[]): string {
  return lines.map((line) => `${tableCell(line)}\n`).join('');
}
