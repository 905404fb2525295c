/**
 * Decodes JSON reports: the body of `POST /api/v1/reports`, and the raw tier's default encoding in Redis.
 *
 * The decoder checks every type and never merges the client's objects. Each fault concerns one report, so the
 * other reports of a request are still accepted.
 */
import { Fault } from '@ringwatch/kernel';
import { ISO_TIME_EXAMPLE, parseIsoTime } from '@ringwatch/kernel/text';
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

/** Size of a decoder's layout cache, in characters of raw keys. */
const LAYOUT_CHARS_MAX = 8 * 1024 * 1024;

/** Maps the raw keys of a `metrics` object to a schema. `order` has the key position of each column. */
interface Layout {
  readonly keys: readonly string[];
  readonly schema: Schema;
  readonly order: readonly number[];
}

/**
 * Decodes parsed JSON into reports. Layouts are cached, so a known set of keys is not hashed again.
 */
export class JsonReportDecoder {
  readonly #layouts = new Map<string, Layout>();
  #layoutChars = 0;
  /** The previous report's layout. The next report usually has it too, and comparing beats a lookup. */
  #last: Layout | undefined;

  constructor(
    private readonly schemas: SchemaTable,
    private readonly limits: () => Limits,
  ) {}

  /**
   * @param value one element of a parsed request body.
   * @param nowSeconds the timestamp of a report that has none. If absent, such a report is refused.
   * @throws {Fault} `invalid_argument` with a reason such as `report_not_object`, `unknown_field`,
   *   `metric_not_number`.
   */
  decode(value: unknown, nowSeconds?: number): Report {
    if (!isObject(value)) throw invalid('report_not_object', 'a report must be a JSON object');
    for (const field of Object.keys(value)) {
      if (!REPORT_FIELDS.has(field))
        throw invalid('unknown_field', `unknown field ${JSON.stringify(field.slice(0, 40))}`);
    }
    const { hostId, timestamp: given = nowSeconds, intervalMs = 0, labels, metrics, late = false } = value;
    if (typeof hostId !== 'string') throw invalid('host_id_invalid', 'hostId is not a string');
    const timestamp = decodeTimestamp(given);
    if (typeof intervalMs !== 'number') throw invalid('interval_invalid', 'intervalMs is not a number');
    // Checked here because gRPC cannot encode an invalid interval, and a sender would retry forever.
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
      checkKeyLength(canonical, this.limits()); // Quoting can make it longer.
      if (positions.has(canonical))
        throw invalid('series_key_duplicate', `series ${preview(canonical)} occurs twice in the report`);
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
 * Converts a plain report to columns. To convert many, reuse a {@link JsonReportDecoder}, which caches keys.
 * @throws {Fault} `invalid_argument` as {@link JsonReportDecoder.decode}. Brokers apply further limits.
 */
export function reportOf(plain: PlainReport): Report {
  return new JsonReportDecoder(new SchemaTable(1), () => LIMITS_CEILING).decode(plain);
}

function decodeTimestamp(timestamp: unknown): number {
  if (typeof timestamp === 'number') return timestamp;
  const time = typeof timestamp === 'string' ? parseIsoTime(timestamp) : undefined;
  if (time !== undefined) return time.seconds;
  const found = typeof timestamp === 'string' ? `, not the string ${preview(timestamp)}` : '';
  const expected = `a number of Unix seconds or an ISO 8601 time such as ${ISO_TIME_EXAMPLE}`;
  throw invalid('timestamp_invalid', `timestamp must be ${expected}${found}`);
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
