/**
 * Sends one message per group of alerts to a receiver that people read.
 *
 * 1. A message has the group's state at the time of the attempt, so a retry is never outdated.
 * 2. Each group has its own backoff, and the group with the fewest failures goes first.
 * 3. A resolution follows only a firing alert that the receiver has accepted (alert-group.ts).
 */
import { backoffMs, sleep } from '@ringwatch/kernel';
import type { AlertLabels } from '../rule.ts';
import { AlertGroup, type GroupPlan } from './alert-group.ts';
import { formatGroup, type GroupMessage, type MessageReason } from './group-message.ts';
import { periodKeyOf, sharedLabelsOf, sharedPrefixOf } from './incident-limit.ts';
import { attempt, Refusal, type MessageReceiver, type SendResult } from './receiver.ts';
import {
  keyPrefixOf,
  RESOLUTION_AGE_MS_MAX,
  type DeliveryStats,
  type OutgoingAlert,
  type QueueContext,
  type ReceiverQueue,
} from './receiver-queue.ts';

/** Times are monotonic. */
interface Group {
  readonly key: string;
  readonly labels: AlertLabels;
  readonly isShared: boolean;
  readonly alerts: AlertGroup;
  /** When to check whether a message is needed. */
  reviewAtMs: number;
  /** When the next message is due, or Infinity if none is needed. */
  dueAtMs: number;
  /** Undefined until the group's first review. */
  sentAtMs: number | undefined;
  queued: number;
  failures: number;
  problem: string | undefined;
  /** The last message, while some of its recipients defer it. */
  deferred: { readonly retry: NonNullable<SendResult['retry']>; readonly atMs: number } | undefined;
}

/** Slack accepts one message per second. */
const TICK_MS = 1_000;
const REVIEW_MS = 60_000;
/** A mail server may delay its greeting by some seconds. */
const TIMEOUT_MS = 20_000;
const BACKOFF = { baseMs: 2_000, maxMs: 60_000 };
/** The pause after a permanent refusal, and between the retries of a deferred message. */
const SLOW_RETRY_MS = 60_000;

export class MessageQueue implements ReceiverQueue {
  readonly #groups = new Map<string, Group>();
  readonly #counts = { sent: 0, errors: 0, dropped: 0 };
  /** The problem of the last delivered message. */
  #partialProblem: string | undefined;
  #pausedUntilMs = -Infinity;
  #running: AbortController | undefined;

  constructor(
    private current: MessageReceiver,
    private readonly context: QueueContext,
  ) {}

  get receiver(): MessageReceiver {
    return this.current;
  }

  /** A reload may have corrected the template or the recipient of the last problem. */
  set receiver(receiver: MessageReceiver) {
    if (receiver !== this.current) this.#partialProblem = undefined;
    this.current = receiver;
  }

  get stats(): DeliveryStats {
    const groups = [...this.#groups.values()];
    const queued = groups.reduce((sum, group) => sum + group.queued, 0);
    const failing = groups.find(({ problem }) => problem !== undefined);
    const problem = failing?.problem ?? this.#partialProblem;
    return { name: this.receiver.name, ...this.#counts, queued, problem };
  }

  add(alerts: readonly OutgoingAlert[]): void {
    const { clock, queuedMax } = this.context;
    let size = [...this.#groups.values()].reduce((sum, group) => sum + group.alerts.size, 0);
    const names = new Set<string | undefined>();
    const shared = this.#findShared(alerts);
    const keyPrefix = keyPrefixOf(this.receiver);
    for (const alert of alerts) {
      const group = this.#groupOf(alert, shared.has(alert), keyPrefix);
      const before = group.alerts.size;
      const { alertname } = alert.labels;
      // A full queue still accepts one alert per name, so that a flood hides no other rule.
      if (size < queuedMax || !names.has(alertname) || group.alerts.has(alert))
        group.alerts.add(alert, clock.nowMs());
      else this.#counts.dropped++;
      names.add(alertname);
      size += group.alerts.size - before;
      group.reviewAtMs = -Infinity;
    }
    if (this.#running !== undefined || this.#groups.size === 0) return;
    this.#running = new AbortController();
    void this.#run(this.#running.signal);
  }

  clear(): void {
    this.#running?.abort();
    this.#running = undefined;
    this.#partialProblem = undefined;
    this.#groups.clear();
  }

  async test(alert: OutgoingAlert, signal: AbortSignal): Promise<string | undefined> {
    const content = { groupLabels: this.#labelsOf(alert), firing: [alert], resolved: [], withheld: 0 };
    const outcome = await this.#send({ ...content, reason: 'first notification' }, signal);
    return outcome instanceof Error ? outcome.message : outcome.problem;
  }

  #labelsOf({ labels }: OutgoingAlert): AlertLabels {
    const { groupBy } = this.receiver;
    if (groupBy === 'all') return labels;
    return Object.fromEntries(Object.entries(labels).filter(([name]) => groupBy.includes(name)));
  }

  /** Returns the alerts that belong to a shared group (incident-limit.ts). */
  #findShared(alerts: readonly OutgoingAlert[]): ReadonlySet<OutgoingAlert> {
    const { groupsMax } = this.receiver;
    const shared = new Set<OutgoingAlert>();
    if (groupsMax === undefined || alerts.length === 0) return shared;
    const ledger = this.context.ledger();
    const ownPrefix = keyPrefixOf(this.receiver);
    const belongs = (alert: OutgoingAlert, labels: AlertLabels, prefix: string): boolean => {
      const state = ledger.read(prefix + alert.fingerprint)?.state ?? 'resolved';
      return state !== 'resolved' || (this.#groups.get(formatGroup(labels))?.alerts.follows(alert) ?? false);
    };
    const separate = new Map<string, Set<string>>();
    const keysOf = (alert: OutgoingAlert): Set<string> => separate.getOrInsert(periodKeyOf(alert), new Set());
    for (const group of this.#groups.values())
      if (!group.isShared) for (const alert of group.alerts.alerts) keysOf(alert).add(group.key);

    const unassigned: OutgoingAlert[] = [];
    for (const alert of alerts) {
      const labels = this.#labelsOf(alert);
      if (belongs(alert, sharedLabelsOf(alert), sharedPrefixOf(ownPrefix))) shared.add(alert);
      else if (belongs(alert, labels, ownPrefix)) keysOf(alert).add(formatGroup(labels));
      else if (!alert.isResolved) unassigned.push(alert);
    }
    for (const alert of unassigned) {
      const keys = keysOf(alert);
      const key = formatGroup(this.#labelsOf(alert));
      if (keys.size < groupsMax || keys.has(key)) keys.add(key);
      else shared.add(alert);
    }
    return shared;
  }

  #groupOf(alert: OutgoingAlert, isShared: boolean, keyPrefix: string): Group {
    const labels = isShared ? sharedLabelsOf(alert) : this.#labelsOf(alert);
    const key = formatGroup(labels);
    const group = this.#groups.get(key) ?? {
      key,
      labels,
      isShared,
      alerts: new AlertGroup(this.context.ledger(), isShared ? sharedPrefixOf(keyPrefix) : keyPrefix),
      reviewAtMs: -Infinity,
      dueAtMs: Infinity,
      sentAtMs: undefined,
      queued: 0,
      failures: 0,
      problem: undefined,
      deferred: undefined,
    };
    this.#groups.set(key, group);
    return group;
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { clock } = this.context;
    while (this.#groups.size > 0) {
      const groups = [...this.#groups.values()];
      const nowMs = clock.monotonicMs();
      for (const group of groups) if (group.reviewAtMs <= nowMs && !signal.aborted) await this.#review(group);
      if (!signal.aborted && clock.monotonicMs() >= this.#pausedUntilMs) await this.#sendNext(groups, signal);
      await sleep(clock, TICK_MS, signal);
      if (signal.aborted) return;
    }
    this.#running = undefined;
  }

  async #sendNext(groups: readonly Group[], signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.context;
    const nowMs = clock.monotonicMs();
    const due = groups.filter(({ dueAtMs }) => dueAtMs <= nowMs);
    const [next] = due.sort((a, b) => a.failures - b.failures || a.dueAtMs - b.dueAtMs);
    const isRetryDue = ({ deferred }: Group): boolean => (deferred?.atMs ?? Infinity) <= nowMs;
    const group = next ?? groups.find(isRetryDue);
    if (group === undefined) return;
    const before = this.stats.problem;
    // The deferred message goes first, so that its recipients get the group's messages in order.
    await this.#retryDeferred(group, signal);
    if (group === next && !signal.aborted) await this.#deliver(group, signal);
    const { name: receiver, problem } = this.stats;
    if (problem === before || signal.aborted) return;
    if (problem === undefined) logger.info({ receiver }, 'alert delivery has recovered');
    else logger.warn({ receiver, problem }, 'cannot deliver alerts');
  }

  /** Schedules or cancels the group's next message. @returns the plan, if a message is needed. */
  async #review(group: Group): Promise<GroupPlan | undefined> {
    const { clock, findWithheld } = this.context;
    const { receiver } = this;
    group.reviewAtMs = clock.monotonicMs() + REVIEW_MS;
    this.#counts.dropped += group.alerts.removeExpired(clock.nowMs());
    if (group.alerts.size === 0 && group.deferred === undefined) this.#groups.delete(group.key);

    const { alerts } = group.alerts;
    const hasEnded = (alert: OutgoingAlert): boolean => group.alerts.deliveryOf(alert) !== undefined;
    const withheld = await findWithheld(alerts, hasEnded, receiver.filter);
    const plan = group.alerts.plan(alerts, { receiver, withheld, nowMs: clock.nowMs() });
    const nowMs = clock.monotonicMs();
    const toMonotonic = (wallMs: number): number => wallMs - clock.nowMs() + nowMs;
    group.reviewAtMs = Math.min(group.reviewAtMs, toMonotonic(plan.waitEndsAtMs));
    group.sentAtMs ??= Math.min(nowMs, toMonotonic(plan.sentAtMs));

    const changes = plan.new.length + plan.missed.length + plan.resolved.length;
    const needsReminder = plan.known.length > 0 && nowMs >= group.sentAtMs + receiver.repeatIntervalMs;
    if (changes === 0 && !needsReminder) {
      cancelMessage(group);
      return undefined;
    }
    group.queued = changes + plan.known.length;
    const waitMs = plan.hasWaited ? 0 : receiver.groupWaitMs;
    if (group.dueAtMs === Infinity)
      group.dueAtMs = Math.max(nowMs + waitMs, group.sentAtMs + receiver.groupIntervalMs);
    return plan;
  }

  async #deliver(group: Group, signal: AbortSignal): Promise<void> {
    const { alerts } = group;
    const plan = await this.#review(group);
    if (plan === undefined || signal.aborted) return;
    const ledger = this.context.ledger();
    const missed = plan.missed.map((alert) => ({
      ...alert,
      isResolved: false,
      startsAtMs: alerts.deliveryOf(alert)?.startsAtMs ?? alert.startsAtMs,
    }));
    const firing = [...plan.new, ...missed, ...plan.known];
    const unsent = firing.filter((alert) => !mayHave(alerts, alert));
    if (!(await ledger.prepare(unsent.map((alert) => alerts.toUpdate(alert, 'attempted'))))) return;

    const { resolved } = plan;
    const content = { groupLabels: group.labels, firing, resolved, withheld: plan.withheld.length };
    const outcome = await this.#send({ ...content, reason: classifyMessage(plan) }, signal);
    if (signal.aborted) return;
    const counts = { firing: firing.length, resolved: resolved.length };
    const report = { receiver: this.receiver.name, group: group.key, ...counts };
    if (outcome instanceof Error) {
      const refused = outcome instanceof Refusal ? unsent : [];
      const updates = refused.map((alert) => alerts.toUpdate(alert, 'due'));
      ledger.record(updates, { ...report, isDelivered: false, problem: outcome.message });
      return this.#noteFailure(group, outcome);
    }
    const updates = [
      ...firing.map((alert) => alerts.toUpdate(alert, 'firing')),
      ...resolved.map((alert) => alerts.toUpdate(alert, 'resolved')),
    ];
    ledger.record(updates, { ...report, isDelivered: true, problem: outcome.problem });
    this.#counts.sent += updates.length;
    this.#noteSuccess(group, outcome, missed.length > 0);
  }

  /** @param needsFollowUp the message showed ended alerts as firing, so their resolution must not wait. */
  #noteSuccess(group: Group, { retry }: SendResult, needsFollowUp: boolean): void {
    const nowMs = this.context.clock.monotonicMs();
    cancelMessage(group);
    group.sentAtMs = nowMs;
    group.reviewAtMs = -Infinity;
    group.deferred = retry && { retry, atMs: nowMs + SLOW_RETRY_MS };
    if (needsFollowUp) group.dueAtMs = nowMs;
  }

  #noteFailure(group: Group, error: Error): void {
    const { clock, random } = this.context;
    const refusal = error instanceof Refusal ? error : undefined;
    this.#counts.errors++;
    group.failures++;
    group.problem = error.message;
    const delayMs = backoffMs(random, group.failures, BACKOFF.baseMs, BACKOFF.maxMs);
    group.dueAtMs = clock.monotonicMs() + (refusal?.isPermanent ? SLOW_RETRY_MS : delayMs);
    this.#pausedUntilMs = clock.monotonicMs() + (refusal?.retryAfterMs ?? 0);
  }

  async #retryDeferred(group: Group, signal: AbortSignal): Promise<void> {
    const { clock } = this.context;
    const { deferred, sentAtMs = 0 } = group;
    if (deferred === undefined) return;
    const outcome = await this.#attempt(deferred.retry, signal);
    const retry = outcome instanceof Error ? deferred.retry : outcome.retry;
    const nowMs = clock.monotonicMs();
    const isExpired = nowMs - sentAtMs > RESOLUTION_AGE_MS_MAX;
    group.deferred = retry === undefined || isExpired ? undefined : { retry, atMs: nowMs + SLOW_RETRY_MS };
  }

  #send(
    content: Omit<GroupMessage, 'receiver' | 'externalUrl' | 'timeMs'>,
    signal: AbortSignal,
  ): Promise<SendResult | Error> {
    const { clock, externalUrl } = this.context;
    const message = { ...content, receiver: this.receiver.name, externalUrl, timeMs: clock.nowMs() };
    return this.#attempt((end) => this.receiver.send(message, end), signal);
  }

  async #attempt(
    request: NonNullable<SendResult['retry']>,
    signal: AbortSignal,
  ): Promise<SendResult | Error> {
    const outcome = await attempt(request, { clock: this.context.clock, timeoutMs: TIMEOUT_MS, signal });
    if (!(outcome instanceof Error)) this.#partialProblem = outcome.problem;
    return outcome;
  }
}

function classifyMessage(plan: GroupPlan): MessageReason {
  const open = plan.known.length + plan.withheld.length;
  if (plan.new.length + plan.missed.length > 0)
    return open + plan.resolved.length === 0 ? 'first notification' : 'new alerts added';
  if (plan.resolved.length === 0) return 'repeat interval elapsed';
  return open === 0 ? 'all alerts resolved' : 'some alerts resolved';
}

function mayHave(group: AlertGroup, alert: OutgoingAlert): boolean {
  const state = group.deliveryOf(alert)?.state;
  return state === 'firing' || state === 'attempted';
}

function cancelMessage(group: Group): void {
  group.dueAtMs = Infinity;
  group.queued = 0;
  group.failures = 0;
  group.problem = undefined;
}
