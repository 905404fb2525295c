/** The single values that stat, gauge, bar gauge and pie panels show. */
import type { Panel } from '../schema.ts';
import type { StyledField, StyledFrame } from './field-style.ts';
import { fieldTest } from './frame.ts';
import { reduceCells, type Cell } from './reduce.ts';

export interface Reading {
  readonly name: string;
  readonly value: Cell;
  readonly field: StyledField;
  /** The source of the value, for data links. A reduced value has the last row. */
  readonly frame: StyledFrame;
  readonly row: number;
}

export function readingsOf(
  frames: readonly StyledFrame[],
  { reduce = 'lastNumber', fields }: Panel,
): Reading[] {
  const isShown = fieldTest(fields ?? { type: 'number' });
  return frames.flatMap((frame) => {
    const shown = frame.filter((field) => isShown(field) && field.values.length > 0);
    if (reduce !== 'rows')
      return shown.map((field) => ({
        name: field.name,
        value: reduceCells(field.values, reduce),
        field,
        frame,
        row: field.values.length - 1,
      }));
    const texts = frame.filter((field) => field.type === 'text' && !shown.includes(field));
    return shown.flatMap((field) =>
      field.values.map((value, row) => {
        const parts = texts.map(({ values }) => values[row]);
        if (parts.length === 0 || shown.length > 1) parts.push(field.name);
        return { name: parts.join(' '), value, field, frame, row };
      }),
    );
  });
}
