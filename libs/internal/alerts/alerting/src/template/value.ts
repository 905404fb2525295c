/** The Go values of a template. A number is a `float64`, a bigint an `int`, and undefined is nil. */
import { compareText } from '@ringwatch/promql';
import type { AlertLabels } from '../rule.ts';

export type Value = string | number | bigint | boolean | undefined | GoMap | GoList | GoStruct;

/** Fields and methods. */
type Members = Readonly<Record<string, Value | ((...args: Value[]) => Value)>>;

export interface GoMap {
  readonly kind: 'map';
  readonly type: string;
  readonly entries: Readonly<Record<string, Value>>;
  /** The value of an absent key. */
  readonly zero: Value;
  readonly members?: Members;
}

export interface GoList {
  readonly kind: 'list';
  readonly type: string;
  readonly items: readonly Value[];
  readonly members?: Members;
}

export interface GoStruct {
  readonly kind: 'struct';
  readonly type: string;
  readonly members: Members;
  /** The result of its `String` method. */
  readonly text?: string;
  /** Of a time or a duration. */
  readonly nanoseconds?: bigint;
}

export const TEXT_CHARS_MAX = 16_384;

/** Ends the expansion of a template. */
export class ExpansionError extends Error {}

export class OutputLimitError extends ExpansionError {}

export function bounded(text: string): string {
  if (text.length <= TEXT_CHARS_MAX) return text;
  throw new OutputLimitError(`the output exceeds the limit of ${TEXT_CHARS_MAX} characters`);
}

export function labelMap(entries: AlertLabels): GoMap {
  return { kind: 'map', type: 'map[string]string', entries, zero: '' };
}

export function entryOf({ entries, zero }: GoMap, key: string): Value {
  return Object.hasOwn(entries, key) ? entries[key] : zero;
}

export function sortedEntries({ entries }: GoMap): [string, Value][] {
  return Object.entries(entries).sort(([a], [b]) => compareText(a, b));
}

export function typeName(value: Value): string {
  if (typeof value === 'object') return value.type;
  if (typeof value === 'number') return 'float64';
  if (typeof value === 'bigint') return 'int';
  if (typeof value === 'boolean') return 'bool';
  return value === undefined ? '<nil>' : 'string';
}

export function isTrue(value: Value): boolean {
  if (typeof value === 'number') return value !== 0;
  if (typeof value !== 'object') return Boolean(value);
  if (value.kind === 'struct') return true;
  return (value.kind === 'map' ? Object.keys(value.entries) : value.items).length > 0;
}

export function wrongType(expected: string, value: Value): ExpansionError {
  return new ExpansionError(`expected ${expected}, but found a value of type ${typeName(value)}`);
}

export function stringOf(value: Value): string {
  if (typeof value !== 'string') throw wrongType('a string', value);
  return value;
}
