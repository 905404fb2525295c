/**
 * Parses untrusted JSON and NDJSON.
 *
 * 1. Depth and item counts are checked before `JSON.parse` allocates anything.
 * 2. Syntax and limit errors name the line and column, and never quote the input.
 * 3. The key `__proto__` is refused, because merging such an object would replace a prototype.
 */
import { Fault } from '../fault.ts';
import { DEFAULT_JSON_LIMITS, findExceededLimit, type JsonLimits } from './json-limits.ts';
import { findSyntaxError } from './json-syntax.ts';
import { positionAfter } from './text-position.ts';

export interface JsonOptions {
  /** Names the input in errors: a path, or "the request body". */
  readonly source: string;
  /** Default: {@link DEFAULT_JSON_LIMITS}. */
  readonly limits?: JsonLimits;
  /** The line of the source on which the text starts. Default: 1. */
  readonly firstLine?: number;
  /** Replaces the reason of every fault, for protocols that have one reason for all malformed input. */
  readonly reason?: string;
  /** Skips the check for `__proto__`, for callers that validate every key themselves. */
  readonly allowsProtoKey?: boolean;
}

/** Each character of the key is either literal or written as an escape. */
const MAY_HAVE_PROTO_KEY = /__proto__|\\u00[5-7]/;

const LIMIT_UNITS = {
  depthMax: 'levels of nesting',
  itemsMax: 'items',
  containersMax: 'arrays and objects',
  lengthMax: 'items in one array or object',
} as const;

/**
 * @throws {Fault} `invalid_argument`, reason `malformed_json`, `too_deep`, `too_many_items` or
 *   `reserved_key`.
 */
export function parseJson(text: string, options: JsonOptions): unknown {
  checkLimits(text, options);
  return parseRange(text, 0, text.length, options);
}

/**
 * Parses one value per line and skips blank lines. The limits apply to all lines together.
 * @throws {Fault} as {@link parseJson}, also if there is no value.
 */
export function parseJsonLines(text: string, options: JsonOptions): unknown[] {
  const { records, ...limits } = options.limits ?? DEFAULT_JSON_LIMITS;
  const values: unknown[] = [];
  checkLimits(text, { ...options, limits });
  // `\S` also skips the BOM of a concatenated file.
  for (const { 0: line, index } of text.matchAll(/\S[^\r\n]*/g)) {
    if (values.length === records?.max) throw records.fault();
    if (values.length === limits.lengthMax) throw limitFault(text, index, 'lengthMax', options);
    values.push(parseRange(text, index, index + line.length, options));
  }
  if (values.length === 0) throw refusal('malformed_json', 'is empty', options);
  return values;
}

function checkLimits(text: string, options: JsonOptions): void {
  const { limits = DEFAULT_JSON_LIMITS } = options;
  const exceeded = findExceededLimit(text, limits);
  if (exceeded === undefined) return;
  const { limit, offset } = exceeded;
  if (limit !== 'records') throw limitFault(text, offset, limit, options);
  if (limits.records !== undefined) throw limits.records.fault();
}

function parseRange(text: string, start: number, end: number, options: JsonOptions): unknown {
  const json = text.slice(start, end);
  let value: unknown;
  try {
    value = JSON.parse(json);
  } catch (error) {
    const syntax = findSyntaxError(json);
    if (syntax === undefined) throw error;
    const position = locate(text, start + syntax.offset, options);
    throw refusal('malformed_json', `is not valid JSON at ${position}: ${syntax.problem}`, options);
  }
  if (options.allowsProtoKey === true) return value;
  if (MAY_HAVE_PROTO_KEY.test(json) && hasProtoKey(value))
    throw refusal('reserved_key', 'has the reserved key __proto__; rename it', options);
  return value;
}

/** The depth limit bounds the recursion. */
function hasProtoKey(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false;
  return Object.hasOwn(value, '__proto__') || Object.values(value).some(hasProtoKey);
}

function limitFault(
  text: string,
  offset: number,
  limit: keyof typeof LIMIT_UNITS,
  options: JsonOptions,
): Fault {
  const max = (options.limits ?? DEFAULT_JSON_LIMITS)[limit];
  const problem = `exceeds the limit of ${max} ${LIMIT_UNITS[limit]} at ${locate(text, offset, options)}`;
  return refusal(limit === 'depthMax' ? 'too_deep' : 'too_many_items', problem, options);
}

function locate(text: string, offset: number, { firstLine = 1 }: JsonOptions): string {
  const { line, column } = positionAfter(text.slice(0, offset), firstLine);
  return `line ${line}, column ${column}`;
}

function refusal(reason: string, problem: string, options: JsonOptions): Fault {
  return new Fault('invalid_argument', `${options.source} ${problem}`, { reason: options.reason ?? reason });
}
