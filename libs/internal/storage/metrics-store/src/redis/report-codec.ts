/**
 * Encodes a report for its Redis hash. Any tool can read the `json` codec. The `columns` codec is smaller and
 * faster, but needs the report's schema.
 */
import { Fault, toFault } from '@ringwatch/kernel';
import {
  columnsSchemaHash,
  decodeColumns,
  encodeColumns,
  encodeJsonReport,
  JsonReportDecoder,
  LIMITS_CEILING,
  upgradeMetrics,
  upgradeReport,
  type PlainReport,
  type Report,
} from '@ringwatch/metrics';
import type { KeyedCommand } from '@ringwatch/redis-client';
import type { StoredReport } from '@ringwatch/redis-keyspace';
import type { RedisSchemas } from './redis-schemas.ts';

export type CodecName = 'json' | 'columns';

export class ReportCodec {
  readonly #json: JsonReportDecoder;

  constructor(
    private readonly nameOf: (hostId: string) => CodecName,
    private readonly schemas: RedisSchemas,
  ) {
    this.#json = new JsonReportDecoder(schemas.table, () => LIMITS_CEILING);
  }

  encode(report: Report): StoredReport {
    const codec = this.nameOf(report.hostId);
    const data = codec === 'json' ? encodeJsonReport(report) : encodeColumns(report);
    return { timestamp: report.timestamp, codec, data };
  }

  /**
   * @throws {Fault} `unimplemented` for an unknown codec, `data_loss` for unreadable data or a lost schema.
   */
  async decode(hostId: string, codec: string, data: Buffer): Promise<Report> {
    switch (codec) {
      case 'json':
        return this.#decodeJson(JSON.parse(data.toString()));
      case 'columns':
        return upgradeReport(decodeColumns(hostId, data, await this.schemas.get(columnsSchemaHash(data))));
    }
    throw new Fault('unimplemented', `codec ${codec} is unknown`);
  }

  /** A report of the legacy broker may have keys that the decoder refuses: they are upgraded first. */
  #decodeJson(stored: unknown): Report {
    try {
      return this.#json.decode(stored);
    } catch (error) {
      if (!(error instanceof Fault && error.reason.startsWith('series_key_'))) throw error;
      const report = stored as PlainReport;
      return this.#json.decode({ ...report, metrics: upgradeMetrics(report.metrics) });
    }
  }

  /** Like {@link decode}, but returns a permanent fault, which names `key`, instead of throwing it. */
  async read(hostId: string, key: string, codec: string, data: Buffer): Promise<Report | Fault> {
    try {
      return await this.decode(hostId, codec, data);
    } catch (error) {
      if (error instanceof Fault && error.retryable) throw error;
      return unreadable(key, error);
    }
  }

  /** Returns the writes for the schemas that `reports` need. See {@link RedisSchemas.writesFor}. */
  schemasFor(reports: readonly Report[]): { commands: readonly KeyedCommand[]; written: () => void } {
    const needed = reports.filter(({ hostId }) => this.nameOf(hostId) !== 'json');
    return this.schemas.writesFor(needed.map(({ schema }) => schema));
  }
}

/** The fault for a report that was edited externally or lost its schema: `data_loss` or `unimplemented`. */
export function unreadable(key: string, cause: unknown): Fault {
  const { code, detail } = toFault(cause, 'data_loss');
  const faultCode = code === 'unimplemented' ? code : 'data_loss';
  return new Fault(faultCode, `the report under ${key} cannot be read: ${detail}`, { cause });
}
