/**
 * Hourly rollups of one host in transit: between brokers, and in backups. A record carries its schemas, so a
 * store that has never seen them can read it. Described in docs/internals/formats/summary.md.
 *
 * Tested by rollup-record.spec.ts.
 */
import { Fault, toFault } from '@ringwatch/kernel';
import { LIMITS_CEILING } from '../limits.ts';
import { checkSchemaKeys, schemaOf, type Schema } from '../schema.ts';
import { decodeDay, encodeDay, hoursOf, type Hours } from './summary-values.ts';

const DAY_SECONDS = 86_400;
const DAY_HOURS = 24;

/** Some or all hours of one UTC day. */
export interface RollupRecord {
  /** Start of the day, Unix seconds. */
  readonly day: number;
  /** The keys of each schema, joined by newlines. */
  readonly schemas: readonly string[];
  /** The hours as {@link encodeDay} writes them. */
  readonly data: Buffer;
}

/** A {@link RollupRecord} with its data in base64. */
export interface JsonRollupRecord extends Omit<RollupRecord, 'data'> {
  readonly data: string;
}

export function encodeRollupRecord(day: number, hours: Hours): RollupRecord {
  const schemas = new Set(Array.from(hours.values(), ({ schema }) => schema.keys.join('\n')));
  return { day, schemas: [...schemas], data: encodeDay(hours) };
}

/** @throws {Fault} `invalid_argument` / `rollup_invalid`. */
export function decodeRollupRecord({ day, schemas, data }: RollupRecord): Hours {
  try {
    if (!(day >= 0) || day % DAY_SECONDS !== 0) throw new Error('day is not the start of a UTC day');
    if (schemas.length > DAY_HOURS) throw new Error(`it has ${schemas.length} schemas, limit ${DAY_HOURS}`);
    const known = new Map(schemas.map(parseSchema).map((schema) => [schema.hash, schema]));
    const tables = decodeDay(data);
    if (tables.reduce((sum, { hours }) => sum + hours.length, 0) > DAY_HOURS || tables.length > DAY_HOURS)
      throw new Error(`it has more than ${DAY_HOURS} hours`);
    return hoursOf(tables, (hash) => {
      const schema = known.get(hash);
      if (schema === undefined) throw new Error(`schema ${hash} is missing`);
      return schema;
    });
  } catch (error) {
    const cause = error instanceof Fault || !(error instanceof Error) ? toFault(error).detail : error.message;
    const detail = `the rollup record of day ${day} cannot be read: ${cause}`;
    throw new Fault('invalid_argument', detail, { reason: 'rollup_invalid', cause: error });
  }
}

export function rollupRecordToJson({ day, schemas, data }: RollupRecord): JsonRollupRecord {
  return { day, schemas, data: data.toString('base64') };
}

export function rollupRecordFromJson({ day, schemas, data }: JsonRollupRecord): RollupRecord {
  return { day, schemas, data: Buffer.from(data, 'base64') };
}

function parseSchema(text: string): Schema {
  const keys = text === '' ? [] : text.split('\n');
  checkSchemaKeys(keys, LIMITS_CEILING);
  return schemaOf(keys);
}
