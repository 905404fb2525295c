/** Aligns the series of a host's reports into rows. A row's schema has the keys that have its time. */
import { REPORTS_KEY, type BlockSeries, type FoundSeries } from '@ringwatch/history-blocks';
import { schemaOf, type Schema } from '@ringwatch/metrics';

export interface HostRow {
  /** The position in the series `REPORTS_KEY`. */
  readonly row: number;
  readonly schema: Schema;
  /** `width` numbers for each key. */
  readonly cells: Float64Array;
}

/** @param cellsOf returns `width` numbers for each row of a series. */
export function* alignRows(
  [reports, ...all]: readonly BlockSeries[],
  width: number,
  cellsOf: (series: BlockSeries) => Float64Array,
): Generator<HostRow> {
  if (reports?.id.key !== REPORTS_KEY) return;
  const cursors = all.map((series) => ({
    key: series.id.key,
    times: series.times,
    cells: cellsOf(series),
    next: 0,
  }));
  const memory = new Float64Array(cursors.reduce((sum, { cells }) => sum + cells.length, 0));
  let schema = schemaOf([]);
  let at = 0;
  for (let row = 0; row < reports.times.length; row++) {
    const time = reports.times[row] as number;
    const from = at;
    const keys: string[] = [];
    for (const cursor of cursors) {
      while ((cursor.times[cursor.next] ?? Infinity) < time) cursor.next++;
      if (cursor.times[cursor.next] !== time) continue;
      keys.push(cursor.key);
      for (let i = 0; i < width; i++) memory[at + i] = cursor.cells[cursor.next * width + i] as number;
      at += width;
    }
    if (keys.length !== schema.keys.length || keys.some((key, i) => key !== schema.keys[i]))
      schema = schemaOf(keys);
    yield { row, schema, cells: memory.subarray(from, at) };
  }
}

/** Returns one schema with the keys of all series, or none if the host has no report. */
export function unitedSchemas(found: readonly FoundSeries[]): Schema[] {
  return found.length === 0
    ? []
    : [schemaOf(found.map(({ id }) => id.key).filter((key) => key !== REPORTS_KEY))];
}
