/** A recursive-descent parser. Its result has passed the type rules. */
import { ParseError } from '../errors.ts';
import { acceptsAbsent, type Matcher } from '../matcher.ts';
import { quote } from '../text.ts';
import {
  AGGREGATIONS,
  childrenOf,
  REDUCTIONS,
  typeOf,
  type Aggregation,
  type AggregationOperator,
  type Binary,
  type BinaryOperator,
  type Call,
  type Expression,
  type Grouping,
  type Position,
} from './ast.ts';
import { IDENTIFIER, LABEL_NAME, NESTING_MAX, Scanner, tooDeep } from './scanner.ts';
import { parseSelectorBody, parseSuffix } from './selectors.ts';
import { EXPERIMENTAL, SIGNATURES } from './signatures.ts';
import { checkAggregation, checkBinary, checkCall, isNumeric, typeName } from './type-check.ts';

/** The length of an expression, in UTF-16 code units. It allows a list of several thousand hosts. */
export const EXPRESSION_LENGTH_MAX = 256 * 1024;

const PRECEDENCE: Readonly<Record<BinaryOperator, number>> = {
  or: 1,
  and: 2,
  unless: 2,
  '==': 3,
  '!=': 3,
  '<': 3,
  '<=': 3,
  '>': 3,
  '>=': 3,
  '+': 4,
  '-': 4,
  '*': 5,
  '/': 5,
  '%': 5,
  atan2: 5,
  '^': 6,
};
const OPERATOR = /[=!<>]=|[-+*/%^<>]|(?:and|or|unless|atan2)(?![\w:])/iy;
const TRIM_OPERATOR = /[<>]\//y;
/** The keywords that cannot be metric names. */
const RESERVED = /^(?:bool|on|ignoring|group_left|group_right|atan2)$/i;
const AGGREGATION_BODY = /\(|(?:by|without)(?![\w:])/iy;

/** @throws {ParseError} with the position of the first syntax or type error. */
export function parse(text: string): Expression {
  return parseWith(text, acceptsAbsent);
}

/** As {@link parse}, with the caller's validation of matchers. */
export function parseWith(text: string, checkMatcher: Scanner['checkMatcher']): Expression {
  const scanner = scannerOf(text, checkMatcher);
  if (scanner.isAtEnd) throw scanner.error('no expression found in input');
  const expression = new Parser(scanner).expression(1);
  if (!scanner.isAtEnd) throw scanner.unexpected();
  return expression;
}

/** Parses a series selector without a range or modifiers, as in `match[]`. @throws {ParseError} */
export function parseSelector(text: string): readonly Matcher[] {
  return parseSelectorWith(text, acceptsAbsent);
}

/** As {@link parseSelector}, but all matchers may accept an absent label, as in `{job=~".*"}`. */
export function parseMatchers(text: string): readonly Matcher[] {
  return parseSelectorWith(text, (matcher) => {
    // Validates a regular expression.
    acceptsAbsent(matcher);
    return false;
  });
}

/** As {@link parseSelector}, with the caller's validation of matchers. */
export function parseSelectorWith(text: string, checkMatcher: Scanner['checkMatcher']): readonly Matcher[] {
  const scanner = scannerOf(text, checkMatcher);
  const { matchers } = parseSelectorBody(scanner, scanner.position(), scanner.read(IDENTIFIER));
  if (!scanner.isAtEnd) throw scanner.unexpected('series selector');
  return matchers;
}

function scannerOf(text: string, checkMatcher: Scanner['checkMatcher']): Scanner {
  if (text.length <= EXPRESSION_LENGTH_MAX) return new Scanner(text, checkMatcher);
  const message = `the expression has ${text.length} characters, and the limit is ${EXPRESSION_LENGTH_MAX}`;
  throw new ParseError({ line: 1, column: 1 }, message);
}

class Parser {
  /** The height of each node's subtree. A chain of operators is deep although the parser does not recurse. */
  readonly #heights = new Map<Expression, number>();

  constructor(private readonly scanner: Scanner) {}

  /** Parses operators whose precedence is at least `least`. */
  expression(least: number): Expression {
    const { scanner } = this;
    return scanner.nested(() => {
      let left = this.#unary();
      for (;;) {
        const operator = scanner.peek(OPERATOR)?.toLowerCase() as BinaryOperator | undefined;
        if (operator === undefined || PRECEDENCE[operator] < least) return left;
        const trims = scanner.read(TRIM_OPERATOR) !== undefined;
        if (!trims) scanner.read(OPERATOR);
        left = this.#measured(this.#binary(left, operator, trims));
      }
    });
  }

  #binary(left: Expression, operator: BinaryOperator, trims: boolean): Binary {
    const { scanner } = this;
    const returnsBool = scanner.acceptKeyword('bool') !== undefined;
    const clause = scanner.acceptKeyword('on', 'ignoring');
    const matching = clause && { keeps: clause === 'on', labels: this.#labelList() };
    const side = clause && scanner.acceptKeyword('group_left', 'group_right');
    const labels = side !== undefined && scanner.peek(/\(/y) !== undefined ? this.#labelList() : [];
    const group = side && { side: side === 'group_left' ? ('left' as const) : ('right' as const), labels };
    if (scanner.peek(/fill(?:_left|_right)?\s*\(/iy) !== undefined)
      throw experimental(scanner.position(), 'the fill modifier');
    const right = this.expression(PRECEDENCE[operator] + (operator === '^' ? 0 : 1));
    const type = typeOf(left) === 'scalar' && typeOf(right) === 'scalar' ? 'scalar' : 'vector';
    const node: Binary = {
      kind: 'binary',
      position: left.position,
      operator,
      ...(trims && { trims }),
      left,
      right,
      type,
      returnsBool,
      matching,
      group,
    };
    checkBinary(node);
    return node;
  }

  #unary(): Expression {
    const position = this.scanner.position();
    const sign = this.scanner.read(/[+-]/y);
    if (sign === undefined) return this.#suffixed();
    const operand = this.expression(PRECEDENCE['^']);
    if (operand.kind === 'number')
      return { ...operand, position, value: sign === '-' ? -operand.value : operand.value };
    if (!isNumeric(operand)) {
      const message = 'unary expression only allowed on expressions of type scalar or instant vector';
      throw new ParseError(position, `${message}, got ${quote(typeName(operand))}`);
    }
    return this.#measured({ kind: sign === '-' ? 'negate' : 'plus', position, operand });
  }

  #suffixed(): Expression {
    for (let node = this.#measured(this.#primary()); ;) {
      const suffixed = parseSuffix(this.scanner, node);
      if (suffixed === undefined) return node;
      node = this.#measured(suffixed);
    }
  }

  #primary(): Expression {
    const { scanner } = this;
    const position = scanner.position();
    const number = scanner.readNumber();
    if (number !== undefined) return { kind: 'number', position, ...number };
    const value = scanner.readString();
    if (value !== undefined) return { kind: 'string', position, value };
    if (scanner.accept('(')) {
      const operand = this.expression(1);
      scanner.expect(')', 'parenthesized expression');
      return { kind: 'parens', position, operand };
    }
    if (RESERVED.test(scanner.peek(IDENTIFIER) ?? '') || scanner.peek(/[a-zA-Z_:{]/y) === undefined)
      throw scanner.unexpected();
    const name = scanner.read(IDENTIFIER);
    return name === undefined ? parseSelectorBody(scanner, position, undefined) : this.#named(position, name);
  }

  #named(position: Position, name: string): Expression {
    const word = name.toLowerCase();
    if (word === 'inf' || word === 'nan')
      return { kind: 'number', position, value: word === 'inf' ? Infinity : Number.NaN, hasUnit: false };
    const body = this.scanner.peek(AGGREGATION_BODY);
    if (body !== undefined && EXPERIMENTAL.has(word)) throw experimental(position, quote(name));
    const operator = AGGREGATIONS.find((candidate) => candidate === word);
    if (body !== undefined && operator !== undefined) return this.#aggregation(position, operator);
    return body === '(' ? this.#call(position, name) : parseSelectorBody(this.scanner, position, name);
  }

  #call(position: Position, name: string): Call {
    const signature = SIGNATURES.get(name);
    if (signature === undefined) throw new ParseError(position, `unknown function with name ${quote(name)}`);
    const node: Call = {
      kind: 'call',
      position,
      name,
      args: this.#arguments('function call'),
      type: signature.returns,
    };
    checkCall(node, signature);
    return node;
  }

  #aggregation(position: Position, operator: AggregationOperator): Aggregation {
    const before = this.#grouping();
    const args = this.#arguments('aggregation');
    const grouping = before ?? this.#grouping();
    const count = REDUCTIONS.some((reduction) => reduction === operator) ? 1 : 2;
    if (args.length !== count) {
      const message = 'wrong number of arguments for aggregate expression provided';
      throw new ParseError(position, `${message}, expected ${count}, got ${args.length}`);
    }
    const [operand, parameter] = [args.at(-1) as Expression, args.at(-2)];
    const node: Aggregation = { kind: 'aggregation', position, operator, parameter, operand, grouping };
    checkAggregation(node);
    return node;
  }

  #grouping(): Grouping | undefined {
    const clause = this.scanner.acceptKeyword('by', 'without');
    return clause && { keeps: clause === 'by', labels: this.#labelList() };
  }

  #arguments(context: string): Expression[] {
    const { scanner } = this;
    scanner.expect('(', context);
    if (scanner.accept(')')) return [];
    const args = [this.expression(1)];
    while (scanner.accept(',')) args.push(this.expression(1));
    if (!scanner.accept(')')) throw scanner.unexpected(context, '"," or ")"');
    return args;
  }

  #labelList(): string[] {
    const { scanner } = this;
    const labels: string[] = [];
    scanner.expect('(', 'grouping');
    while (!scanner.accept(')')) {
      const position = scanner.position();
      const label = scanner.readString() ?? scanner.read(LABEL_NAME);
      if (label === undefined) throw scanner.unexpected('grouping', 'a label name');
      if (label === '' || !label.isWellFormed())
        throw new ParseError(position, `invalid label name for grouping: ${quote(label)}`);
      labels.push(label);
      if (!scanner.accept(',') && scanner.peek(/\)/y) === undefined)
        throw scanner.unexpected('grouping', '"," or ")"');
    }
    return labels;
  }

  #measured(node: Expression): Expression {
    const height =
      1 + childrenOf(node).reduce((most, child) => Math.max(most, this.#heights.get(child) ?? 1), 0);
    if (height > NESTING_MAX) throw tooDeep(node.position);
    this.#heights.set(node, height);
    return node;
  }
}

function experimental(position: Position, feature: string): ParseError {
  return new ParseError(
    position,
    `${feature} is experimental in Prometheus, and not supported`,
    'promql_experimental',
  );
}
