/**
 * Exports and imports reports and samples through the brokers' gRPC API, which covers every kind of store.
 */
import { createWriteStream } from 'node:fs';
import process from 'node:process';
import { pipeline } from 'node:stream/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { BrokerQueries, IngestStream } from '@ringwatch/broker-client';
import { SampleClient, type PushedSamples } from '@ringwatch/broker-client/internal';
import { silentLogger, toFault } from '@ringwatch/kernel';
import {
  dataForOutput,
  EXIT,
  Failure,
  plural,
  unixSeconds,
  type BrokerApi,
} from '@ringwatch/operator-client';
import { encodeSampleBatch } from '@ringwatch/samples';
import { ndjsonFormat } from '../report-files/ndjson-format.ts';
import { formatOf, readReports } from '../report-files/select-format.ts';
import { findHeldHistory } from './held-history.ts';
import type { ReadOptions } from '../report-files/text-file.ts';
import { publishExport } from './publish-export.ts';
import { importReports, type Imported } from './store-import.ts';
import { findDuplicates } from './stored-duplicates.ts';
import { StoredReports } from './stored-reports.ts';
import { StoredSamples } from './stored-samples.ts';

export interface ExportOptions {
  /** Unix seconds, ISO 8601 or `now-1h`. An absent bound is unlimited. */
  readonly from?: string | undefined;
  readonly to?: string | undefined;
  /** Glob of host ids. */
  readonly hosts: string;
  readonly metrics?: readonly string[];
  readonly format?: string;
  /** False leaves out imported series. */
  readonly samples?: boolean;
}

export interface Exported {
  readonly hosts: number;
  readonly reports: number;
  /** Absent if the export has none. */
  readonly samples?: number;
  readonly gaps: number;
  /** One sentence for each kind of selected data that the format cannot hold. Absent if there is none. */
  readonly omitted?: readonly string[];
}

/** For a whole call; an attempt gets a third. A broker may take seconds to read a page of the history. */
const DEADLINE_MS = 60_000;
/** Unix seconds, after every report. */
const END_OF_TIME = 1e11;
const PUSH_RETRY_MS = 1_000;

/** Writes to `file`, or to standard output for `-`. The file gets its name only when it is complete. */
export async function exportReports(
  broker: BrokerApi,
  file: string,
  { hosts, metrics = [], ...options }: ExportOptions,
): Promise<Exported> {
  const format = formatOf(file, options.format);
  const nowMs = Date.now();
  const from = options.from === undefined ? 0 : unixSeconds(options.from, nowMs);
  const to = options.to === undefined ? END_OF_TIME : unixSeconds(options.to, nowMs);
  if (from >= to) throw new Failure('--start must be earlier than --end', EXIT.usage);
  const link = await broker.link();
  const held = await findHeldHistory(broker);
  if (held !== undefined) log(`warning: the export may lack ${held.description}`);
  const queries = new BrokerQueries({ ...link, deadlineMs: DEADLINE_MS, triesAllBrokers: true });
  const stored = new StoredReports(queries, { hosts, from, to, metrics }, log);
  const series = new StoredSamples(queries, { hosts, from, to, metrics }, log);
  const omitted: string[] = [];
  async function* parts(): AsyncGenerator<string | Uint8Array> {
    yield* format.encode(stored.pages());
    if (options.samples === false) return;
    if (format !== ndjsonFormat) {
      omitted.push(...(await listOmitted(series)));
      return;
    }
    for await (const lines of series.lines()) yield `${lines.join('\n')}\n`;
  }
  try {
    const content = parts();
    if (file === '-')
      await pipeline(dataForOutput(content, process.stdout.isTTY), process.stdout, { end: false });
    else await pipeline(content, createWriteStream(`${file}.part`, { flush: true, mode: 0o600 }));
  } finally {
    queries.close();
  }
  for (const sentence of omitted) log(sentence);
  const { samples } = series;
  const gaps = stored.gaps.count + series.gaps.count;
  if (file !== '-') {
    const previous = await publishExport(`${file}.part`, file);
    if (previous !== undefined)
      log(`the export is smaller than the earlier file, which is kept as ${previous}`);
  }
  return {
    hosts: stored.hosts,
    reports: stored.reports,
    ...(samples > 0 && { samples }),
    gaps,
    ...(omitted.length > 0 && { omitted }),
  };
}

/** A row of CSV or Parquet is imported as part of a report, so these formats cannot hold samples. */
async function listOmitted(series: StoredSamples): Promise<string[]> {
  const { length } = await series.hosts();
  if (length === 0) return [];
  return [`the imported series of ${plural(length, 'host')} are not exported; use --format ndjson`];
}

export async function importFile(
  broker: BrokerApi,
  file: string,
  rate: number | undefined,
  options: ReadOptions & { readonly format?: string },
): Promise<Imported> {
  const pages = readReports(file, { ...options, warn: log });
  return send(broker, pages, rate, await mayImport(broker));
}

/** Returns false for a client without the right `operate`, and for the brokers of release 0.5.0. */
async function mayImport(broker: BrokerApi): Promise<boolean> {
  const client = new SampleClient({ ...(await broker.link()), key: 'ringwatch', imports: true });
  try {
    await pushSamples(client, encodeSampleBatch([], []));
    return true;
  } catch (error) {
    if (['permission_denied', 'unauthenticated', 'unimplemented'].includes(toFault(error).code)) return false;
    throw error;
  } finally {
    client.close();
  }
}

export function log(line: string): void {
  process.stderr.write(`${line}\n`);
}

/** @param imports whether to use `ImportService`. */
export async function send(
  broker: BrokerApi,
  pages: AsyncIterable<readonly unknown[]>,
  rate: number | undefined,
  imports = false,
): Promise<Imported> {
  // The stream retries indefinitely, so each failure is printed.
  const warn = (fields: object): void => {
    const { detail = 'lost the connection to a broker' } = fields as { readonly detail?: string };
    log(`${detail}; trying again`);
  };
  const link = await broker.link();
  const ingest = new IngestStream({ ...link, key: 'ringwatch', imports, logger: { ...silentLogger, warn } });
  const queries = new BrokerQueries({ ...link, deadlineMs: DEADLINE_MS });
  const samples = new SampleClient({ ...link, key: 'ringwatch', imports, exported: true });
  try {
    return await importReports(pages, {
      ingest,
      pushSamples: (batch) => pushSamples(samples, batch),
      rate,
      isOperator: imports,
      log,
      findDuplicates: (conflicts) => findDuplicates(queries, conflicts),
    });
  } finally {
    queries.close();
    ingest.close();
    samples.close();
  }
}

/** Retries temporary failures indefinitely, as the stream of reports does. */
export async function pushSamples(client: SampleClient, batch: Buffer): Promise<PushedSamples> {
  for (;;) {
    try {
      return await client.send(batch, new AbortController().signal);
    } catch (error) {
      const { code, retryable, detail, retryAfterMs = PUSH_RETRY_MS } = toFault(error);
      if (!retryable && code !== 'deadline_exceeded') throw error;
      log(`${detail}; trying again`);
      await delay(retryAfterMs);
    }
  }
}
