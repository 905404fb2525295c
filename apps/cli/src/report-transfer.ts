/** Exports and imports reports through the brokers' gRPC API, so it works with every kind of store. */
import { createWriteStream } from 'node:fs';
import { rename } from 'node:fs/promises';
import process from 'node:process';
import { pipeline } from 'node:stream/promises';
import { BrokerQueries, IngestStream } from '@ringwatch/broker-client';
import { silentLogger } from '@ringwatch/kernel';
import { EXIT, Failure, type BrokerApi } from './broker-api.ts';
import { formatOf, readReports } from './report-files/report-format.ts';
import type { ReadOptions } from './report-files/text-file.ts';
import { importReports, type Imported } from './store-import.ts';
import { findDuplicates } from './stored-duplicates.ts';
import { StoredReports, type ReportSelection } from './stored-reports.ts';
import { dataForOutput } from './terminal.ts';
import { unixSeconds } from './unix-seconds.ts';

export interface ExportOptions {
  /** Unix seconds, ISO 8601 or `now-1h`. An absent bound is unlimited. */
  readonly from?: string;
  readonly to?: string;
  /** Glob of host ids. */
  readonly hosts: string;
  readonly metrics?: readonly string[];
  readonly format?: string;
}

/** For a whole call; an attempt gets a third. A broker may take seconds to read a page of the history. */
const DEADLINE_MS = 60_000;
/** Unix seconds, after every report. */
const END_OF_TIME = 1e11;

/**
 * Writes reports to `file`, or to standard output for `-`. The file gets its name only when it is complete.
 * @returns the totals and gaps of the export.
 */
export async function exportReports(
  broker: BrokerApi,
  file: string,
  { hosts, metrics = [], ...options }: ExportOptions,
): Promise<StoredReports> {
  const format = formatOf(file, options.format);
  const nowMs = Date.now();
  const from = options.from === undefined ? 0 : unixSeconds(options.from, nowMs);
  const to = options.to === undefined ? END_OF_TIME : unixSeconds(options.to, nowMs);
  if (from >= to) throw new Failure('--from must be earlier than --to', EXIT.usage);
  return withStored(broker, { hosts, from, to, metrics }, async (stored) => {
    const content = format.encode(stored.pages());
    if (file === '-')
      await pipeline(dataForOutput(content, process.stdout.isTTY), process.stdout, { end: false });
    else {
      await pipeline(content, createWriteStream(`${file}.part`, { flush: true }));
      await rename(`${file}.part`, file);
    }
    return stored;
  });
}

export async function importFile(
  broker: BrokerApi,
  file: string,
  rate: number | undefined,
  options: ReadOptions & { readonly format?: string },
): Promise<Imported> {
  return send(broker, readReports(file, { ...options, warn: log }), rate);
}

export function log(line: string): void {
  process.stderr.write(`${line}\n`);
}

async function withStored<R>(
  broker: BrokerApi,
  wanted: ReportSelection,
  use: (stored: StoredReports) => Promise<R>,
): Promise<R> {
  const queries = new BrokerQueries({ ...(await broker.link()), deadlineMs: DEADLINE_MS });
  try {
    return await use(new StoredReports(queries, wanted, log));
  } finally {
    queries.close();
  }
}

export async function send(
  broker: BrokerApi,
  pages: AsyncIterable<readonly unknown[]>,
  rate: number | undefined,
): Promise<Imported> {
  // The stream retries indefinitely, so each failure is printed.
  const warn = (fields: object): void => {
    const { detail = 'lost the connection to a broker' } = fields as { readonly detail?: string };
    log(`${detail}; trying again`);
  };
  const link = await broker.link();
  const ingest = new IngestStream({ ...link, key: 'ringwatch', logger: { ...silentLogger, warn } });
  const queries = new BrokerQueries({ ...link, deadlineMs: DEADLINE_MS });
  try {
    return await importReports(pages, {
      ingest,
      rate,
      log,
      findDuplicates: (conflicts) => findDuplicates(queries, conflicts),
    });
  } finally {
    queries.close();
    ingest.close();
  }
}
