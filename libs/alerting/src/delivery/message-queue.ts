/**
 * Sends one message per alert name to a receiver that people read.
 *
 * 1. A message has the group's state at the time of the attempt, so a retry is never outdated.
 * 2. Each group has its own backoff, and the group with the fewest failures goes first.
 */
import { backoffMs, sleep } from '@ringwatch/kernel';
import type { AlertNotice } from '../rule.ts';
import { AlertGroup } from './alert-group.ts';
import {
  attempt,
  QUEUED_MAX,
  type DeliveryOptions,
  type DeliveryStats,
  type MessageReceiver,
  type ReceiverQueue,
} from './receiver.ts';

/** Times are monotonic. */
interface Group {
  readonly name: string;
  readonly alerts: AlertGroup;
  /** When to check whether a message is needed. */
  reviewAtMs: number;
  /** When the next message is due, or Infinity if none is needed. */
  dueAtMs: number;
  sentAtMs: number;
  queued: number;
  failures: number;
  problem: string | undefined;
}

/** Slack accepts one message per second. */
const TICK_MS = 1_000;
const REVIEW_MS = 60_000;
/** A mail server may delay its greeting by some seconds. */
const TIMEOUT_MS = 20_000;
const BACKOFF = { baseMs: 2_000, maxMs: 60_000 };

export class MessageQueue implements ReceiverQueue {
  readonly #groups = new Map<string, Group>();
  readonly #counts = { sent: 0, errors: 0, dropped: 0 };
  /** The problem of the last delivered message, if only some recipients got it. */
  #partialProblem: string | undefined;
  #running: AbortController | undefined;

  constructor(
    private readonly receiver: MessageReceiver,
    private readonly options: DeliveryOptions,
  ) {}

  get stats(): DeliveryStats {
    const groups = [...this.#groups.values()];
    const queued = groups.reduce((sum, group) => sum + group.queued, 0);
    const failing = groups.find(({ problem }) => problem !== undefined);
    return { ...this.#counts, queued, problem: failing?.problem ?? this.#partialProblem };
  }

  add(alerts: readonly AlertNotice[]): void {
    const { clock, queuedMax = QUEUED_MAX } = this.options;
    let size = [...this.#groups.values()].reduce((sum, group) => sum + group.alerts.size, 0);
    for (const alert of alerts) {
      const group = this.#groupOf(alert.labels['alertname'] ?? '');
      const before = group.alerts.size;
      // A full queue still accepts one alert per group, so that a flood hides no other rule.
      if (size < queuedMax || before === 0 || group.alerts.has(alert))
        group.alerts.record(alert, clock.nowMs());
      else this.#counts.dropped++;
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

  async test(alert: AlertNotice, signal: AbortSignal): Promise<string | undefined> {
    const outcome = await this.#send(alert.labels['alertname'] ?? '', [alert], signal);
    return outcome instanceof Error ? outcome.message : outcome;
  }

  #groupOf(name: string): Group {
    const group = this.#groups.get(name) ?? {
      name,
      alerts: new AlertGroup(),
      reviewAtMs: -Infinity,
      dueAtMs: Infinity,
      sentAtMs: -Infinity,
      queued: 0,
      failures: 0,
      problem: undefined,
    };
    this.#groups.set(name, group);
    return group;
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { clock } = this.options;
    while (this.#groups.size > 0) {
      const groups = [...this.#groups.values()];
      const nowMs = clock.monotonicMs();
      for (const group of groups) if (group.reviewAtMs <= nowMs && !signal.aborted) await this.#review(group);
      const due = groups.filter(({ dueAtMs }) => dueAtMs <= clock.monotonicMs());
      const [next] = due.sort((a, b) => a.failures - b.failures || a.dueAtMs - b.dueAtMs);
      if (next !== undefined && !signal.aborted) await this.#deliver(next, signal);
      await sleep(clock, TICK_MS, signal);
      if (signal.aborted) return;
    }
    this.#running = undefined;
  }

  /** Schedules or cancels the group's next message. @returns the alerts of that message. */
  async #review(group: Group): Promise<AlertNotice[]> {
    const { clock, silences } = this.options;
    const { groupWaitMs, groupIntervalMs, repeatIntervalMs } = this.receiver;
    const { alerts } = group;
    const nowMs = clock.monotonicMs();
    group.reviewAtMs = nowMs + REVIEW_MS;
    this.#counts.dropped += alerts.removeExpired(clock.nowMs());
    if (alerts.size === 0) this.#groups.delete(group.name);

    const { unannounced, announcedFiring } = alerts;
    const needsReminder = nowMs >= group.sentAtMs + repeatIntervalMs;
    const candidates = unannounced.length > 0 || needsReminder ? [...unannounced, ...announcedFiring] : [];
    const withheld = await silences?.findWithheld(
      candidates,
      (alert) => alerts.announcedStateOf(alert) === 'resolved',
    );
    const isWanted = (alert: AlertNotice): boolean =>
      withheld?.has(alert) !== true || (alert.isResolved && alerts.announcedStateOf(alert) === 'firing');
    alerts.markAnnounced(unannounced.filter((alert) => alert.isResolved && !isWanted(alert)));
    const content = needsReminder || unannounced.some(isWanted) ? candidates.filter(isWanted) : [];

    group.queued = content.length;
    if (content.length === 0) cancelMessage(group);
    else if (group.dueAtMs === Infinity)
      group.dueAtMs = Math.max(nowMs + groupWaitMs, group.sentAtMs + groupIntervalMs);
    return content;
  }

  async #deliver(group: Group, signal: AbortSignal): Promise<void> {
    const { clock, logger, random } = this.options;
    const receiver = this.receiver.name;
    const content = await this.#review(group);
    if (content.length === 0 || signal.aborted) return;
    const before = this.stats.problem;
    const outcome = await this.#send(group.name, content, signal);
    if (this.#groups.get(group.name) !== group) return;
    if (outcome instanceof Error) {
      this.#counts.errors++;
      group.failures++;
      group.problem = outcome.message;
      group.dueAtMs = clock.monotonicMs() + backoffMs(random, group.failures, BACKOFF.baseMs, BACKOFF.maxMs);
    } else {
      this.#counts.sent += content.length;
      group.alerts.markAnnounced(content);
      group.sentAtMs = clock.monotonicMs();
      cancelMessage(group);
    }
    const { problem } = this.stats;
    if (problem === before) return;
    if (problem === undefined) logger.info({ receiver }, 'alert delivery has recovered');
    else logger.warn({ receiver, problem }, 'cannot deliver alerts');
  }

  async #send(
    name: string,
    alerts: readonly AlertNotice[],
    signal: AbortSignal,
  ): Promise<Error | string | undefined> {
    const { clock, externalUrl = '' } = this.options;
    const firing = alerts.filter(({ isResolved }) => !isResolved);
    const resolved = alerts.filter(({ isResolved }) => isResolved);
    const message = { name, firing, resolved, externalUrl };
    const outcome = await attempt((end) => this.receiver.send(message, end), {
      clock,
      timeoutMs: TIMEOUT_MS,
      signal,
    });
    if (!(outcome instanceof Error)) this.#partialProblem = outcome;
    return outcome;
  }
}

function cancelMessage(group: Group): void {
  group.dueAtMs = Infinity;
  group.queued = 0;
  group.failures = 0;
  group.problem = undefined;
}
