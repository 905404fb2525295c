/** The bounded queue of one receiver, and the loop that delivers it in order with retries. */
import { backoffMs, sleep, type Clock, type Logger, type Random } from '@ringwatch/kernel';
import { payloadOf, sortedPairs, type Receiver } from './notifier-payloads.ts';
import type { AlertNotice } from './rule.ts';

export interface DeliveryOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Posts JSON, and resolves with the HTTP status. It must reject when the signal aborts. */
  readonly post: (url: string, body: string, signal: AbortSignal) => Promise<number>;
  /** The dashboard's URL, for the links in notifications. */
  readonly externalUrl?: string | undefined;
  /** Default: {@link QUEUED_MAX}. */
  readonly queuedMax?: number;
}

export interface DeliveryStats {
  /** Alerts that the receiver accepted. */
  readonly sent: number;
  /** Failed requests. */
  readonly errors: number;
  /** Alerts that overflowed the queue, expired in it or were rejected. A later repetition replaces them. */
  readonly dropped: number;
  readonly queued: number;
  /** Why the last request failed; undefined after a success. */
  readonly problem: string | undefined;
}

const QUEUED_MAX = 50_000;
const BATCH_MAX = 64;
/** A batch is chosen from this many of the oldest alerts. */
const SEARCHED_MAX = 1_024;
const TIMEOUT_MS = 10_000;
const BACKOFF = { baseMs: 500, maxMs: 30_000 };
/** A webhook is reminded of a firing alert at Alertmanager's default `repeat_interval`. */
const REMINDER_MS = 4 * 3_600_000;
/** A retry cannot change these responses. */
const REJECTIONS = new Set([400, 413, 422]);

interface Entry {
  readonly key: string;
  /** Identifies the label set. */
  readonly series: string;
  readonly alert: AlertNotice;
}

export class NotifierQueue {
  /** Oldest first. A repetition replaces its entry and keeps the position. */
  readonly #entries = new Map<string, Entry>();
  /** For a webhook: the monotonic time of each delivery in the last {@link REMINDER_MS}, oldest first. */
  readonly #delivered = new Map<string, number>();
  readonly #counts = { sent: 0, errors: 0, dropped: 0 };
  #problem: string | undefined;
  #running: AbortController | undefined;

  constructor(
    private readonly receiver: Receiver,
    private readonly options: DeliveryOptions,
  ) {}

  get stats(): DeliveryStats {
    return { ...this.#counts, queued: this.#entries.size, problem: this.#problem };
  }

  add(alerts: readonly AlertNotice[]): void {
    const { clock, queuedMax = QUEUED_MAX } = this.options;
    for (const [key, atMs] of this.#delivered) {
      if (clock.monotonicMs() - atMs < REMINDER_MS && this.#delivered.size <= 2 * QUEUED_MAX) break;
      this.#delivered.delete(key);
    }
    for (const alert of alerts) {
      const series = JSON.stringify(sortedPairs(alert.labels));
      const key = keyOf(series, alert.startsAtMs, alert.isResolved);
      if (!this.#delivered.has(key)) this.#entries.set(key, { key, series, alert });
    }
    for (const key of this.#entries.keys()) {
      if (this.#entries.size <= queuedMax) break;
      this.#drop(key);
    }
    if (this.#running !== undefined || this.#entries.size === 0) return;
    this.#running = new AbortController();
    void this.#deliver(this.#running.signal);
  }

  clear(): void {
    this.#running?.abort();
    [this.#running, this.#problem] = [undefined, undefined];
    this.#entries.clear();
  }

  async #deliver(signal: AbortSignal): Promise<void> {
    const { clock, random } = this.options;
    for (let failures = 0; this.#entries.size > 0;) {
      const batch = this.#nextBatch();
      if (batch.length === 0) continue;
      const outcome = await this.#post(batch, signal);
      if (signal.aborted) return;
      const isAccepted = typeof outcome === 'number' && outcome >= 200 && outcome < 300;
      if (isAccepted) this.#noteSuccess(batch);
      else this.#noteFailure(batch, outcome);
      failures = isAccepted ? 0 : failures + 1;
      if (failures > 0)
        await sleep(clock, backoffMs(random, failures, BACKOFF.baseMs, BACKOFF.maxMs), signal);
      if (signal.aborted) return;
    }
    this.#running = undefined;
  }

  /** The oldest alerts, with one state per label set. A webhook gets one alert name per request. */
  #nextBatch(): Entry[] {
    const batch = new Map<string, Entry>();
    let [searched, name] = [0, undefined as string | undefined];
    for (const entry of this.#entries.values()) {
      if (batch.size === BATCH_MAX || searched++ === SEARCHED_MAX) break;
      const { alertname = '' } = entry.alert.labels;
      if (this.#isExpired(entry)) this.#drop(entry.key);
      else if (this.receiver.kind === 'webhook' && (name ??= alertname) !== alertname) continue;
      else if (!batch.has(entry.series)) batch.set(entry.series, entry);
    }
    return [...batch.values()];
  }

  /** Alertmanager would take an expired firing alert as resolved. Before its resolution it is still true. */
  #isExpired({ series, alert }: Entry): boolean {
    if (alert.isResolved || alert.endsAtMs > this.options.clock.nowMs()) return false;
    return !this.#entries.has(keyOf(series, alert.startsAtMs, true));
  }

  /** @returns the HTTP status, or why there is none. */
  async #post(batch: readonly Entry[], signal: AbortSignal): Promise<number | string> {
    const { clock, post, externalUrl = '' } = this.options;
    const timeout = new AbortController();
    const cancel = clock.after(TIMEOUT_MS, () => timeout.abort());
    try {
      const alerts = batch.map(({ alert }) => alert);
      const payload = payloadOf(this.receiver.kind, alerts, externalUrl.replace(/\/+$/, ''));
      return await post(
        this.receiver.url,
        JSON.stringify(payload),
        AbortSignal.any([signal, timeout.signal]),
      );
    } catch (error) {
      return timeout.signal.aborted ? `no response within ${TIMEOUT_MS} ms` : (error as Error).message;
    } finally {
      cancel();
    }
  }

  #noteSuccess(batch: readonly Entry[]): void {
    const { clock, logger } = this.options;
    const { kind, name } = this.receiver;
    if (this.#problem !== undefined) logger.info({ receiver: name }, 'alert delivery has recovered');
    this.#problem = undefined;
    this.#counts.sent += batch.length;
    for (const entry of batch) {
      if (kind === 'webhook') this.#delivered.set(entry.key, clock.monotonicMs());
      // Alertmanager also needs a repetition that arrived meanwhile, because it has a later end.
      if (kind === 'webhook' || this.#entries.get(entry.key) === entry) this.#entries.delete(entry.key);
    }
  }

  #noteFailure(batch: readonly Entry[], outcome: number | string): void {
    const problem = typeof outcome === 'number' ? `HTTP status ${outcome}` : outcome;
    if (problem !== this.#problem)
      this.options.logger.warn({ receiver: this.receiver.name, problem }, 'cannot deliver alerts; retrying');
    this.#problem = problem;
    this.#counts.errors++;
    if (typeof outcome === 'number' && REJECTIONS.has(outcome)) for (const { key } of batch) this.#drop(key);
  }

  #drop(key: string): void {
    if (this.#entries.delete(key)) this.#counts.dropped++;
  }
}

function keyOf(series: string, startsAtMs: number, isResolved: boolean): string {
  return `${series} ${startsAtMs} ${isResolved}`;
}
