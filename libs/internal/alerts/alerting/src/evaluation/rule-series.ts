/** Decides which series the rules write during one leadership term: recorded series, and `ALERTS`. */
import { Fault, type Clock, type Logger } from '@ringwatch/kernel';
import { listSelectors } from '@ringwatch/promql/internal';
import type { HistogramLimits } from '@ringwatch/samples';
import { alertSeries, recordedSeries } from '../derived-series.ts';
import type { Rule } from '../rule.ts';
import type { AlertStore } from './alert-store.ts';
import type { RuleQueryResult, WriteSamples } from './ports.ts';
import { FIRST_DELAY_MS_MAX } from './rule-schedule.ts';
import { SeriesWriter } from './series-writer.ts';

/** The series of a removed rule end after this time, by which a rule that replaces it has been evaluated. */
export const REMOVAL_GRACE_MS = FIRST_DELAY_MS_MAX + 2_000;

/** Single failures are normal while a partition elects a leader. */
const WARN_AT_FAILURES = 4;

export interface RuleSeriesOptions {
  readonly write: WriteSamples;
  readonly histogramLimits?: () => HistogramLimits;
  readonly hasAlertSeries?: boolean;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class RuleSeries {
  readonly #writer: SeriesWriter;
  /** By rule key: when a rule with open series was first missing, in monotonic milliseconds. */
  #removedAtMs = new Map<string, number>();
  /** By rule key: the number of consecutive `ALERTS` writes that failed. */
  readonly #failures = new Map<string, number>();

  constructor(
    private readonly store: AlertStore,
    private readonly options: RuleSeriesOptions,
    private readonly counts: { alertWritesFailed: number },
  ) {
    const { write, clock, histogramLimits } = options;
    this.#writer = new SeriesWriter(write, clock, histogramLimits);
    for (const key of store.keys) this.#writer.adopt(key, this.#alertSeriesOf(key), clock.nowMs());
  }

  /**
   * Stores the result of a recording rule. A partial result is not stored, because a stored value is final.
   * @throws {Fault} if the evaluation failed.
   */
  async record(rule: Rule, timeMs: number, { samples, gaps }: RuleQueryResult): Promise<undefined> {
    if (gaps.length > 0) {
      const detail = `the query result is partial, so nothing was recorded: ${gaps[0]}`;
      throw new Fault('unavailable', detail, { reason: 'partial_result' });
    }
    const fault = await this.#writer.write(rule.key, timeMs, recordedSeries(rule, samples));
    if (fault !== undefined) throw fault;
    return undefined;
  }

  /** Writes a rule's `ALERTS`. Never rejects: a failure affects neither its alerts nor its health. */
  async publishAlerts(rule: string, timeMs: number): Promise<void> {
    this.#count(rule, await this.#writer.write(rule, timeMs, this.#alertSeriesOf(rule)));
  }

  /** Ends the series of the rules that have been removed for REMOVAL_GRACE_MS. */
  endRemoved(isRemoved: (key: string) => boolean): void {
    const { clock } = this.options;
    const [before, nowMs] = [this.#removedAtMs, clock.monotonicMs()];
    this.#removedAtMs = new Map();
    for (const rule of [...this.#writer.rules].filter(isRemoved)) {
      const removedAtMs = before.get(rule) ?? nowMs;
      this.#failures.delete(rule);
      if (nowMs - removedAtMs < REMOVAL_GRACE_MS) this.#removedAtMs.set(rule, removedAtMs);
      else void this.#writer.write(rule, clock.nowMs(), new Map());
    }
  }

  #count(rule: string, fault: Fault | undefined): void {
    if (fault === undefined) return void this.#failures.delete(rule);
    const failures = (this.#failures.get(rule) ?? 0) + 1;
    this.#failures.set(rule, failures);
    this.counts.alertWritesFailed++;
    if (failures === WARN_AT_FAILURES)
      this.options.logger.warn({ rule, fault: fault.detail }, 'cannot write the ALERTS series');
  }

  #alertSeriesOf(key: string): ReturnType<typeof alertSeries> {
    const alerts = this.options.hasAlertSeries === false ? undefined : this.store.read(key)?.alerts;
    return alertSeries(alerts ?? new Map());
  }
}

/** Returns a gap for each metric that the expression reads and whose recording rule has just failed. */
export function unrecordedGaps(expression: string, failed: ReadonlySet<string>): string[] {
  if (failed.size === 0) return [];
  const names = new Set(listSelectors(expression).map(({ name = '' }) => name));
  return [...names].filter((name) => failed.has(name)).map((name) => `the recording rule ${name} failed`);
}
