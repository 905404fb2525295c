/**
 * Keeps a host reporting while the brokers refuse new schemas, by omitting its new series.
 *
 * 1. A report that is refused for its schema is resent with the last accepted schema. Only new series are
 *    lost.
 * 2. After a restart, the shipper queries the brokers for the last accepted schema.
 * 3. A refused schema is tried again after the broker's retry delay.
 *
 * Tested by shipper.spec.ts.
 */
import type { Clock, Fault } from '@ringwatch/kernel';
import { packValues, valueAt, type Report, type Schema } from '@ringwatch/metrics';
import type { Check } from '@ringwatch/service';
import { FifoMap } from 'toad-cache';

const RETRY_MS = 60_000;
/** Maximum entries in each cache. A demo has thousands of hosts, but few schemas. */
const CACHED_MAX = 20_000;

export class NameQuota {
  readonly #clock: Clock;
  /** The last accepted schema, by host id. */
  readonly #accepted = new FifoMap<Schema>(CACHED_MAX);
  /** The time until which a refused schema is not retried, by schema hash. */
  readonly #refused = new FifoMap<number>(CACHED_MAX);
  #untilMs = Number.NEGATIVE_INFINITY;
  #detail = '';

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns the report, reduced to the last accepted schema if its own is currently refused. */
  fitted(report: Report): Report {
    const untilMs = this.#refused.get(report.schema.hash);
    if (untilMs === undefined || this.#clock.monotonicMs() >= untilMs) return report;
    return this.#reduced(report) ?? report;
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
    const retryMs = fault.retryAfterMs || RETRY_MS;
    const nowMs = this.#clock.monotonicMs();
    this.#refused.set(report.schema.hash, nowMs + retryMs);
    this.#untilMs = nowMs + 2 * retryMs;
    this.#detail = fault.detail;
    return this.#reduced(report);
  }

  /** The readiness check, which is degraded while series are being omitted. */
  check(): Check {
    if (this.#clock.monotonicMs() >= this.#untilMs) return { state: 'ok' };
    return { state: 'degraded', detail: `new series are left out: ${this.#detail}` };
  }

  #reduced(report: Report): Report | undefined {
    const schema = this.#accepted.get(report.hostId);
    if (schema === undefined || schema.hash === report.schema.hash) return undefined;
    const columns = new Map(report.schema.keys.map((key, i) => [key, i]));
    const values = schema.keys.map((key) => {
      const column = columns.get(key);
      return column === undefined ? Number.NaN : valueAt(report, column);
    });
    return { ...report, schema, values: packValues(values) };
  }
}
