/** Reports of one host in a message: as chunks, beside the schemas that these need. */
import { Fault } from '@ringwatch/kernel';
import { LIMITS_CEILING } from '../limits.ts';
import type { Report } from '../report.ts';
import { SchemaTable, type Schema } from '../schema.ts';
import { answeredReports, resolveSchemas, toWire, type WireReports, type WireSchema } from '../wire.ts';
import { openChunk, unpackReports } from './unpack-chunk.ts';
import { rowsMaxOf } from './chunk-table.ts';
import { encodeChunk } from './write-chunk.ts';

export interface PackedAnswer {
  readonly schemas: readonly WireSchema[];
  readonly chunks: readonly Buffer[];
}

/** @param reports of one host, ascending in time. */
export function packAnswer(reports: readonly Report[]): PackedAnswer {
  const chunks: Buffer[] = [];
  /** The first report of each chunk. */
  const firsts: Report[] = [];
  for (let from = 0; from < reports.length;) {
    const { schema } = reports[from] as Report;
    const most = from + rowsMaxOf(schema.keys.length);
    let end = from + 1;
    while (end < most && reports[end]?.schema.hash === schema.hash) end++;
    firsts.push(reports[from] as Report);
    chunks.push(encodeChunk(reports.slice(from, end), 0));
    from = end;
  }
  return { schemas: toWire(firsts).schemas, chunks };
}

/**
 * The reports of an answer that was to be packed; an earlier release sends them as they are.
 * @throws {Fault} `data_loss` when it cannot be read.
 */
export function unpackAnswer(hostId: string, answer: PackedAnswer & WireReports): Report[] {
  const { schemas, chunks } = answer;
  if (chunks.length === 0) return answeredReports(answer);
  const resolved = resolveSchemas(schemas, new SchemaTable(), LIMITS_CEILING);
  const byHash = new Map<string, Schema>();
  for (const schema of resolved) if (!(schema instanceof Fault)) byHash.set(schema.hash, schema);
  return chunks.flatMap((bytes) => {
    const chunk = openChunk(bytes);
    const schema = byHash.get(chunk.schemaHash);
    if (schema === undefined) throw new Fault('data_loss', 'an answer lacks the schema of its reports');
    return unpackReports(hostId, chunk, schema);
  });
}
