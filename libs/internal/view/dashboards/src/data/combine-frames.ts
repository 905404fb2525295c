/** The transformations that make one frame of several. */
import {
  checkSize,
  findField,
  pickRows,
  rowsOf,
  sortedRows,
  TIME,
  VALUE,
  type Field,
  type Frame,
} from './frame.ts';
import type { Cell } from './reduce.ts';

/** Merges rows that agree in the columns that all frames have, unless one would overwrite a value. */
export function mergeFrames(frames: readonly Frame[]): Frame {
  const columns = [...Map.groupBy(frames.flat(), ({ name }) => name).values()].map(
    ([field]) => field as Field,
  );
  const filled = frames.filter((frame) => rowsOf(frame).length > 0);
  const shared = columns.filter(({ name }) =>
    filled.every((frame) => frame.some((field) => field.name === name)),
  );
  const merged: Map<string, Cell>[] = [];
  const byKey = new Map<string, Map<string, Cell>[]>();
  let comparisons = 0;
  for (const frame of filled) {
    // Rows merge only with the rows of earlier frames, so that one row can complete several.
    const added: [key: string, row: Map<string, Cell>][] = [];
    for (const at of rowsOf(frame)) {
      const cells = frame.map(({ name, values }) => [name, values[at] ?? null] as const);
      const row = new Map(cells);
      const key = JSON.stringify(shared.map(({ name }) => row.get(name)));
      const candidates = byKey.get(key) ?? [];
      comparisons += candidates.length;
      checkSize(comparisons, 1);
      const partners = candidates.filter((other) =>
        cells.every(([name, cell]) => Object.is(other.get(name) ?? cell, cell)),
      );
      for (const partner of partners) for (const [name, cell] of cells) partner.set(name, cell);
      if (partners.length === 0) added.push([key, row]);
    }
    for (const [key, row] of added) {
      const members = byKey.get(key) ?? [];
      members.push(row);
      byKey.set(key, members);
      merged.push(row);
    }
    checkSize(merged.length, columns.length);
  }
  return columns.map((field) => ({ ...field, values: merged.map((row) => row.get(field.name) ?? null) }));
}

/**
 * Joins frames by one column. If a key occurs twice in a frame, its last row counts. Columns with the same
 * name are numbered: `job 1`, `job 2`.
 */
export function joinFrames(frames: readonly Frame[], name: string, isInner = false): readonly Frame[] {
  const sides = frames.flatMap((frame) => {
    const key = findField(frame, name);
    // An empty result keeps its columns, so that the numbers of the other columns do not change.
    if (key === undefined && rowsOf(frame).length > 0) return [];
    return [
      {
        key,
        rows: new Map(key?.values.map((cell, row) => [cell, row])),
        rest: frame.filter((field) => field !== key),
      },
    ];
  });
  const key = sides.find((side) => side.key !== undefined)?.key;
  if (key === undefined || frames.length < 2) return frames;
  const all = [...new Set(sides.flatMap(({ rows }) => [...rows.keys()]))];
  const unsorted = isInner ? all.filter((cell) => sides.every(({ rows }) => rows.has(cell))) : all;
  const values = sortedRows({ ...key, values: unsorted }).map((row) => unsorted[row] ?? null);
  checkSize(values.length, sides.flatMap(({ rest }) => rest).length);
  const fields = sides.flatMap(({ rows, rest }) =>
    pickRows(
      rest,
      values.map((cell) => rows.get(cell)),
    ),
  );
  const namesakes = Map.groupBy(fields, (field) => field.name);
  const numbered = fields.map((field) => {
    const group = namesakes.get(field.name) ?? [];
    return group.length > 1 ? { ...field, name: `${field.name} ${group.indexOf(field) + 1}` } : field;
  });
  return [[{ ...key, values }, ...numbered]];
}

/** Lists every sample as a row of time, series name and value, newest first. */
export function seriesToRows(frames: readonly Frame[]): Frame {
  const rows = frames.flatMap((frame) => {
    const times = frame.find(({ type }) => type === 'time')?.values ?? [];
    const series = frame.filter(({ type }) => type === 'number');
    return series.flatMap(({ name, values }) =>
      values.map((value, at) => ({ time: times[at] ?? null, name, value })),
    );
  });
  rows.sort((a, b) => Number(b.time) - Number(a.time));
  return [
    { name: TIME, type: 'time', values: rows.map(({ time }) => time) },
    { name: 'Metric', type: 'text', values: rows.map(({ name }) => name) },
    { name: VALUE, type: 'number', values: rows.map(({ value }) => value) },
  ];
}
