/** Expands a parsed template once, within a budget of steps. */
import type { CallContext, MessageEnvironment, TemplateFunction } from './call-context.ts';
import { formatValue } from './printf.ts';
import {
  type Branch,
  type Command,
  type Operand,
  type Pipeline,
  type Program,
  type Statement,
} from './syntax.ts';
import { markResult, trust, type Escape } from './trusted-text.ts';
import {
  bounded,
  entryOf,
  ExpansionError,
  isMarked,
  isStruct,
  isTrue,
  sortedEntries,
  typeName,
  unmark,
  UsageError,
  wrongType,
  type GoStruct,
  type Value,
} from './value.ts';

/** A step is a statement, an operand, an element, or about 16 characters that a function handles. */
const STEPS_MAX = 100_000;
const CHARACTERS_PER_STEP = 16;
/** Of blocks and calls of templates together. */
const DEPTH_MAX = 200;

type Jump = 'break' | 'continue' | undefined;

export interface Escaping {
  /** Applies to the result of each action, and not to the template's own text. */
  readonly escape: Escape;
  /** Whether the string constants within actions are markup too. */
  readonly trustsConstants: boolean;
}

interface Variable {
  readonly name: string;
  value: Value;
}

export class Interpreter implements CallContext {
  #output = '';
  #variables: Variable[] = [];
  #steps = 0;
  #depth = 0;

  constructor(
    private readonly program: Program,
    readonly environment: MessageEnvironment,
    private readonly escaping: Escaping = { escape: String, trustsConstants: false },
  ) {}

  /** The output so far. */
  get output(): string {
    return this.#output;
  }

  /** @throws {ExpansionError}, and the errors of the environment's `query`. */
  expand(data: GoStruct): string {
    this.#variables.push({ name: '$', value: data });
    for (const [name, field] of Object.entries(this.program.dialect.variables))
      this.#variables.push({ name, value: data.members[field] as Value });
    this.#block(this.program.body, data);
    return this.#output;
  }

  spend(steps: number): void {
    this.#steps += steps;
    if (this.#steps > STEPS_MAX)
      throw new ExpansionError(`the expansion exceeds the limit of ${STEPS_MAX} steps`);
  }

  #block(statements: readonly Statement[], dot: Value): Jump {
    if (this.#depth === DEPTH_MAX)
      throw new ExpansionError(`the nesting exceeds the limit of ${DEPTH_MAX} levels`);
    const outerVariables = this.#variables.length;
    let jump: Jump;
    this.spend(1 + statements.length);
    this.#depth++;
    for (const statement of statements) jump ??= this.#statement(statement, dot);
    this.#depth--;
    this.#variables.length = outerVariables;
    return jump;
  }

  #statement(statement: Statement, dot: Value): Jump {
    if (statement.kind === 'break' || statement.kind === 'continue') return statement.kind;
    if (statement.kind === 'text') this.#print(statement.text);
    else if (statement.kind === 'template')
      this.#callTemplate(statement.name, statement.pipeline && this.#pipeline(statement.pipeline, dot));
    else if (statement.kind === 'pipeline') {
      const value = this.#pipeline(statement, dot);
      if (statement.variables.length === 0) this.#print(this.#render(value));
    } else return this.#branch(statement, dot);
    return undefined;
  }

  #render(value: Value): string {
    if (isMarked(value)) return value.markup;
    const text = formatValue(value ?? '<no value>');
    // An action prints the struct that a pointer refers to.
    return this.escaping.escape(isStruct(value) ? text.replace(/^&/, '') : text);
  }

  #print(text: string): void {
    this.#output = bounded(this.#output + text);
  }

  #callTemplate(name: string, dot: Value): void {
    const body = this.program.definitions.get(name);
    if (body === undefined) throw new ExpansionError(`the template "${name}" is not defined`);
    const outer = this.#variables;
    this.#variables = [{ name: '$', value: dot }];
    this.#block(body, dot);
    this.#variables = outer;
  }

  #branch(branch: Branch, dot: Value): Jump {
    const { kind, pipeline, body, otherwise } = branch;
    const outerVariables = this.#variables.length;
    const value = this.#pipeline(pipeline, dot);
    const isEntered = kind === 'range' ? this.#range(branch, value) : isTrue(value);
    let jump: Jump;
    if (!isEntered) jump = this.#block(otherwise, dot);
    else if (kind !== 'range') jump = this.#block(body, kind === 'with' ? value : dot);
    this.#variables.length = outerVariables;
    return jump;
  }

  /** @returns false if the collection is empty. */
  #range({ pipeline, body }: Branch, collection: Value): boolean {
    const [element, key] = pipeline.variables.map((name) => this.#variable(name)).reverse();
    if (key !== undefined && typeof collection === 'bigint') throw wrongType('a list or a map', collection);
    let isEntered = false;
    this.spend(stepsOf(collection));
    for (const [position, value] of elementsOf(collection)) {
      isEntered = true;
      if (key !== undefined) key.value = position;
      if (element !== undefined) element.value = value;
      const jump = this.#block(body, value);
      if (jump === 'break') break;
    }
    return isEntered;
  }

  #pipeline({ commands, variables, isAssignment }: Pipeline, dot: Value): Value {
    let piped: Operand[] = [];
    let value: Value;
    for (const command of commands) {
      value = this.#command([...command, ...piped], dot);
      piped = [{ kind: 'piped', value }];
    }
    for (const name of variables) {
      if (isAssignment) this.#variable(name).value = value;
      else this.#variables.push({ name, value });
    }
    return value;
  }

  #command([head, ...operands]: Command, dot: Value): Value {
    this.spend(1);
    if (head.kind === 'function') return this.#call(head.name, operands, dot);
    if (head.kind === 'member') {
      const args = operands.map((operand) => this.#command([operand], dot));
      let value = this.#command([head.of], dot);
      this.spend(head.path.length + stepsOf(args[0]));
      for (const [i, name] of head.path.entries())
        value = this.#member(value, name, i === head.path.length - 1 ? args : []);
      // A label's value costs nothing, but the text of a map is built on each use.
      if (head.path.at(-1) === 'String') this.spend(stepsOf(value));
      return value;
    }
    if (operands.length > 0) throw new ExpansionError('only a function accepts arguments');
    if (head.kind === 'pipeline') return this.#pipeline(head, dot);
    if (head.kind === 'variable') return this.#variable(head.name).value;
    if (head.kind === 'constant' && typeof head.value === 'string' && this.escaping.trustsConstants)
      return trust(head.value);
    return head.kind === 'dot' ? dot : head.value;
  }

  #member(owner: Value, name: string, args: readonly Value[]): Value {
    const result = memberOf(owner, name, args);
    if (name !== 'Join' || args.length === 0 || typeof result !== 'string') return result;
    // The method costs and escapes as the function `join` does.
    this.spend(stepsOf(owner) + stepsOf(result));
    return markResult('join', [args[0], owner], result, this.escaping.escape);
  }

  #call(name: string, operands: readonly Operand[], dot: Value): Value {
    const { functions } = this.program.dialect;
    const callee = functions.get(name) as TemplateFunction;
    const { isDecisive, keepsArguments = false, call } = callee;
    checkArity(name, callee, operands.length);
    const args: Value[] = [];
    for (const operand of operands) {
      const value = this.#command([operand], dot);
      if (isDecisive?.(value) === true) return value;
      this.spend(stepsOf(value));
      args.push(value);
    }
    const result = call(keepsArguments ? args : args.map(unmark), this);
    this.spend(stepsOf(result));
    if (typeof result !== 'string') return result;
    const text = bounded(result);
    return args.some(isMarked) ? markResult(name, args, text, this.escaping.escape) : text;
  }

  #variable(name: string): Variable {
    const variable = this.#variables.findLast((one) => one.name === name);
    if (variable === undefined) throw new ExpansionError(`the variable "${name}" is not defined`);
    return variable;
  }
}

export function checkArity(name: string, { arity, isVariadic }: TemplateFunction, count: number): void {
  if (count < arity || (count > arity && !isVariadic))
    throw new UsageError(`${name} has ${count} arguments, and needs ${arity}`);
}

function stepsOf(value: Value): number {
  if (isMarked(value)) return stepsOf(value.text);
  if (typeof value === 'string') return value.length / CHARACTERS_PER_STEP;
  if (typeof value !== 'object' || value.kind === 'struct') return 0;
  return value.kind === 'map' ? Object.keys(value.entries).length : value.items.length / CHARACTERS_PER_STEP;
}

export function* elementsOf(collection: Value): Generator<readonly [Value, Value]> {
  if (collection === undefined) return;
  if (typeof collection === 'bigint') for (let i = 0n; i < collection; i++) yield [i, i];
  else if (typeof collection !== 'object' || collection.kind === 'struct' || collection.kind === 'text')
    throw wrongType('a list, a map or an integer', collection);
  else if (collection.kind === 'map') yield* sortedEntries(collection);
  else for (const [i, item] of collection.items.entries()) yield [BigInt(i), item];
}

export function memberOf(value: Value, name: string, args: readonly Value[]): Value {
  if (value === undefined) return undefined;
  const members = (typeof value === 'object' && value.members) || {};
  if (Object.hasOwn(members, name)) {
    const member = members[name];
    const arity = typeof member === 'function' ? member.length : 0;
    if (args.length === arity) return typeof member === 'function' ? member(...args) : member;
  }
  if (typeof value === 'object' && value.kind === 'map' && args.length === 0) return entryOf(value, name);
  const kind = args.length === 0 ? 'field' : `method with ${args.length} arguments`;
  throw new UsageError(`the type ${typeName(value)} has no ${kind} named ${name}`);
}
