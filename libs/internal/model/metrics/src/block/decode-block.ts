import { Fault } from '@ringwatch/kernel';
import type { Limits } from '../limits.ts';
import type { Report } from '../report.ts';
import type { Schema, SchemaTable } from '../schema.ts';
import { resolveSchemas } from '../wire.ts';
import { Block } from './block.ts';

/**
 * Decodes all reports of a block. Their values share memory with `bytes`.
 * @param table supplies the schemas whose keys the block omits. New schemas are added to it.
 * @throws {Fault} as {@link Block}, or the fault that {@link resolveSchemas} returns for a schema.
 */
export function decodeBlock(bytes: Buffer, table: SchemaTable, limits: Limits): Report[] {
  const block = new Block(bytes);
  const schemas = resolveSchemas(block.schemas, table, limits).map((schema): Schema => {
    if (schema instanceof Fault) throw schema;
    return schema;
  });
  const reports: Report[] = [];
  for (let at = block.start; at < block.end; at = block.next(at)) reports.push(block.reportAt(at, schemas));
  return reports;
}
