/** The front end of the YAML library: line ends, the depth limit, and errors with a line and a remedy. */
import { findPasteError } from '@ringwatch/kernel/text';
import { Composer, LineCounter, Parser, visit, type CST, type Document, type YAMLError } from 'yaml';
import { lenientTokens } from './lenient-tokens.ts';

export interface LineError {
  readonly line: number;
  readonly message: string;
}

type Options = NonNullable<ConstructorParameters<typeof Composer>[0]>;

/** The library recurses, and would otherwise overflow the stack. */
const DEPTH_MAX = 100;
/** Maximum uses of an anchor. Each group of a target file may refer to the same labels. */
const ALIASES_MAX = { text: 10_000, typed: 100 };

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
  // YAML forbids NUL, but the library reads it as text. UTF-16 without a byte order mark is full of it.
  if (source.includes('\0')) {
    const line = source.split('\n').findIndex((each) => each.includes('\0')) + 1;
    return { documents: [], errors: [invalid(line, 'found a NUL character; save the file as UTF-8')] };
  }
  const { lineCounter = new LineCounter() } = options;
  const tokens = parseSyntax(source, lineCounter);
  if (tokens === undefined) {
    const cause = `the nesting exceeds the limit of ${DEPTH_MAX} levels`;
    return { documents: [], errors: [invalid(lineCounter.lineStarts.length, cause)] };
  }
  const documents = [...new Composer(options).compose(tokens)];
  const problems: YAMLError[] = documents.flatMap(({ errors, warnings }) =>
    refusesWarnings ? [...errors, ...warnings] : errors,
  );
  if (problems.length === 0) return { documents, errors: [] };
  const errors = problems.map(({ pos, message }) =>
    invalid(lineCounter.linePos(pos[0]).line, withRemedy(message)),
  );
  const quoteLine = findOpeningQuote(documents, (errors[0] as LineError).line, lineCounter);
  if (quoteLine !== undefined) errors.unshift(invalid(quoteLine, 'check the closing quote of this value'));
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
    refusesWarnings: scalars === 'typed',
  });
  const [first] = errors;
  if (first !== undefined) return { values: [], error: `line ${first.line}: ${first.message}` };
  try {
    return {
      values: documents
        .map((document): unknown => document.toJS({ maxAliasCount: ALIASES_MAX[scalars] }))
        .filter((value) => value !== null),
    };
  } catch (error) {
    const { message } = error as Error;
    const remedy = message.startsWith('Unresolved alias')
      ? '; put quotes around a value that starts with *'
      : '';
    return { values: [], error: `invalid YAML: ${message}${remedy}` };
  }
}

/** The lines after an unclosed bracket are read as its items. */
function withRemedy(message: string): string {
  return /\bflow /.test(message) ? `${message}; check the commas and the closing ] or }` : message;
}

function invalid(line: number, cause: string): LineError {
  return { line, message: `invalid YAML: ${cause}` };
}

/** Returns undefined at the first token beyond the depth limit. */
function parseSyntax(source: string, lines: LineCounter): CST.Token[] | undefined {
  const parser = new Parser(lines.addNewLine);
  const tokens: CST.Token[] = [];
  lines.addNewLine(0);
  for (const token of lenientTokens(source)) {
    tokens.push(...parser.next(token));
    if (parser.stack.length > DEPTH_MAX) return undefined;
  }
  return [...tokens, ...parser.end()];
}

/** A value without its closing quote extends to the next quote, so its error appears on a later line. */
function findOpeningQuote(
  documents: readonly Document[],
  errorLine: number,
  lines: LineCounter,
): number | undefined {
  let found: number | undefined;
  for (const document of documents)
    visit(document, {
      Scalar: (_, { type = '', range }) => {
        if (!type.startsWith('QUOTE') || !range) return;
        const { line } = lines.linePos(range[0]);
        if (line < errorLine && lines.linePos(range[1]).line === errorLine) found = line;
      },
    });
  return found;
}
