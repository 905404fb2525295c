/**
 * Converts reports to and from the protobuf messages in libs/contracts. Each message has a list of schemas
 * and a list of reports that reference the schemas by index.
 */
import { Fault } from '@ringwatch/kernel';
import { sharedKeyOf } from './canonical-keys.ts';
import { LIMITS_CEILING, type Limits } from './limits.ts';
import type { Labels } from './labels.ts';
import type { Report } from './report.ts';
import { checkSchemaKeys, SCHEMA_HASH_BYTES, schemaHash, SchemaTable, type Schema } from './schema.ts';

export interface WireSchema {
  readonly hash: Buffer;
  readonly keys: readonly string[];
}

export interface WireReport {
  readonly hostId: string;
  readonly timestamp: number;
  readonly intervalMs: number;
  readonly schema: number;
  readonly values: Buffer;
  readonly labels: Labels;
  readonly late: boolean;
}

export interface WireReports {
  readonly schemas: readonly WireSchema[];
  readonly reports: readonly WireReport[];
}

const NO_LABELS: Labels = Object.freeze(Object.create(null) as Labels);

/** Converts reports to a message. Each schema is listed once, without its keys if its hash is in `known`. */
export function toWire(reports: readonly Report[], known?: ReadonlySet<string>): WireReports {
  const indices = new Map<string, number>();
  const schemas: WireSchema[] = [];
  const wire = reports.map((report): WireReport => {
    let schema = indices.get(report.schema.hash);
    if (schema === undefined) {
      schema = schemas.length;
      indices.set(report.schema.hash, schema);
      const keys = known?.has(report.schema.hash) ? [] : report.schema.keys;
      schemas.push({ hash: Buffer.from(report.schema.hash, 'hex'), keys });
    }
    const { hostId, timestamp, intervalMs, labels = NO_LABELS, values, late } = report;
    return { hostId, timestamp, intervalMs, schema, values, labels, late };
  });
  return { schemas, reports: wire };
}

/** Upper bound for the fixed fields and framing of a report in a message. */
const REPORT_OVERHEAD_BYTES = 64;
/** Maximum payload of one message. The transport's limit is 4 MiB. */
export const PAGE_BYTES_MAX = 3 * 1024 * 1024;

/**
 * Splits `reports` into pages that each fit one {@link toWire} message. A single report always fits.
 * @param known hashes of the schemas whose keys can be omitted.
 */
export function* wirePages(reports: readonly Report[], known?: ReadonlySet<string>): Generator<Report[]> {
  let page: Report[] = [];
  let bytes = 0;
  let named = new Set<string>();
  for (const report of reports) {
    const { hash } = report.schema;
    const keyBytes = known?.has(hash) || named.has(hash) ? 0 : wireKeyBytes(report.schema);
    const reportBytes = wireBytes(report);
    if (page.length > 0 && bytes + keyBytes + reportBytes > PAGE_BYTES_MAX) {
      yield page;
      page = [];
      named = new Set();
      bytes = known?.has(hash) ? 0 : wireKeyBytes(report.schema);
    } else {
      bytes += keyBytes;
    }
    named.add(hash);
    bytes += reportBytes;
    page.push(report);
  }
  if (page.length > 0) yield page;
}

function wireBytes({ hostId, labels = NO_LABELS, values }: Report): number {
  let bytes = REPORT_OVERHEAD_BYTES + Buffer.byteLength(hostId) + values.length;
  for (const name in labels) bytes += 16 + (name.length + (labels[name] as string).length) * 3;
  return bytes;
}

function wireKeyBytes({ keys }: Schema): number {
  return SCHEMA_HASH_BYTES + 8 + 4 * keys.length + Buffer.byteLength(keys.join(''));
}

/**
 * Resolves each schema of a message to a validated, interned schema, or to the fault for its reports:
 * `failed_precondition` / `unknown_schema` (the sender must include the keys), `invalid_argument` /
 * `schema_hash_mismatch`, or a fault from `checkSchemaKeys`.
 */
export function resolveSchemas(
  wire: readonly WireSchema[],
  table: SchemaTable,
  limits: Limits,
): readonly (Schema | Fault)[] {
  return wire.map((schema) => {
    if (schema.hash.length !== SCHEMA_HASH_BYTES) {
      return new Fault('invalid_argument', `a schema hash must have ${SCHEMA_HASH_BYTES} bytes`, {
        reason: 'schema_hash_length',
      });
    }
    const hash = schema.hash.toString('hex');
    const known = table.get(hash);
    if (known !== undefined) return known;
    try {
      return table.intern(checkedSchema(hash, schema.keys, limits));
    } catch (error) {
      if (error instanceof Fault) return error;
      throw error;
    }
  });
}

/** Converts one report of a message. `schemas` is the result of {@link resolveSchemas} for that message. */
export function fromWire(wire: WireReport, schemas: readonly (Schema | Fault)[]): Report | Fault {
  const schema = schemas[wire.schema];
  if (schema === undefined) {
    return new Fault(
      'invalid_argument',
      `schema index ${wire.schema} exceeds the ${schemas.length} schemas`,
      {
        reason: 'schema_index',
      },
    );
  }
  if (schema instanceof Fault) return schema;
  const { hostId, timestamp, intervalMs, values, late } = wire;
  return { hostId, timestamp, intervalMs, labels: presentLabels(wire.labels), schema, values, late };
}

/**
 * Decodes the reports in a broker's response. The broker's limits may exceed the defaults, so only the
 * ceilings are enforced here.
 * @throws {Fault} `data_loss` if the response is invalid.
 */
export function reportsOfResponse({ schemas, reports }: WireReports): Report[] {
  const resolved = resolveSchemas(schemas, new SchemaTable(), LIMITS_CEILING);
  return reports.map((wire) => {
    const report = fromWire(wire, resolved);
    if (!(report instanceof Fault)) return report;
    throw new Fault('data_loss', `cannot decode the broker's response: ${report.detail}`, { cause: report });
  });
}

function checkedSchema(hash: string, keys: readonly string[], limits: Limits): Schema {
  if (keys.length === 0 && hash !== schemaHash([])) {
    throw new Fault('failed_precondition', `schema ${hash} is unknown; send its keys`, {
      reason: 'unknown_schema',
    });
  }
  checkSchemaKeys(keys, limits);
  if (schemaHash(keys) !== hash) {
    throw new Fault('invalid_argument', 'the schema hash does not match its keys', {
      reason: 'schema_hash_mismatch',
    });
  }
  return { hash, keys: keys.map(sharedKeyOf) };
}

function presentLabels(labels: Labels): Labels | undefined {
  for (const _name in labels) return labels;
  return undefined;
}
