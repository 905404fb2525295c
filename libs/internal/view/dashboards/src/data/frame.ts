/** A frame is a table of columns. Panels and transformations read frames, whatever the query's type. */
import { Fault } from '@ringwatch/kernel';
import { CELLS_MAX } from '../limits.ts';
import { patternTest } from '../pattern.ts';
import type { FieldMatch } from '../schema.ts';
import { reduceCells, type Cell } from './reduce.ts';

export type Labels = Readonly<Record<string, string>>;

export interface Field {
  readonly name: string;
  /** The name before a legend or a transformation replaced it. A match by name accepts both. */
  readonly origin?: string | undefined;
  readonly type: 'time' | 'number' | 'text';
  readonly values: readonly Cell[];
  readonly labels?: Labels | undefined;
  /** The id of the query that returned the field. */
  readonly query?: string;
}

/** All fields have the same length. */
export type Frame = readonly Field[];

export const TIME = 'Time';
export const VALUE = 'Value';

export function rowsOf(frame: Frame): number[] {
  return [...(frame[0]?.values.keys() ?? [])];
}

export function findField(frame: Frame, name: string): Field | undefined {
  return frame.find((field) => field.name === name) ?? frame.find(({ origin }) => origin === name);
}

/** Returns the given rows. An undefined row is empty. */
export function pickRows(frame: Frame, rows: readonly (number | undefined)[]): Frame {
  return frame.map((field) => ({ ...field, values: rows.map((row) => field.values[row ?? -1] ?? null) }));
}

export function renamed(field: Field, name: string | undefined): Field {
  return name === undefined ? field : { ...field, name, origin: field.origin ?? field.name };
}

export function labelOf(labels: Labels | undefined, name: string): string | undefined {
  return labels !== undefined && Object.hasOwn(labels, name) ? labels[name] : undefined;
}

export const COMPARISONS = {
  '==': (a, b) => String(a) === String(b),
  '!=': (a, b) => String(a) !== String(b),
  '<': (a, b) => a !== null && Number(a) < Number(b),
  '<=': (a, b) => a !== null && Number(a) <= Number(b),
  '>': (a, b) => a !== null && Number(a) > Number(b),
  '>=': (a, b) => a !== null && Number(a) >= Number(b),
} satisfies Record<string, (a: Cell, b: Cell) => boolean>;

function matchesValues(values: readonly Cell[], { only, reduced }: FieldMatch): boolean {
  const isMissing = (cell: Cell): boolean => cell === null || Number.isNaN(cell);
  if (only === 'missing' && values.every(isMissing)) return true;
  if (only === 'zero' && values.includes(0) && values.every((cell) => cell === 0 || isMissing(cell)))
    return true;
  if (reduced === undefined) return false;
  return COMPARISONS[reduced.operator](reduceCells(values, reduced.reducer), reduced.value);
}

export function fieldTest(match: FieldMatch): (field: Field) => boolean {
  const { names = [], pattern, query, type, except = false } = match;
  const matchesPattern = pattern === undefined ? () => false : patternTest(pattern);
  return (field) => {
    const isNamed = names.includes(field.name) || names.includes(field.origin ?? field.name);
    const isQueried = query !== undefined && field.query === query;
    const hasValues = field.type === 'number' && matchesValues(field.values, match);
    return (
      (isNamed || isQueried || hasValues || field.type === type || matchesPattern(field.name)) !== except
    );
  };
}

/** @throws {Fault} `resource_exhausted` if a table of this size is above the limit. */
export function checkSize(rows: number, columns: number): void {
  if (rows * columns <= CELLS_MAX) return;
  const detail = `cannot build a table of ${rows} × ${columns} cells: the limit is ${CELLS_MAX}`;
  throw new Fault('resource_exhausted', `${detail}; select fewer series, or use an instant query`);
}

const NATURAL = new Intl.Collator('en', { numeric: true });

/** Sorts rows by `field`. Missing values come last in both directions. */
export function sortedRows({ values }: Field, descending = false): number[] {
  const isMissing = (row: number): boolean => values[row] === null || Number.isNaN(values[row]);
  return [...values.keys()].sort((first, second) => {
    if (isMissing(first) || isMissing(second)) return Number(isMissing(first)) - Number(isMissing(second));
    const a = values[first];
    const b = values[second];
    const order =
      typeof a === 'number' && typeof b === 'number' ? a - b : NATURAL.compare(String(a), String(b));
    return descending ? -order : order;
  });
}
