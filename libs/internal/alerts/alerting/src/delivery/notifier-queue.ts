/**
 * The bounded queue of one receiver, and the loop that delivers it with retries.
 *
 * 1. The states of one label set are delivered in order.
 * 2. Alerts are grouped by name. Groups that have failed share one backoff, which delays no other group.
 * 3. A group's batch halves and rotates with each failure, which isolates an alert that causes the failure.
 */
import { backoffMs, sleep } from '@ringwatch/kernel';
import { formatGroup } from './group-message.ts';
import { alertmanagerPayloadOf, webhookPayloadOf } from './notifier-payloads.ts';
import { attempt, Refusal, type ApiReceiver } from './receiver.ts';
import {
  RESOLUTION_AGE_MS_MAX,
  type DeliveryStats,
  type OutgoingAlert,
  type QueueContext,
  type ReceiverQueue,
} from './receiver-queue.ts';
import { WebhookRecord } from './webhook-record.ts';

const BATCH_MAX = 64;
/** The group with the fewest failures is retried first. Groups with this many take turns. */
const RANKED_FAILURES_MAX = 8;
const TIMEOUT_MS = 10_000;
const BACKOFF = { baseMs: 500, maxMs: 30_000 };
/** The last failure is reported for this long after the queue has emptied. */
const PROBLEM_MS = 300_000;

interface Entry {
  readonly key: string;
  readonly alert: OutgoingAlert;
  readonly group: Group;
}

/** The queued alerts of one name. */
interface Group {
  readonly name: string;
  /** By fingerprint: the keys of the label set's entries, oldest first. */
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
  /** Undefined for a receiver that gets every repetition. */
  readonly #webhook: WebhookRecord | undefined;
  readonly #counts = { sent: 0, errors: 0, dropped: 0 };
  #problem: string | undefined;
  #failedAtMs = 0;
  #pausedUntilMs = -Infinity;
  #running: AbortController | undefined;
  /** Interrupts the wait for a retry. */
  #waiting: AbortController | undefined;

  constructor(
    public receiver: ApiReceiver,
    private readonly context: QueueContext,
  ) {
    this.#webhook = receiver.kind === 'webhook' ? new WebhookRecord(this, context) : undefined;
  }

  get stats(): DeliveryStats {
    const queued = this.#entries.size;
    const isCurrent = queued > 0 || this.context.clock.monotonicMs() - this.#failedAtMs < PROBLEM_MS;
    const problem = isCurrent ? this.#problem : undefined;
    return { name: this.receiver.name, ...this.#counts, queued, problem };
  }

  add(alerts: readonly OutgoingAlert[]): void {
    const { queuedMax } = this.context;
    this.#webhook?.register();
    for (const alert of alerts) {
      this.#webhook?.firing.record(alert);
      const isMissed = this.#webhook?.isMissed(alert) ?? false;
      if (isMissed && !this.#entries.has(keyOf(alert, true))) this.#enqueue({ ...alert, isResolved: false });
      const isDelivered = this.#webhook?.isDelivered(alert) ?? false;
      if (!isDelivered) this.#enqueue(alert);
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
    this.#webhook?.firing.clear();
    this.#entries.clear();
  }

  async test(alert: OutgoingAlert, signal: AbortSignal): Promise<string | undefined> {
    return (await this.#post([alert], signal))?.message;
  }

  #enqueue(alert: OutgoingAlert): void {
    const key = keyOf(alert, alert.isResolved);
    const { alertname: name = '' } = alert.labels;
    const group: Group = this.#groups.get(name) ?? {
      name,
      keysBySeries: new Map(),
      failures: 0,
      batchMax: BATCH_MAX,
    };
    group.keysBySeries.getOrInsertComputed(alert.fingerprint, () => new Set()).add(key);
    this.#groups.set(name, group);
    this.#entries.set(key, { key, alert, group });
  }

  async #deliver(signal: AbortSignal): Promise<void> {
    const { clock, random } = this.context;
    let failures = 0;
    let retryAtMs = 0;
    while (this.#entries.size > 0) {
      const groups = this.#nextGroups();
      const isRetry = groups.some((group) => group.failures > 0);
      const waitMs = Math.max(this.#pausedUntilMs, isRetry ? retryAtMs : -Infinity) - clock.monotonicMs();
      if (waitMs > 0) {
        this.#waiting = new AbortController();
        await sleep(clock, Math.ceil(waitMs), this.#waiting.signal);
        if (signal.aborted) return;
        continue;
      }
      const batch = await this.#prepare(this.#takeBatch(groups), signal);
      if (signal.aborted) return;
      if (batch.length === 0) continue;
      const outcome = await this.#post(alertsOf(batch), signal);
      if (signal.aborted) return;
      for (const { group, alert } of batch) {
        moveToEnd(this.#groups, group.name);
        moveToEnd(group.keysBySeries, alert.fingerprint);
      }
      this.#recordOutcome(batch, outcome);
      if (outcome === undefined) {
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
  #isExpired({ alert }: Entry): boolean {
    const nowMs = this.context.clock.nowMs();
    const resolution = this.#resolutionOf(alert);
    if (resolution === undefined) return alert.endsAtMs <= nowMs;
    return nowMs - resolution.endsAtMs > RESOLUTION_AGE_MS_MAX;
  }

  #resolutionOf(alert: OutgoingAlert): OutgoingAlert | undefined {
    return this.#entries.get(keyOf(alert, true))?.alert;
  }

  /** Removes the withheld alerts from the queue, and records the attempt. @returns the entries to send. */
  async #prepare(batch: readonly Entry[], signal: AbortSignal): Promise<readonly Entry[]> {
    const { clock } = this.context;
    if (this.#webhook === undefined) return batch;
    const selected = await this.#webhook.select(
      alertsOf(batch),
      (alert) => this.#resolutionOf(alert) ?? alert,
    );
    if (signal.aborted) return [];
    for (const { key, alert } of batch) if (!selected.has(alert)) this.#remove(key);
    if (selected.size > 0 && (await this.#webhook.prepare([...selected])))
      return batch.filter(({ alert }) => selected.has(alert));
    // A long run of withheld batches must not hold the event loop.
    await sleep(clock, selected.size === 0 ? 0 : BACKOFF.baseMs, signal);
    return [];
  }

  /** @returns the error, if any. */
  async #post(alerts: readonly OutgoingAlert[], signal: AbortSignal): Promise<Error | undefined> {
    const { clock, externalUrl } = this.context;
    const { kind, post, timeoutMs = TIMEOUT_MS } = this.receiver;
    const toPayload = async (): Promise<object> => {
      if (kind === 'alertmanager') return alertmanagerPayloadOf(alerts, externalUrl);
      const alertname = alerts[0]?.labels['alertname'] ?? '';
      const hasFiring = alerts.some(({ isResolved }) => !isResolved);
      const isFiring = hasFiring || ((await this.#webhook?.isFiring(alertname)) ?? false);
      const group = { receiver: 'ringwatch', groupLabels: { alertname }, isFiring, externalUrl };
      return webhookPayloadOf(alerts, group);
    };
    const request = async (end: AbortSignal): Promise<void> => post(JSON.stringify(await toPayload()), end);
    return (await attempt(request, { clock, timeoutMs, signal })) ?? undefined;
  }

  /** A receiver that gets every repetition has only its first failure and its recovery recorded. */
  #recordOutcome(batch: readonly Entry[], error: Error | undefined): void {
    if (this.#webhook === undefined && error?.message === this.#problem) return;
    const alerts = alertsOf(batch);
    const resolved = alerts.filter(({ isResolved }) => isResolved).length;
    const outcome = {
      receiver: this.receiver.name,
      group: formatGroup(this.#webhook === undefined ? {} : { alertname: batch[0]?.group.name ?? '' }),
      firing: alerts.length - resolved,
      resolved,
      isDelivered: error === undefined,
      problem: error?.message,
    };
    if (error === undefined && this.#webhook !== undefined) this.#webhook.recordDelivery(alerts, outcome);
    else this.context.ledger().record([], outcome);
  }

  #noteSuccess(batch: readonly Entry[]): void {
    const { kind, name } = this.receiver;
    this.#counts.sent += batch.length;
    for (const entry of batch) {
      // Alertmanager also needs a repetition that arrived meanwhile, because it has a later end.
      if (kind === 'webhook' || this.#entries.get(entry.key) === entry) this.#remove(entry.key);
      entry.group.failures = 0;
      entry.group.batchMax = BATCH_MAX;
    }
    if (this.#problem === undefined || [...this.#groups.values()].some(({ failures }) => failures > 0))
      return;
    this.context.logger.info({ receiver: name }, 'alert delivery has recovered');
    this.#problem = undefined;
  }

  #noteFailure(batch: readonly Entry[], error: Error): void {
    const { clock, logger } = this.context;
    const problem = error.message;
    this.#failedAtMs = clock.monotonicMs();
    if (problem !== this.#problem)
      logger.warn({ receiver: this.receiver.name, problem }, 'cannot deliver alerts; retrying');
    this.#problem = problem;
    this.#counts.errors++;
    for (const group of new Set(batch.map((entry) => entry.group))) {
      group.failures = Math.min(group.failures + 1, RANKED_FAILURES_MAX);
      group.batchMax = Math.ceil(batch.length / 2);
    }
    if (!(error instanceof Refusal)) return;
    this.#pausedUntilMs = clock.monotonicMs() + error.retryAfterMs;
    if (batch.length === 1 && error.isPermanent) this.#drop((batch[0] as Entry).key);
  }

  #drop(key: string): void {
    if (this.#entries.has(key)) this.#counts.dropped++;
    this.#remove(key);
  }

  #remove(key: string): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    const { name, keysBySeries } = entry.group;
    const keys = keysBySeries.get(entry.alert.fingerprint) as Set<string>;
    this.#entries.delete(key);
    keys.delete(key);
    if (keys.size === 0) keysBySeries.delete(entry.alert.fingerprint);
    if (keysBySeries.size === 0) this.#groups.delete(name);
  }
}

function alertsOf(batch: readonly Entry[]): OutgoingAlert[] {
  return batch.map(({ alert }) => alert);
}

function moveToEnd<V>(map: Map<string, V>, key: string): void {
  const value = map.get(key);
  if (value === undefined) return;
  map.delete(key);
  map.set(key, value);
}

function keyOf({ fingerprint, startsAtMs }: OutgoingAlert, isResolved: boolean): string {
  return `${fingerprint} ${startsAtMs} ${isResolved}`;
}
