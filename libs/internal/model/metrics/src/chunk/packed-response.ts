/** Encodes one host's reports for a response, as chunks together with their schemas. */
import { Fault } from '@ringwatch/kernel';
import { LIMITS_CEILING } from '../limits.ts';
import type { Report } from '../report.ts';
import { SchemaTable, type Schema } from '../schema.ts';
import { reportsOfResponse, resolveSchemas, toWire, type WireReports, type WireSchema } from '../wire.ts';
import { openChunk, unpackReports } from './unpack-chunk.ts';
import { rowsMaxOf } from './chunk-table.ts';
import { encodeChunk } from './write-chunk.ts';

export interface PackedResponse {
  readonly schemas: readonly WireSchema[];
  readonly chunks: readonly Buffer[];
}

/** @param reports the reports of one host, sorted by time. */
export function packResponse(reports: readonly Report[]): PackedResponse {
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
 * Decodes the response to a request for packed reports. A response with steps has plain reports instead.
 * @throws {Fault} `data_loss` if the response is corrupt.
 */
export function unpackResponse(hostId: string, response: PackedResponse & WireReports): Report[] {
  const { schemas, chunks } = response;
  if (chunks.length === 0) return reportsOfResponse(response);
  const resolved = resolveSchemas(schemas, new SchemaTable(), LIMITS_CEILING);
  const byHash = new Map<string, Schema>();
  for (const schema of resolved) if (!(schema instanceof Fault)) byHash.set(schema.hash, schema);
  return chunks.flatMap((bytes) => {
    const chunk = openChunk(bytes);
    const schema = byHash.get(chunk.schemaHash);
    if (schema === undefined) throw new Fault('data_loss', 'the response is missing the schema of a chunk');
    return unpackReports(hostId, chunk, schema);
  });
}
