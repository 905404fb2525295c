/** CSV with one row per value. Export follows RFC 4180, with line feeds. Import also reads other dialects. */
import { valueAt, type Report, type Schema } from '@ringwatch/metrics';
import { textCell } from '@ringwatch/kernel/text';
import { hostAndTimeCells, valueCell } from './csv-cells.ts';
import { findHeader, HEADER, HEADER_SEARCH_CHARS } from './csv-header.ts';
import { csvRecords } from './csv-records.ts';
import { CsvRows } from './csv-rows.ts';
import { reportsOfRows, type MetricRow, type RowSource } from './metric-rows.ts';
import type { ReportFormat } from './report-format.ts';
import { peek, sourceOf, textOf, textParts, type ReadOptions } from './text-file.ts';

export const csvFormat: ReportFormat = {
  async *encode(pages) {
    yield `${HEADER}\n`;
    yield* textParts(pages, linesOfReport);
  },

  decode(file, options = {}) {
    const rowSource = { source: sourceOf(file), unit: 'line' } as const;
    return reportsOfRows(rowsOf(textOf(file, options), rowSource, options), rowSource);
  },
};

/** Many reports share a schema, so its cells are cached. */
const keyCells = new WeakMap<Schema, readonly string[]>();

function linesOfReport(report: Report): string {
  const { hostId, timestamp, schema } = report;
  const keys = keyCells.getOrInsertComputed(schema, () => schema.keys.map(textCell));
  const head = hostAndTimeCells(hostId, timestamp);
  let lines = '';
  for (const [i, key] of keys.entries()) {
    const value = valueAt(report, i);
    if (!Number.isNaN(value)) lines += `${head},${key},${valueCell(value)}\n`;
  }
  return lines;
}

async function* rowsOf(
  text: AsyncIterable<string>,
  file: RowSource,
  options: ReadOptions,
): AsyncGenerator<readonly MetricRow[]> {
  const { head, all } = await peek(text, HEADER_SEARCH_CHARS);
  const header = findHeader(head.join('').slice(0, HEADER_SEARCH_CHARS), file.source);
  const rows = new CsvRows(header, file, options);
  for await (const records of csvRecords(all, header, file.source)) yield rows.parse(records);
  rows.finish();
}
