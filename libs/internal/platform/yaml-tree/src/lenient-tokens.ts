/**
 * Adapts the YAML library's tokens to the syntax of go-yaml, which Prometheus uses. Unlike YAML 1.2, go-yaml
 *
 * 1. ignores indentation inside brackets, braces and quotes,
 * 2. needs no blank before a comment that follows a bracket, a comma, a quote or a block header,
 * 3. has the escape sequence `\'`,
 * 4. accepts a block header at the column of its key.
 *
 * Every token stays on its line.
 */
import { CST, Lexer } from 'yaml';

/** The library has no option for rule 1, so these private members of its pinned version are used. */
interface LexerInternals {
  indentNext: number;
  parseFlowCollection: () => Generator<string, unknown>;
  parseQuotedScalar: () => Generator<string, unknown>;
}

export function* lenientTokens(source: string): Generator<string> {
  let previous: string | null = 'newline';
  let flowDepth = 0;
  for (const token of createLexer().lex(source)) {
    // The text of a plain or block scalar follows a marker, and can look like any token.
    const type: string | null = previous === 'scalar' ? null : CST.tokenType(token);
    if (type === 'flow-seq-start' || type === 'flow-map-start') flowDepth++;
    if (type === 'flow-seq-end' || type === 'flow-map-end') flowDepth--;
    if (type === 'comment' && (flowDepth > 0 || endsWithoutBlank(previous))) yield ' ';
    if (type === 'block-scalar-header' && !/\d/.test(token)) yield ' ';
    if (type === 'double-quoted-scalar') yield token.replaceAll(/\\./gs, unescapeApostrophe);
    else if (type === 'space' && flowDepth > 0) yield ' ';
    else yield token;
    previous = type;
  }
}

function endsWithoutBlank(type: string | null): boolean {
  return /^flow-\w+-end$|quoted-scalar$|^block-scalar-header$/.test(type ?? '');
}

function unescapeApostrophe(sequence: string): string {
  return sequence === "\\'" ? "'" : sequence;
}

function createLexer(): Lexer {
  const lexer = new Lexer();
  const internals = lexer as unknown as LexerInternals;
  for (const name of ['parseFlowCollection', 'parseQuotedScalar'] as const) {
    const step = internals[name].bind(lexer);
    internals[name] = function* () {
      const { indentNext } = internals;
      internals.indentNext = 0;
      const nextState = yield* step();
      internals.indentNext = indentNext;
      return nextState;
    };
  }
  return lexer;
}
