/**
 * Locates and explains a JSON syntax error (RFC 8259). The messages of `JSON.parse` vary between engines,
 * often lack a position, and quote the input, which may hold a secret. These messages never quote it.
 */
import { printParseErrorCode, visit } from 'jsonc-parser';

export interface JsonSyntaxError {
  readonly offset: number;
  readonly problem: string;
}

const PROBLEMS: Readonly<Partial<Record<ReturnType<typeof printParseErrorCode>, string>>> = {
  InvalidSymbol: 'expected a string in straight double quotes, a finite number, true, false or null',
  PropertyNameExpected: 'expected a key in double quotes',
  ValueExpected: 'expected a value',
  ColonExpected: 'expected ":"',
  CommaExpected: 'expected ","',
  CloseBraceExpected: 'expected "}"',
  CloseBracketExpected: 'expected "]"',
  EndOfFileExpected: 'text follows the first value; put several values in an array',
  InvalidCommentToken: 'JSON has no comments',
  UnexpectedEndOfString: 'a string has no closing quote',
  UnexpectedEndOfNumber: 'a number is incomplete',
  InvalidUnicode: 'a string has an invalid \\u escape',
  InvalidEscapeCharacter: 'a string has an invalid escape sequence; write a backslash as \\\\',
  InvalidCharacter: 'a string has an unescaped control character',
};

/** Returns the first syntax error, or undefined if `text` is valid JSON. The caller must limit its depth. */
export function findSyntaxError(text: string): JsonSyntaxError | undefined {
  let first: JsonSyntaxError | undefined;
  const onError = (code: number, offset: number): never => {
    first = explainError(text, offset, PROBLEMS[printParseErrorCode(code)] ?? 'invalid syntax');
    // Only an exception stops the parser, whose recovery could nest deeper than the caller has checked.
    throw new SyntaxError(first.problem);
  };
  try {
    visit(text, { onError }, { disallowComments: true });
  } catch (error) {
    if (first === undefined) throw error;
  }
  return first;
}

function explainError(text: string, offset: number, problem: string): JsonSyntaxError {
  const before = text.slice(0, offset).trimEnd();
  const token = text[offset];
  if (token === undefined)
    return { offset, problem: before === '' ? 'it is empty' : `${problem}, but the text ends` };
  if (before.endsWith(',') && (token === ']' || token === '}'))
    return { offset: before.length - 1, problem: `remove the trailing comma before "${token}"` };
  return { offset, problem };
}
