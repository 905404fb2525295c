/** The front end of the YAML library: line ends, the depth limit, and errors with a line and a remedy. */
import { findPasteError } from '@ringwatch/kernel/internal/text';
import { Lexer, LineCounter, parseAllDocuments, Parser, type Document, type YAMLError } from 'yaml';

export interface LineError {
  readonly line: number;
  readonly message: string;
}

type Options = NonNullable<Parameters<typeof parseAllDocuments>[1]>;

/** The library recurses, and would otherwise overflow the stack. */
const DEPTH_MAX = 100;

const SCALARS = {
  /** Only null is not text, so that `version: 1.10` keeps its zero. */
  text: { schema: 'failsafe', customTags: ['null'] },
  typed: { stringKeys: true, resolveKnownTags: false },
} satisfies Record<string, Options>;

/** There are no documents if there are errors. With `refusesWarnings`, an unknown tag is an error too. */
export function parseDocuments(
  text: string,
  { refusesWarnings, ...options }: Options & { refusesWarnings?: boolean },
): { documents: Document[]; errors: LineError[] } {
  const source = text.replaceAll(/\r\n?/g, '\n');
  const deepLine = lineBeyondDepth(source);
  if (deepLine !== undefined)
    return {
      documents: [],
      errors: [invalid(deepLine, `the nesting exceeds the limit of ${DEPTH_MAX} levels`)],
    };
  const { lineCounter = new LineCounter() } = options;
  const documents = parseAllDocuments(source, { ...options, lineCounter, prettyErrors: false });
  const problems: YAMLError[] = documents.flatMap(({ errors, warnings }) =>
    refusesWarnings ? [...errors, ...warnings] : errors,
  );
  if (problems.length === 0) return { documents, errors: [] };
  const errors = problems.map(({ pos, message }) => invalid(lineCounter.linePos(pos[0]).line, message));
  const cause = findPasteError(source);
  if (cause !== undefined) errors.unshift(invalid(cause.line, cause.remedy));
  return { documents: [], errors };
}

/** Returns the values of the documents that are not empty, or the first error. */
export function parseYamlValues(
  text: string,
  scalars: keyof typeof SCALARS,
): { values: unknown[]; error?: string } {
  const { documents, errors } = parseDocuments(text, {
    ...SCALARS[scalars],
    merge: true,
    refusesWarnings: true,
  });
  const [first] = errors;
  if (first !== undefined) return { values: [], error: `line ${first.line}: ${first.message}` };
  try {
    return {
      values: documents.map((document): unknown => document.toJS()).filter((value) => value !== null),
    };
  } catch (error) {
    const { message } = error as Error;
    const remedy = message.startsWith('Unresolved alias')
      ? '; put quotes around a value that starts with *'
      : '';
    return { values: [], error: `invalid YAML: ${message}${remedy}` };
  }
}

function invalid(line: number, cause: string): LineError {
  return { line, message: `invalid YAML: ${cause}` };
}

function lineBeyondDepth(source: string): number | undefined {
  let line = 1;
  const parser = new Parser(() => line++);
  for (const token of new Lexer().lex(source)) {
    Array.from(parser.next(token));
    if (parser.stack.length > DEPTH_MAX) return line;
  }
  return undefined;
}
