/**
 * Keeps a host reporting while the brokers refuse new schemas, by omitting its new series.
 *
 * 1. A report that is refused for its schema is resent with the last accepted schema. Only new series are
 *    lost.
 * 2. After a restart, the shipper queries the brokers for the last accepted schema.
 * 3. A refused schema is tried again after the broker's retry delay.
 * 4. If brokers find a schema invalid, because their limits are lower, the report is resent without its new
 *    extra series, and then with the base metrics only.
 *
 * Tested by shipper.spec.ts.
 */
import { isBaseSeries } from '@ringwatch/host-collector';
import type { Check, Clock, Fault } from '@ringwatch/kernel';
import {
  packValues,
  schemaOf,
  SOURCE_COMPLETE_METRIC,
  valueAt,
  type Report,
  type Schema,
} from '@ringwatch/metrics';
import { LRUCache } from 'lru-cache';

const RETRY_MS = 60_000;
/** Maximum entries in each cache. A demo has thousands of hosts, but few schemas. */
const CACHED_MAX = 20_000;

/** The longest chain of fallbacks: without new extra series, base metrics only, last accepted schema. */
export const REDUCTIONS_MAX = 3;

/** Whether brokers refused a report because its series keys are too many, too long or malformed. */
export function isInvalidSchema({ reason }: Fault): boolean {
  return reason === 'too_many_metrics' || reason === 'schema_too_large' || reason.startsWith('series_key_');
}

interface RefusedSchema {
  /** The time until which the schema is not retried. */
  readonly untilMs: number;
  /** The schema to send instead of an invalid one. A schema over a quota has none. */
  readonly subset: Schema | undefined;
}

export class NameQuota {
  readonly #clock: Clock;
  /** The last accepted schema, by host id. */
  readonly #accepted = new LRUCache<string, Schema>({ maxSize: CACHED_MAX, sizeCalculation: () => 1 });
  /** By schema hash. */
  readonly #refused = new LRUCache<string, RefusedSchema>({ maxSize: CACHED_MAX, sizeCalculation: () => 1 });
  #untilMs = Number.NEGATIVE_INFINITY;
  #detail = '';
  #isInvalid = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns the report, reduced to a fallback schema if its own is currently refused. */
  fitted(report: Report): Report {
    let fitted = report;
    for (let i = 0; i < REDUCTIONS_MAX; i++) {
      const refused = this.#refused.get(fitted.schema.hash);
      if (refused === undefined || this.#clock.monotonicMs() >= refused.untilMs) break;
      fitted = this.#reduced(fitted, refused.subset) ?? fitted;
    }
    return fitted;
  }

  /** Whether the host's last accepted schema is known. */
  knows(hostId: string): boolean {
    return this.#accepted.get(hostId) !== undefined;
  }

  /** Records that a broker accepted a report. */
  accept({ hostId, schema }: Pick<Report, 'hostId' | 'schema'>): void {
    this.#refused.delete(schema.hash);
    this.#accepted.set(hostId, schema);
  }

  /** Records a refused schema. Returns a reduced report to send instead, or undefined if there is none. */
  refuse(report: Report, fault: Fault): Report | undefined {
    const subset = isInvalidSchema(fault) ? this.#subsetOf(report) : undefined;
    if (isInvalidSchema(fault) && subset === undefined) return undefined;
    const retryMs = fault.retryAfterMs || RETRY_MS;
    const nowMs = this.#clock.monotonicMs();
    this.#refused.set(report.schema.hash, { untilMs: nowMs + retryMs, subset });
    this.#untilMs = nowMs + 2 * retryMs;
    this.#detail = fault.detail;
    this.#isInvalid = isInvalidSchema(fault);
    return this.#reduced(report, subset);
  }

  /** Whether brokers currently refuse a schema for its keys. Only another schema ends that refusal. */
  get hasInvalidSchema(): boolean {
    return this.#isInvalid && this.#clock.monotonicMs() < this.#untilMs;
  }

  /** The readiness check, which is degraded while series are being omitted. */
  check(): Check {
    if (this.#clock.monotonicMs() >= this.#untilMs) return { state: 'ok' };
    return { state: 'degraded', detail: `new series are left out: ${this.#detail}` };
  }

  /** Returns the next smaller schema to try, or undefined if there is none. */
  #subsetOf({ hostId, schema: { keys } }: Report): Schema | undefined {
    const accepted = new Set(this.#accepted.get(hostId)?.keys);
    const subsets = [keys.filter((key) => accepted.has(key) || isBaseSeries(key)), keys.filter(isBaseSeries)];
    const subset = subsets.find(({ length }) => length > 0 && length < keys.length);
    return subset && schemaOf(subset);
  }

  #reduced(report: Report, subset: Schema | undefined): Report | undefined {
    const schema = subset ?? this.#accepted.get(report.hostId);
    if (schema === undefined || schema.hash === report.schema.hash) return undefined;
    const columns = new Map(report.schema.keys.map((key, i) => [key, i]));
    const values = schema.keys.map((key) => {
      const column = columns.get(key);
      // The omitted series have not ended.
      const isAbsent = column === undefined || key.startsWith(`${SOURCE_COMPLETE_METRIC}{`);
      return isAbsent ? Number.NaN : valueAt(report, column);
    });
    return { ...report, schema, values: packValues(values) };
  }
}
