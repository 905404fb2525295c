/** Selects the format of a report file by its name or extension. */
import { EXIT, Failure } from '@ringwatch/operator-client';
import { csvFormat } from './csv-format.ts';
import { ndjsonFormat } from './ndjson-format.ts';
import { parquetFormat } from './parquet-format.ts';
import type { ReportFormat } from './report-format.ts';
import { sourceOf, type FilePage, type ReadOptions } from './text-file.ts';

const FORMATS: ReadonlyMap<string, ReportFormat> = new Map([
  ['ndjson', ndjsonFormat],
  ['jsonl', ndjsonFormat],
  ['csv', csvFormat],
  ['parquet', parquetFormat],
]);

/** Returns the format called `name`, or else that of the file's extension. @throws {Failure} if unknown. */
export function formatOf(file: string, name?: string): ReportFormat {
  const extension = /\.(\w+)(\.gz)?$/i.exec(file)?.[1];
  const format = FORMATS.get((name ?? extension ?? '').toLowerCase());
  if (format !== undefined) return format;
  const problem = name === undefined ? `cannot infer the format of "${file}"` : `unknown format "${name}"`;
  throw new Failure(`${problem}: use --format ndjson, csv or parquet`, EXIT.usage);
}

/** Yields the reports of a file to import. @throws {Failure} also for a file without reports. */
export function readReports(
  file: string,
  options: ReadOptions & { readonly format?: string },
): AsyncIterable<FilePage> {
  const format = formatOf(file, options.format);
  const { host, metric, utcOffsetSeconds, labels } = options;
  const remedy = `for ${sourceOf(file)}`;
  if (format !== csvFormat && (host ?? metric ?? utcOffsetSeconds) !== undefined)
    throw new Failure(`--host, --metric and --utc-offset apply only to CSV; omit them ${remedy}`, EXIT.usage);
  if (format === ndjsonFormat && labels !== undefined)
    throw new Failure(`--labels applies only to CSV and Parquet; omit it ${remedy}`, EXIT.usage);
  async function* pages(): AsyncGenerator<FilePage> {
    let count = 0;
    for await (const page of format.decode(file, options)) {
      count += page.length;
      yield page;
    }
    if (count > 0) return;
    // A header or schema without rows is the export of an empty range.
    if (format === ndjsonFormat) throw new Failure(`${sourceOf(file)} is empty: there is nothing to import`);
    options.warn?.(`${sourceOf(file)} has no data rows`);
  }
  return pages();
}
