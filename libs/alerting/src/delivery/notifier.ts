/**
 * Delivers alerts to all receivers.
 *
 * 1. `send` never blocks or throws. Each receiver has its own queue, so a slow receiver delays no other.
 * 2. Delivery is at least once, provided that the caller repeats its alerts about every minute.
 */
import { Fault } from '@ringwatch/kernel';
import { isHeartbeat } from '../heartbeat.ts';
import type { AlertLabels, AlertNotice } from '../rule.ts';
import { MessageQueue } from './message-queue.ts';
import { NotifierQueue } from './notifier-queue.ts';
import type { DeliveryOptions, DeliveryStats, Receiver, ReceiverQueue } from './receiver.ts';

export interface NotifierOptions extends DeliveryOptions {
  readonly receivers: readonly Receiver[];
  /** Added to each alert that lacks them. */
  readonly externalLabels?: AlertLabels;
}

export interface TestResult {
  readonly name: string;
  /** Undefined if the receiver accepted the message. */
  readonly problem: string | undefined;
}

const TEST_VALIDITY_MS = 120_000;

export class Notifier {
  readonly #queues = new Map<Receiver, ReceiverQueue>();

  constructor(private readonly options: NotifierOptions) {
    const delivery = { ...options, externalUrl: options.externalUrl?.replace(/\/+$/, '') };
    for (const receiver of options.receivers) {
      const queue =
        receiver.kind === 'message'
          ? new MessageQueue(receiver, delivery)
          : new NotifierQueue(receiver, delivery);
      this.#queues.set(receiver, queue);
    }
  }

  /** Credentials and a path prefix may be secret, and are omitted. */
  get alertmanagerUrls(): string[] {
    return this.options.receivers.flatMap((receiver) => {
      if (receiver.kind !== 'alertmanager') return [];
      const { origin, pathname } = new URL(receiver.url);
      return `${origin}${pathname === '/api/v2/alerts' ? '' : '/xxxxx'}/api/v2/alerts`;
    });
  }

  /** In the order of the receivers. */
  get stats(): readonly DeliveryStats[] {
    return Array.from(this.#queues.values(), (queue) => queue.stats);
  }

  send(alerts: readonly AlertNotice[]): void {
    const { externalLabels } = this.options;
    const labelled = alerts.map((alert) => ({ ...alert, labels: { ...externalLabels, ...alert.labels } }));
    for (const [receiver, queue] of this.#queues)
      queue.add(labelled.filter((alert) => accepts(receiver, alert)));
  }

  /**
   * Sends a test alert, regardless of filters and silences.
   * @param only a receiver's name, or '' for all.
   * @param sender names this process in the message.
   */
  async test(only: string, signal: AbortSignal, sender = 'ringwatch'): Promise<TestResult[]> {
    const { clock, externalLabels } = this.options;
    const alert: AlertNotice = {
      labels: { ...externalLabels, alertname: 'RingwatchTest', severity: 'info' },
      annotations: { summary: `This is a test message from ${sender}. No action is needed.` },
      isResolved: false,
      startsAtMs: clock.nowMs(),
      endsAtMs: clock.nowMs() + TEST_VALIDITY_MS,
      expression: 'up',
    };
    const chosen = [...this.#queues].filter(([{ name }]) => only === '' || name === only);
    if (chosen.length === 0) throw noReceiver(only, this.options.receivers);
    return Promise.all(
      chosen.map(async ([{ name }, queue]) => ({ name, problem: await queue.test(alert, signal) })),
    );
  }

  /**
   * Drops all undelivered alerts and cancels requests: another process is responsible now, or this one stops.
   */
  clear(): void {
    for (const queue of this.#queues.values()) queue.clear();
  }
}

export function noReceiver(wanted: string, receivers: readonly Receiver[]): Fault {
  const names = receivers.map(({ name }) => JSON.stringify(name)).join(', ');
  const problem =
    names === ''
      ? 'the broker that evaluates rules has no receivers; start every broker with --receivers FILE'
      : `no receiver is named ${JSON.stringify(wanted)}; use one of ${names}`;
  return new Fault('not_found', `cannot send a test message: ${problem}`, { reason: 'receiver_unknown' });
}

function accepts({ kind, filter }: Receiver, alert: AlertNotice): boolean {
  if (kind === 'alertmanager') return true;
  if (kind === 'heartbeat') return isHeartbeat(alert) && !alert.isResolved;
  return !isHeartbeat(alert) && filter?.matches(alert.labels) !== false;
}
