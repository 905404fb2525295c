/**
 * Reports as JSON: what `POST /api/v1/reports` takes and what the raw layout keeps in Redis by default.
 *
 * 1. Decoding never merges user objects and never trusts a type; every refusal is a fault of one report, so
 *    that the rest of the request goes on.
 * 2. Encoding writes keys in the schema's order, so equal reports give equal text.
 */
import { Fault } from '@ringwatch/kernel';
import { LIMITS_CEILING, type Limits } from './limits.ts';
import type { Labels } from './labels.ts';
import { preview } from './plain-text.ts';
import { packValues, type PlainReport, type Report } from './report.ts';
import { canonicalSeriesKey } from './series-key.ts';
import {
  checkKeyCount,
  checkKeyLength,
  checkKeysTogether,
  schemaOf,
  SchemaTable,
  type Schema,
} from './schema.ts';
import { checkInterval } from './validate.ts';

const REPORT_FIELDS: ReadonlySet<string> = new Set([
  'hostId',
  'timestamp',
  'intervalMs',
  'labels',
  'metrics',
  'late',
]);

/** Characters of raw keys that one decoder remembers. */
const LAYOUT_CHARS_MAX = 8 * 1024 * 1024;

/** How the raw keys of one shape of object map to a schema: column of the schema → position in the object. */
interface Layout {
  readonly keys: readonly string[];
  readonly schema: Schema;
  readonly order: readonly number[];
}

/**
 * Decodes parsed JSON into reports. Remembers the shapes it has seen, so that a known one costs no hashing.
 */
export class JsonReportDecoder {
  readonly #layouts = new Map<string, Layout>();
  #layoutChars = 0;
  /** Of the report before: the next one is mostly alike, and to compare costs less than to look it up. */
  #last: Layout | undefined;

  constructor(
    private readonly schemas: SchemaTable,
    private readonly limits: () => Limits,
  ) {}

  /**
   * @param value one element of a parsed request body.
   * @throws {Fault} `invalid_argument` with a reason such as `report_not_object`, `unknown_field`,
   *   `metric_not_number`.
   */
  decode(value: unknown): Report {
    if (!isObject(value)) throw invalid('report_not_object', 'a report is a JSON object');
    for (const field of Object.keys(value)) {
      if (!REPORT_FIELDS.has(field))
        throw invalid('unknown_field', `unknown field ${JSON.stringify(field.slice(0, 40))}`);
    }
    const { hostId, timestamp, intervalMs = 0, labels, metrics, late = false } = value;
    if (typeof hostId !== 'string') throw invalid('host_id_invalid', 'hostId is not a string');
    if (typeof timestamp !== 'number')
      throw invalid('timestamp_invalid', 'timestamp is not a number of Unix seconds');
    if (typeof intervalMs !== 'number') throw invalid('interval_invalid', 'intervalMs is not a number');
    // Here already: gRPC could not carry it, and a sender would try for ever.
    const intervalFault = checkInterval(intervalMs);
    if (intervalFault !== undefined) throw intervalFault;
    if (typeof late !== 'boolean') throw invalid('unknown_field', 'late is not a boolean');
    if (!isObject(metrics)) throw invalid('metrics_not_object', 'metrics is not an object');
    return { hostId, timestamp, intervalMs, labels: decodeLabels(labels), ...this.#columns(metrics), late };
  }

  #columns(metrics: Record<string, unknown>): { schema: Schema; values: Buffer } {
    const keys = Object.keys(metrics);
    checkKeyCount(keys.length, this.limits());
    const layout = this.#last !== undefined && isSame(this.#last.keys, keys) ? this.#last : this.#find(keys);
    this.#last = layout;
    const numbers = layout.order.map((position) => {
      const number = metrics[keys[position] as string];
      if (typeof number !== 'number')
        throw invalid('metric_not_number', `metric ${preview(keys[position] as string)} is not a number`);
      return number;
    });
    return { schema: layout.schema, values: packValues(numbers) };
  }

  #find(keys: readonly string[]): Layout {
    const shape = `${keys.length}\n${keys.join('\n')}`;
    return this.#layouts.get(shape) ?? this.#remember(shape, keys);
  }

  #remember(shape: string, keys: readonly string[]): Layout {
    checkKeysTogether(keys);
    const positions = new Map<string, number>();
    keys.forEach((key, position) => {
      checkKeyLength(key, this.limits());
      const canonical = canonicalSeriesKey(key);
      checkKeyLength(canonical, this.limits()); // Quotes and escapes add to it.
      if (positions.has(canonical))
        throw invalid('series_key_duplicate', `series ${preview(canonical)} twice in a report`);
      positions.set(canonical, position);
    });
    checkKeysTogether([...positions.keys()]);
    const schema = this.schemas.intern(schemaOf([...positions.keys()]));
    const layout = { keys, schema, order: schema.keys.map((key) => positions.get(key) as number) };
    this.#layoutChars += shape.length;
    if (this.#layoutChars > LAYOUT_CHARS_MAX) {
      this.#layouts.clear();
      this.#layoutChars = shape.length;
    }
    this.#layouts.set(shape, layout);
    return layout;
  }
}

function isSame(known: readonly string[], keys: readonly string[]): boolean {
  return known.length === keys.length && known.every((key, i) => key === keys[i]);
}

/**
 * The report in columns that a plain one says. A program that makes many keeps a {@link JsonReportDecoder}
 * instead, which remembers the keys it has seen.
 * @throws {Fault} `invalid_argument` as {@link JsonReportDecoder.decode}, for what is no report at all; what
 *   brokers ask besides, they say.
 */
export function reportOf(plain: PlainReport): Report {
  return new JsonReportDecoder(new SchemaTable(1), () => LIMITS_CEILING).decode(plain);
}

/**
 * What is wrong with the shape of a parsed JSON value: nested deeper than `depthMax`, or with a key that
 * would reach a prototype. Walks level by level, so a hostile depth cannot overflow the stack.
 */
export function jsonShapeFault(value: unknown, depthMax: number): Fault | undefined {
  let level: object[] = isContainer(value) ? [value] : [];
  for (let depth = 1; level.length > 0; depth++) {
    if (depth > depthMax) return invalid('too_deep', `nested deeper than ${depthMax} levels`);
    if (level.some((item) => Object.hasOwn(item, '__proto__'))) {
      return invalid('reserved_key', 'the key __proto__ is reserved');
    }
    level = level.flatMap((item) => Object.values(item).filter(isContainer));
  }
  return undefined;
}

function isContainer(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}

function decodeLabels(labels: unknown): Labels | undefined {
  if (labels === undefined) return undefined;
  if (!isObject(labels)) throw invalid('labels_invalid', 'labels is not an object');
  const checked: Record<string, string> = Object.create(null);
  for (const [name, value] of Object.entries(labels)) {
    if (typeof value !== 'string') throw invalid('labels_invalid', `label ${preview(name)} is not a string`);
    checked[name] = value;
  }
  return checked;
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function invalid(reason: string, message: string): Fault {
  return new Fault('invalid_argument', message, { reason });
}
