/**
 * The bounded queue of one receiver, and the loop that delivers it with retries.
 *
 * 1. The states of one label set are delivered in order.
 * 2. Alerts are grouped by name. Groups that have failed share one backoff, which delays no other group.
 * 3. A group's batch halves and rotates with each failure, which isolates an alert that causes the failure.
 */
import { alertIdOf } from '@ringwatch/cluster/internal';
import { backoffMs, sleep } from '@ringwatch/kernel';
import { FiringAlerts } from './firing-alerts.ts';
import { payloadOf } from './notifier-payloads.ts';
import type { AlertNotice } from '../rule.ts';
import {
  attempt,
  QUEUED_MAX,
  RESOLUTION_AGE_MS_MAX,
  type ApiReceiver,
  type DeliveryOptions,
  type DeliveryStats,
  type ReceiverQueue,
} from './receiver.ts';

const BATCH_MAX = 64;
/** The group with the fewest failures is retried first. Groups with this many take turns. */
const RANKED_FAILURES_MAX = 8;
const TIMEOUT_MS = 10_000;
const BACKOFF = { baseMs: 500, maxMs: 30_000 };
/** A webhook is reminded of a firing alert at Alertmanager's default `repeat_interval`. */
const REMINDER_MS = 4 * 3_600_000;
/** The last failure is reported for this long after the queue has emptied. */
const PROBLEM_MS = 300_000;

interface Entry {
  readonly key: string;
  /** Identifies the label set. */
  readonly series: string;
  readonly alert: AlertNotice;
  readonly group: Group;
}

/** The queued alerts of one name. */
interface Group {
  readonly name: string;
  /** The keys of each label set's entries, oldest first. */
  readonly keysBySeries: Map<string, Set<string>>;
  /** Consecutive failed requests. */
  failures: number;
  batchMax: number;
}

export class NotifierQueue implements ReceiverQueue {
  /** Oldest first. A repetition replaces its entry and keeps the position. */
  readonly #entries = new Map<string, Entry>();
  /** The groups that have entries, least recently attempted first. */
  readonly #groups = new Map<string, Group>();
  /** For a webhook: the monotonic time of each delivery in the last {@link REMINDER_MS}, oldest first. */
  readonly #delivered = new Map<string, number>();
  /** For a webhook: the label sets whose last delivery since {@link clear} was a resolution. */
  readonly #ended = new Set<string>();
  readonly #hasEnded = ({ labels }: AlertNotice): boolean => this.#ended.has(alertIdOf(labels));
  readonly #firing = new FiringAlerts();
  readonly #counts = { sent: 0, errors: 0, dropped: 0 };
  #problem: string | undefined;
  #failedAtMs = 0;
  #running: AbortController | undefined;
  /** Interrupts the wait for a retry. */
  #waiting: AbortController | undefined;

  constructor(
    private readonly receiver: ApiReceiver,
    private readonly options: DeliveryOptions,
  ) {}

  get stats(): DeliveryStats {
    const queued = this.#entries.size;
    const isCurrent = queued > 0 || this.options.clock.monotonicMs() - this.#failedAtMs < PROBLEM_MS;
    return { ...this.#counts, queued, problem: isCurrent ? this.#problem : undefined };
  }

  add(alerts: readonly AlertNotice[]): void {
    const { clock, queuedMax = QUEUED_MAX } = this.options;
    for (const [key, atMs] of this.#delivered) {
      if (clock.monotonicMs() - atMs < REMINDER_MS && this.#delivered.size <= 2 * QUEUED_MAX) break;
      this.#delivered.delete(key);
    }
    for (const alert of alerts) {
      const series = alertIdOf(alert.labels);
      const key = keyOf(series, alert.startsAtMs, alert.isResolved);
      if (this.receiver.kind === 'webhook') this.#firing.record(series, alert);
      if (!this.#delivered.has(key)) this.#enqueue(key, series, alert);
    }
    for (const key of this.#entries.keys()) {
      if (this.#entries.size <= queuedMax) break;
      this.#drop(key);
    }
    this.#waiting?.abort();
    if (this.#running !== undefined || this.#entries.size === 0) return;
    this.#running = new AbortController();
    void this.#deliver(this.#running.signal);
  }

  clear(): void {
    this.#running?.abort();
    this.#waiting?.abort();
    this.#running = undefined;
    this.#problem = undefined;
    this.#groups.clear();
    this.#firing.clear();
    this.#ended.clear();
    this.#entries.clear();
  }

  async test(alert: AlertNotice, signal: AbortSignal): Promise<string | undefined> {
    return problemOf(await this.#post([alert], signal));
  }

  #enqueue(key: string, series: string, alert: AlertNotice): void {
    const { alertname: name = '' } = alert.labels;
    const group: Group = this.#groups.get(name) ?? {
      name,
      keysBySeries: new Map(),
      failures: 0,
      batchMax: BATCH_MAX,
    };
    const keys = group.keysBySeries.get(series) ?? new Set();
    keys.add(key);
    group.keysBySeries.set(series, keys);
    this.#groups.set(name, group);
    this.#entries.set(key, { key, series, alert, group });
  }

  async #deliver(signal: AbortSignal): Promise<void> {
    const { clock, random } = this.options;
    let failures = 0;
    let retryAtMs = 0;
    while (this.#entries.size > 0) {
      const groups = this.#nextGroups();
      const isRetry = groups.some((group) => group.failures > 0);
      if (isRetry && clock.monotonicMs() < retryAtMs) {
        this.#waiting = new AbortController();
        await sleep(clock, Math.ceil(retryAtMs - clock.monotonicMs()), this.#waiting.signal);
        if (signal.aborted) return;
        continue;
      }
      const batch = await this.#removeSilenced(this.#takeBatch(groups));
      if (signal.aborted) return;
      if (batch.length === 0) continue;
      const outcome = await this.#post(
        batch.map(({ alert }) => alert),
        signal,
      );
      if (signal.aborted) return;
      for (const { group, series } of batch) {
        moveToEnd(this.#groups, group.name);
        moveToEnd(group.keysBySeries, series);
      }
      if (problemOf(outcome) === undefined) {
        this.#noteSuccess(batch);
        if (isRetry) failures = 0;
        continue;
      }
      this.#noteFailure(batch, outcome);
      // First attempts must not keep postponing a retry that is already scheduled.
      if (clock.monotonicMs() < retryAtMs) continue;
      failures++;
      retryAtMs = clock.monotonicMs() + backoffMs(random, failures, BACKOFF.baseMs, BACKOFF.maxMs);
    }
    this.#running = undefined;
  }

  /** The groups of the next request. A retry, and every request to a webhook, has one group. */
  #nextGroups(): Group[] {
    const all = [...this.#groups.values()];
    const fewest = all.reduce((least, { failures }) => Math.min(least, failures), Infinity);
    const groups = all.filter(({ failures }) => failures === fewest);
    return fewest > 0 || this.receiver.kind === 'webhook' ? groups.slice(0, 1) : groups;
  }

  /** Returns the oldest state of each of the groups' first label sets, and drops the expired ones. */
  #takeBatch(groups: readonly Group[]): Entry[] {
    const batch: Entry[] = [];
    for (const { keysBySeries, batchMax } of groups) {
      for (const [oldest = ''] of keysBySeries.values()) {
        if (batch.length >= batchMax) return batch;
        const entry = this.#entries.get(oldest) as Entry;
        if (this.#isExpired(entry)) this.#drop(entry.key);
        else batch.push(entry);
      }
    }
    return batch;
  }

  /** Alertmanager would take an expired firing alert as resolved. Before its resolution it is still true. */
  #isExpired({ series, alert }: Entry): boolean {
    const nowMs = this.options.clock.nowMs();
    const resolution = this.#entries.get(keyOf(series, alert.startsAtMs, true));
    if (resolution === undefined) return alert.endsAtMs <= nowMs;
    return nowMs - resolution.alert.endsAtMs > RESOLUTION_AGE_MS_MAX;
  }

  /** A firing alert returns with its next repetition. If it has ended, it shares its resolution's verdict. */
  async #removeSilenced(batch: readonly Entry[]): Promise<readonly Entry[]> {
    const { silences, clock } = this.options;
    if (silences === undefined || this.receiver.kind !== 'webhook') return batch;
    const latest = batch.map(
      ({ series, alert }) => this.#entries.get(keyOf(series, alert.startsAtMs, true))?.alert ?? alert,
    );
    const withheld = await silences.findWithheld(latest, this.#hasEnded);
    // A gateway may learn of a silence only after it has delivered the alert.
    const isOpen = ({ series, alert }: Entry): boolean =>
      alert.isResolved && this.#delivered.has(keyOf(series, alert.startsAtMs, false));
    const kept = batch.filter((entry, i) => isOpen(entry) || !withheld.has(latest[i] as AlertNotice));
    for (const entry of batch) {
      if (kept.includes(entry)) continue;
      if (entry.alert.isResolved) this.#delivered.set(entry.key, clock.monotonicMs());
      this.#remove(entry.key);
    }
    // A long run of silenced batches must not hold the event loop.
    if (kept.length === 0) await sleep(clock, 0);
    return kept;
  }

  /** @returns the HTTP status, or why there is none. */
  #post(alerts: readonly AlertNotice[], signal: AbortSignal): Promise<number | Error> {
    const { clock, post, externalUrl = '' } = this.options;
    const { kind, url } = this.receiver;
    const request = async (end: AbortSignal): Promise<number> => {
      const isFiring =
        alerts.some(({ isResolved }) => !isResolved) ||
        (await this.#isFiring(alerts[0]?.labels['alertname'] ?? ''));
      const body = JSON.stringify(payloadOf(kind, alerts, externalUrl, isFiring));
      return post(typeof url === 'string' ? url : await url(), body, end);
    };
    return attempt(request, { clock, timeoutMs: TIMEOUT_MS, signal });
  }

  /** An alert keeps its group firing only if the receiver will also get its resolution. */
  async #isFiring(name: string): Promise<boolean> {
    const nowMs = this.options.clock.nowMs();
    const ends = this.#firing
      .list(name, nowMs)
      .map((alert) => ({ ...alert, isResolved: true, endsAtMs: nowMs }));
    const withheld = await this.options.silences?.findWithheld(ends, this.#hasEnded);
    return ends.length > (withheld?.size ?? 0);
  }

  #noteSuccess(batch: readonly Entry[]): void {
    const { logger } = this.options;
    const { kind, name } = this.receiver;
    this.#counts.sent += batch.length;
    for (const entry of batch) {
      if (kind === 'webhook') this.#recordDelivery(entry);
      // Alertmanager also needs a repetition that arrived meanwhile, because it has a later end.
      if (kind === 'webhook' || this.#entries.get(entry.key) === entry) this.#remove(entry.key);
      entry.group.failures = 0;
      entry.group.batchMax = BATCH_MAX;
    }
    if (this.#problem === undefined || [...this.#groups.values()].some(({ failures }) => failures > 0))
      return;
    logger.info({ receiver: name }, 'alert delivery has recovered');
    this.#problem = undefined;
  }

  #recordDelivery({ key, series, alert }: Entry): void {
    this.#delivered.set(key, this.options.clock.monotonicMs());
    if (this.#ended.size >= QUEUED_MAX) this.#ended.clear();
    if (alert.isResolved) this.#ended.add(series);
    else this.#ended.delete(series);
  }

  #noteFailure(batch: readonly Entry[], outcome: number | Error): void {
    const problem = problemOf(outcome);
    this.#failedAtMs = this.options.clock.monotonicMs();
    if (problem !== this.#problem)
      this.options.logger.warn({ receiver: this.receiver.name, problem }, 'cannot deliver alerts; retrying');
    this.#problem = problem;
    this.#counts.errors++;
    for (const group of new Set(batch.map((entry) => entry.group))) {
      group.failures = Math.min(group.failures + 1, RANKED_FAILURES_MAX);
      group.batchMax = Math.ceil(batch.length / 2);
    }
    if (batch.length === 1 && isRejection(outcome)) this.#drop((batch[0] as Entry).key);
  }

  #drop(key: string): void {
    if (this.#entries.has(key)) this.#counts.dropped++;
    this.#remove(key);
  }

  #remove(key: string): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    const { name, keysBySeries } = entry.group;
    const keys = keysBySeries.get(entry.series) as Set<string>;
    this.#entries.delete(key);
    keys.delete(key);
    if (keys.size === 0) keysBySeries.delete(entry.series);
    if (keysBySeries.size === 0) this.#groups.delete(name);
  }
}

function problemOf(outcome: number | Error): string | undefined {
  if (outcome instanceof Error) return outcome.message;
  return outcome >= 200 && outcome < 300 ? undefined : `HTTP status ${outcome}`;
}

/** Whether a retry of the same request would get the same response. */
function isRejection(outcome: number | Error): boolean {
  return typeof outcome === 'number' && outcome >= 400 && outcome < 500 && outcome !== 408 && outcome !== 429;
}

function moveToEnd<V>(map: Map<string, V>, key: string): void {
  const value = map.get(key);
  if (value === undefined) return;
  map.delete(key);
  map.set(key, value);
}

function keyOf(series: string, startsAtMs: number, isResolved: boolean): string {
  return `${series} ${startsAtMs} ${isResolved}`;
}
