/** Locates a syntax or type error in its expression. */

export interface ErrorExcerpt {
  /** The message without its position. */
  readonly message: string;
  readonly line: number;
  /** Counts characters, starting at 1. The gateway counts UTF-8 bytes, as Prometheus does. */
  readonly column: number;
  /** The text of the line around the error. `token` is empty at the end of the line. */
  readonly before: string;
  readonly token: string;
  readonly after: string;
}

const POSITION = /(\d+):(\d+): parse error: (.*)/s;
const CONTEXT_CHARACTERS = 40;

/** Returns undefined if the error has no position within the expression. */
export function excerptOf(expression: string, error: string): ErrorExcerpt | undefined {
  const [, line, bytes, message = ''] = POSITION.exec(error) ?? [];
  const text = expression.split('\n')[Number(line) - 1];
  if (text === undefined) return undefined;
  const { read } = new TextEncoder().encodeInto(
    text,
    new Uint8Array(Math.min(3 * text.length, Number(bytes) - 1)),
  );
  const [token = ''] = /^(?:\w{1,40}|.)/su.exec(text.slice(read)) ?? [];
  const [before, after] = [Array.from(text.slice(0, read)), Array.from(text.slice(read + token.length))];
  return {
    message,
    line: Number(line),
    column: before.length + 1,
    before: (before.length > CONTEXT_CHARACTERS ? '…' : '') + before.slice(-CONTEXT_CHARACTERS).join(''),
    token,
    after: after.slice(0, CONTEXT_CHARACTERS).join('') + (after.length > CONTEXT_CHARACTERS ? '…' : ''),
  };
}
