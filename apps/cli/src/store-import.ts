/**
 * `ringwatch store import`: sends the reports of a file to the brokers.
 *
 * 1. Reports are sent in the order of the file, each batch when the outcome of the one before is known: a
 *    host's are in the order of time when they are so in the file.
 * 2. It can be ended anywhere and begun again: what brokers have already is only counted.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { BATCH_REPORTS_MAX, type IngestStream } from '@ringwatch/broker-client';
import { Fault } from '@ringwatch/kernel';
import { JsonReportDecoder, LIMITS_CEILING, SchemaTable, type Report } from '@ringwatch/metrics';
import { eachSecond } from './each-second.ts';

export interface ImportOptions {
  readonly ingest: Pick<IngestStream, 'send'>;
  /** Reports a second at most; default: as fast as brokers take them. */
  readonly rate?: number;
  /** Takes once a second how far it is, and what may be done about refusals. */
  readonly tell: (line: string) => void;
}

export interface Imported {
  /** Stored for the first time. */
  readonly accepted: number;
  readonly duplicates: number;
  /** Stored in the history only, unless that had another one of the same time. */
  readonly late: number;
  readonly refused: number;
  /** In the order in which they came up. */
  readonly reasons: readonly RefusalReason[];
}

interface RefusalReason {
  /** As docs/reference/ingest-api.md lists them. */
  readonly reason: string;
  readonly count: number;
  /** Of the first one. */
  readonly detail: string;
}

const YEAR_MS = 365 * 86_400_000;
const A_MILLION = 1_000_000;
/** What settings of brokers allow the most of what is refused for a reason. */
const SETTINGS: Readonly<Record<string, object>> = {
  timestamp_too_old: { historyRetentionMs: YEAR_MS, limits: { pastMaxMs: YEAR_MS } },
  new_hosts_quota: { limits: { newHostsPerHourMax: A_MILLION } },
  new_schemas_quota: { limits: { newSchemasPerHostHourMax: A_MILLION } },
};

/**
 * @param pages what is to be reports, as a file has it.
 * @returns the outcome of all of them.
 */
export async function importReports(
  pages: AsyncIterable<readonly unknown[]>,
  { ingest, rate = Infinity, tell }: ImportOptions,
): Promise<Imported> {
  const decoder = new JsonReportDecoder(new SchemaTable(), () => LIMITS_CEILING);
  const refusals = new Refusals(tell);
  const progress = eachSecond(tell);
  const sum = { accepted: 0, duplicates: 0, late: 0 };
  const send = async (batch: readonly Report[]): Promise<void> => {
    const [result] = await Promise.all([ingest.send(batch), delay((batch.length * 1_000) / rate)]);
    sum.accepted += result.accepted - result.late;
    sum.duplicates += result.duplicates;
    sum.late += result.late;
    for (const { fault } of result.refusals) refusals.add(fault);
    progress(() => `${sum.accepted + sum.duplicates + sum.late + refusals.count} reports`);
  };
  const size = Math.min(Math.ceil(rate), BATCH_REPORTS_MAX);
  let batch: Report[] = [];
  for await (const page of pages) {
    for (const item of page) {
      const report = decoded(decoder, item);
      if (report instanceof Fault) refusals.add(report);
      else if (batch.push(report) === size) {
        await send(batch);
        batch = [];
      }
    }
  }
  if (batch.length > 0) await send(batch);
  return { ...sum, refused: refusals.count, reasons: refusals.reasons };
}

function decoded(decoder: JsonReportDecoder, item: unknown): Report | Fault {
  try {
    return { ...decoder.decode(item), late: false }; // Only brokers say so.
  } catch (error) {
    if (error instanceof Fault) return error;
    throw error;
  }
}

/** Counts refusals by reason, and says once how brokers are set to take more. */
class Refusals {
  readonly #byReason = new Map<string, { count: number; readonly detail: string }>();
  readonly #tell: (line: string) => void;
  count = 0;

  constructor(tell: (line: string) => void) {
    this.#tell = tell;
  }

  get reasons(): readonly RefusalReason[] {
    return Array.from(this.#byReason, ([reason, said]) => ({ reason, ...said }));
  }

  add({ reason, detail }: Fault): void {
    this.count++;
    const known = this.#byReason.get(reason);
    if (known !== undefined) {
      known.count++;
      return;
    }
    this.#byReason.set(reason, { count: 1, detail });
    const settings = SETTINGS[reason];
    if (settings !== undefined) this.#tell(`${reason}: ${detail}. ${settingText(settings)}`);
  }
}

function settingText(settings: object): string {
  return [
    'Brokers take more when they are set to, up to:',
    '  curl -X PUT http://127.0.0.1:7201/api/v1/config/brokers/settings \\',
    `    -H 'content-type: application/json' -d '${JSON.stringify(settings)}'`,
    'The document is replaced: add what else it has. Then begin again.',
  ].join('\n');
}
