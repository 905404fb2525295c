/** Reports whose content is one number, so that millions of them can be remembered and compared. */
import { packValues, schemaOf, type Block, type Report } from '@ringwatch/metrics';

/** Each schema has one column. The first schema is the common one. */
const SCHEMAS = Array.from({ length: 16 }, (_, i) => schemaOf([i === 0 ? 'load1' : `rare${i}`]));
const SCHEMA_NUMBERS = new Map(SCHEMAS.map(({ hash }, i) => [hash, i]));
export const SCHEMA_COUNT = SCHEMAS.length;
export const VALUE_MAX = 1_000_000;
export const REPORT_EVERY_MS = 10_000;

export function reportOf(hostId: string, timestamp: number, code: number): Report {
  const schema = SCHEMAS[schemaNumberOf(code)] as (typeof SCHEMAS)[number];
  const values = packValues([code % VALUE_MAX]);
  return { hostId, timestamp, intervalMs: REPORT_EVERY_MS, labels: undefined, schema, values, late: false };
}

/** Encodes a schema and a value as one number. */
export function codeOf(schema: number, value: number): number {
  return schema * VALUE_MAX + value;
}

export function schemaNumberOf(code: number): number {
  return Math.floor(code / VALUE_MAX);
}

/** Recovers the code of a report that {@link reportOf} created. */
export function codeOfReport({ schema, values }: Report): number {
  return codeOf(SCHEMA_NUMBERS.get(schema.hash) as number, values.readDoubleLE(0));
}

/** Returns the codes of a block's records, by record index. */
export function codesOf(block: Block): (at: number) => number {
  const numbers = block.schemas.map(({ hash }) => SCHEMA_NUMBERS.get(hash.toString('hex')) as number);
  return (at) => codeOf(numbers[block.schemaAt(at)] as number, block.bytes.readDoubleLE(block.valuesAt(at)));
}
