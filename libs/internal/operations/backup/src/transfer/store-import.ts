/**
 * `ringwatch store import`: sends the reports and samples of a file to the brokers.
 *
 * 1. Reports are sent in the order of the pages, and each batch waits for the previous one's acknowledgement.
 * 2. An import is idempotent: it can be interrupted and run again, and stored reports count as duplicates.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { BATCH_REPORTS_MAX, type IngestStream } from '@ringwatch/broker-client';
import { Fault } from '@ringwatch/kernel';
import { JsonReportDecoder, LIMITS_CEILING, SchemaTable, type Report } from '@ringwatch/metrics';
import { plural, throttleProgress } from '@ringwatch/operator-client';
import { isSampleLine } from '@ringwatch/samples';
import type { FilePage } from '../report-files/text-file.ts';
import { SampleImport, type SampleImportOptions } from './sample-import.ts';

export interface ImportOptions {
  readonly ingest: Pick<IngestStream, 'send'>;
  readonly pushSamples: SampleImportOptions['push'];
  /** Returns the conflicting reports that count as duplicates, because their values are stored. */
  readonly findDuplicates?: (conflicts: readonly Report[]) => Promise<ReadonlySet<Report>>;
  /** Maximum reports, or lines of samples, per second. Default: unlimited. */
  readonly rate?: number;
  /** Whether the brokers accept data of any age within the retention. Default: false. */
  readonly isOperator?: boolean;
  /** Receives a progress line every second, and remedies for refusals. */
  readonly log: (line: string) => void;
}

export interface Imported {
  /** Stored for the first time. */
  readonly accepted: number;
  readonly duplicates: number;
  /** Stored in the history only, unless it already had a report with that time. */
  readonly late: number;
  /** Accepted samples, including those that were already stored. Absent if the input has none. */
  readonly samples?: number;
  /** Reports, samples and malformed lines of samples. */
  readonly refused: number;
  /** In order of first occurrence. */
  readonly reasons: readonly RefusalReason[];
}

interface RefusalReason {
  /** As docs/reference/ingest-api.md lists them. */
  readonly reason: string;
  readonly count: number;
  /** The detail of the first refusal. */
  readonly detail: string;
}

/** Returns the step that prevents a refusal, if there is one. */
function findRemedy(reason: string, isOperator: boolean): string | undefined {
  const set = (setting: string): string => `Run "ringwatch config set brokers/settings ${setting}"`;
  if (reason === 'new_hosts_quota') return set('limits.newHostsPerHourMax=COUNT');
  if (reason === 'new_schemas_quota') return set('limits.newSchemasPerHostHourMax=COUNT');
  if (reason !== 'timestamp_too_old') return undefined;
  return isOperator ? set('historyRetentionMs=DURATION') : 'Use a client with the right "operate"';
}

/**
 * @param pages unvalidated reports and lines of samples from a file.
 * @returns the totals of the import.
 */
export async function importReports(
  pages: AsyncIterable<FilePage>,
  { ingest, pushSamples, findDuplicates, rate = Infinity, isOperator = false, log }: ImportOptions,
): Promise<Imported> {
  const decoder = new JsonReportDecoder(new SchemaTable(), () => LIMITS_CEILING);
  const refusals = new Refusals(log, isOperator);
  const progress = throttleProgress(log);
  const sum = { accepted: 0, duplicates: 0, late: 0 };
  const samples = new SampleImport({ push: pushSamples, rate, onRefused: (...all) => refusals.add(...all) });
  const lines = new WeakMap<Report, number | undefined>();
  const send = async (batch: readonly Report[]): Promise<void> => {
    const [result] = await Promise.all([ingest.send(batch), delay((batch.length * 1_000) / rate)]);
    sum.accepted += result.accepted - result.late;
    sum.duplicates += result.duplicates;
    sum.late += result.late;
    const conflicts = result.refusals.filter(({ fault }) => fault.reason === 'conflict');
    const stored = await findDuplicates?.(conflicts.map(({ report }) => report));
    for (const { fault, report } of result.refusals) {
      if (stored?.has(report) === true) sum.duplicates++;
      else refusals.add(fault, lines.get(report));
    }
    progress(() => plural(sum.accepted + sum.duplicates + sum.late + refusals.count, 'report'));
  };
  const size = Math.min(Math.ceil(rate), BATCH_REPORTS_MAX);
  let batch: Report[] = [];
  for await (const page of pages) {
    for (const [i, item] of page.entries()) {
      if (isSampleLine(item)) {
        await samples.add(item, page.lines?.[i]);
        progress(() => plural(samples.accepted ?? 0, 'sample'));
        continue;
      }
      const report = decoded(decoder, item);
      if (report instanceof Fault) {
        refusals.add(report, page.lines?.[i]);
        continue;
      }
      lines.set(report, page.lines?.[i]);
      if (batch.push(report) === size) {
        await send(batch);
        batch = [];
      }
    }
  }
  if (batch.length > 0) await send(batch);
  await samples.flush();
  const ofSamples = samples.accepted !== undefined && { samples: samples.accepted };
  return { ...sum, ...ofSamples, refused: refusals.count, reasons: refusals.reasons };
}

function decoded(decoder: JsonReportDecoder, item: unknown): Report | Fault {
  try {
    return { ...decoder.decode(item), late: false }; // Only brokers mark a report as late.
  } catch (error) {
    if (error instanceof Fault) return error;
    throw error;
  }
}

/** Counts refusals by reason, and prints the remedy for each reason once. */
class Refusals {
  readonly #byReason = new Map<string, { count: number; readonly detail: string }>();
  readonly #log: (line: string) => void;
  readonly #isOperator: boolean;
  count = 0;

  constructor(log: (line: string) => void, isOperator: boolean) {
    this.#log = log;
    this.#isOperator = isOperator;
  }

  get reasons(): readonly RefusalReason[] {
    return Array.from(this.#byReason, ([reason, totals]) => ({ reason, ...totals }));
  }

  add({ reason, detail }: Fault, line: number | undefined, count = 1): void {
    this.count += count;
    const known = this.#byReason.get(reason);
    if (known !== undefined) {
      known.count += count;
      return;
    }
    this.#byReason.set(reason, { count, detail: line === undefined ? detail : `line ${line}: ${detail}` });
    const remedy = findRemedy(reason, this.#isOperator);
    if (remedy !== undefined) this.#log(`${reason}: ${detail}. ${remedy}, and repeat the import.`);
  }
}
