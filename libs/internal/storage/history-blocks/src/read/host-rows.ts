/** Aligns the series of a host's reports into rows. A row's schema has the keys that have its time. */
import { decodeLabels, schemaOf, type Report, type Schema } from '@ringwatch/metrics';
import { columnOf, REPORTS_KEY, type BlockSeries } from '../format/series.ts';
import type { FoundSeries } from './block-scan.ts';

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

/** Yields the reports that the raw series of one host consist of. */
export function* toReports(all: readonly BlockSeries[]): Generator<Report> {
  const [first] = all;
  if (first === undefined) return;
  const { id, times, columns, texts = [] } = first;
  const labelSets = new Map(
    [...new Set(texts)].map((text) => [text, text === '' ? undefined : decodeLabels(Buffer.from(text))]),
  );
  for (const { row, schema, cells } of alignRows(all, 1, (series) => columnOf(series, 0))) {
    yield {
      hostId: id.hostId,
      timestamp: times[row] as number,
      intervalMs: columns[0]?.[row] ?? 0,
      labels: labelSets.get(texts[row] ?? ''),
      schema,
      values: Buffer.from(cells.buffer, cells.byteOffset, cells.byteLength),
      late: columns[1]?.[row] === 1,
    };
  }
}

/** Returns one schema with the keys of all series, or none if the host has no report. */
export function unitedSchemas(found: readonly FoundSeries[]): Schema[] {
  return found.length === 0
    ? []
    : [schemaOf(found.map(({ id }) => id.key).filter((key) => key !== REPORTS_KEY))];
}
