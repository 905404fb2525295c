/**
 * Delivers alerts to all receivers.
 *
 * 1. `send` never blocks or throws. Each receiver has its own queue, so a slow receiver delays no other.
 * 2. Delivery is at least once, provided that the caller repeats its alerts about every minute.
 * 3. With a log, the next leader repeats only a request that was in flight (delivery-ledger.ts).
 */
import type { RecentMessage } from '@ringwatch/cluster';
import { Fault, type Clock, type Logger, type Random } from '@ringwatch/kernel';
import { isHeartbeat } from '../heartbeat.ts';
import type { InhibitRule } from '../inhibition/inhibit-rule.ts';
import { InhibitionIndex } from '../inhibition/inhibition-index.ts';
import { ownLabelsOf, type Alert } from '../rule-state.ts';
import type { AlertLabels, AlertNotice } from '../rule.ts';
import type { SilenceIndex } from '../silences/silence-index.ts';
import { DeliveryLedger, type DeliveryLog } from './delivery-ledger.ts';
import { fingerprintOf } from './fingerprint.ts';
import { sharedPrefixOf } from './incident-limit.ts';
import { MessageQueue } from './message-queue.ts';
import { NotifierQueue } from './notifier-queue.ts';
import type { Receiver } from './receiver.ts';
import {
  identifyReceiver,
  keyPrefixOf,
  QUEUED_MAX,
  type DeliveryCounts,
  type DeliveryStats,
  type OutgoingAlert,
  type QueueContext,
  type ReceiverQueue,
} from './receiver-queue.ts';

/** The settings that a reload replaces. */
export interface Routing {
  readonly receivers: readonly Receiver[];
  readonly inhibitRules?: readonly InhibitRule[];
}

export interface NotifierOptions extends Routing {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Added to each alert that lacks them. */
  readonly externalLabels?: AlertLabels;
  /** The dashboard's URL, for the links in notifications. */
  readonly externalUrl?: string | undefined;
  readonly silences?: Pick<SilenceIndex, 'findWithheld'>;
  /** Returns the alerts of all rules, which may inhibit others. */
  readonly listAlerts?: () => readonly Alert[];
  /** Replicates the record of deliveries. */
  readonly log?: DeliveryLog;
  /** Default: {@link QUEUED_MAX}. */
  readonly queuedMax?: number;
}

export interface TestResult {
  readonly name: string;
  /** Undefined if the receiver accepted the message. */
  readonly problem: string | undefined;
  readonly hint?: string | undefined;
}

const TEST_VALIDITY_MS = 120_000;

export class Notifier {
  readonly #context: QueueContext;
  /** The counts of the receivers that reloads have removed. */
  #removed: DeliveryCounts = { sent: 0, errors: 0, dropped: 0, queued: 0 };
  /** By the receiver's identity. */
  #queues = new Map<string, ReceiverQueue>();
  #inhibitions: InhibitionIndex;
  #ledger: DeliveryLedger | undefined;

  constructor(private readonly options: NotifierOptions) {
    const { clock, random, logger, externalUrl = '', queuedMax = QUEUED_MAX } = options;
    this.#context = {
      clock,
      random,
      logger,
      queuedMax,
      externalUrl: externalUrl.replace(/\/+$/, ''),
      ledger: () => this.#ledger ?? this.#openLedger(),
      findWithheld: this.#findWithheld,
    };
    this.#inhibitions = this.#indexInhibitions([]);
    this.configure(options);
  }

  get receivers(): Receiver[] {
    return Array.from(this.#queues.values(), ({ receiver }) => receiver);
  }

  get inhibitions(): Pick<InhibitionIndex, 'findSources'> {
    return this.#inhibitions;
  }

  /** Credentials and a path prefix may be secret, and are omitted. */
  get alertmanagerUrls(): string[] {
    return this.receivers.flatMap((receiver) =>
      receiver.kind === 'message' ? [] : (receiver.listedUrl ?? []),
    );
  }

  /** In the order of the receivers. */
  get stats(): readonly DeliveryStats[] {
    return Array.from(this.#queues.values(), (queue) => queue.stats);
  }

  get totals(): DeliveryCounts {
    return this.stats.reduce(addCounts, this.#removed);
  }

  /** Oldest first. */
  get recentMessages(): readonly RecentMessage[] {
    if (this.#ledger?.isCurrent) return this.#ledger.recent;
    return this.options.log?.readDeliveries().recent ?? [];
  }

  /** A receiver that stays keeps its queue. A new receiver gets the alerts with their next repetition. */
  configure({ receivers, inhibitRules = [] }: Routing): void {
    const previous = this.#queues;
    this.#queues = new Map();
    for (const receiver of receivers) {
      const identity = identifyReceiver(receiver);
      const queue = previous.get(identity) ?? this.#openQueue(receiver);
      queue.receiver = receiver;
      previous.delete(identity);
      this.#queues.set(identity, queue);
    }
    for (const queue of previous.values()) {
      queue.clear();
      this.#removed = addCounts(this.#removed, queue.stats);
    }
    this.#inhibitions = this.#indexInhibitions(inhibitRules);
  }

  send(alerts: readonly AlertNotice[]): void {
    const ledger = this.#openLedger();
    this.#inhibitions.invalidate();
    if (this.#queues.size === 0) return;
    const outgoing = alerts.map((alert) => this.#toOutgoing(alert));
    for (const queue of this.#queues.values()) queue.add(selectAlerts(queue.receiver, outgoing, ledger));
  }

  /**
   * Sends a test alert, regardless of filters and silences.
   * @param only a receiver's name, or '' for all.
   * @param sender names this process in the message.
   */
  async test(only: string, signal: AbortSignal, sender = 'ringwatch'): Promise<TestResult[]> {
    const { clock } = this.options;
    const alert = this.#toOutgoing({
      labels: { alertname: 'RingwatchTest', severity: 'info' },
      annotations: { summary: `This is a test message from ${sender}. No action is needed.` },
      isResolved: false,
      startsAtMs: clock.nowMs(),
      endsAtMs: clock.nowMs() + TEST_VALIDITY_MS,
      expression: 'up',
    });
    const chosen = [...this.#queues.values()].filter(({ receiver }) => only === '' || receiver.name === only);
    if (chosen.length === 0) throw noReceiver(only, this.receivers);
    return Promise.all(
      chosen.map(async (queue) => {
        const { name, hint } = queue.receiver;
        return { name, problem: await queue.test(alert, signal), ...(hint !== undefined && { hint }) };
      }),
    );
  }

  /**
   * Drops all undelivered alerts and cancels requests: another process is responsible now, or this one stops.
   */
  clear(): void {
    for (const queue of this.#queues.values()) queue.clear();
    this.#ledger?.close();
  }

  #openQueue(receiver: Receiver): ReceiverQueue {
    if (receiver.kind === 'message') return new MessageQueue(receiver, this.#context);
    return new NotifierQueue(receiver, this.#context);
  }

  /**
   * Only {@link send} replaces a ledger, because its caller has applied the entries of earlier terms. Alerts
   * that were queued in an earlier term are outdated, even if {@link clear} was not called.
   */
  #openLedger(): DeliveryLedger {
    if (this.#ledger?.isCurrent) return this.#ledger;
    if (this.#ledger !== undefined) this.clear();
    this.#ledger = new DeliveryLedger(this.options.clock, this.options.log);
    return this.#ledger;
  }

  #indexInhibitions(rules: readonly InhibitRule[]): InhibitionIndex {
    const { clock, externalLabels, listAlerts = (): Alert[] => [] } = this.options;
    return new InhibitionIndex(rules, listAlerts, clock, externalLabels);
  }

  #toOutgoing(alert: AlertNotice): OutgoingAlert {
    const labels = { ...this.options.externalLabels, ...alert.labels };
    return { ...alert, labels, seriesLabels: ownLabelsOf(alert), fingerprint: fingerprintOf(labels) };
  }

  readonly #findWithheld: QueueContext['findWithheld'] = async (alerts, hasEnded, filter) => {
    const silenced = (await this.options.silences?.findWithheld(alerts, hasEnded)) ?? [];
    const inhibited = await this.#inhibitions.findSources(alerts, filter);
    return new Set([...silenced, ...inhibited.keys()]);
  };
}

export function noReceiver(wanted: string, receivers: readonly Receiver[]): Fault {
  const names = receivers.map(({ name }) => JSON.stringify(name)).join(', ');
  const problem =
    names === ''
      ? 'the broker that evaluates rules has no receivers; start every broker with --receivers FILE. ' +
        'With "ringwatch start", edit receivers.yml in the data folder'
      : `no receiver is named ${JSON.stringify(wanted)}; use one of ${names}`;
  return new Fault('not_found', `cannot send a test message: ${problem}`, { reason: 'receiver_unknown' });
}

function selectAlerts(
  receiver: Receiver,
  alerts: readonly OutgoingAlert[],
  ledger: DeliveryLedger,
): readonly OutgoingAlert[] {
  if (receiver.kind === 'heartbeat') return alerts.filter((alert) => isHeartbeat(alert) && !alert.isResolved);
  if (receiver.kind === 'alertmanager') {
    const { relabel } = receiver;
    if (relabel === undefined) return alerts;
    return alerts.flatMap((alert) => {
      const labels = relabel(alert.labels);
      return labels === undefined ? [] : { ...alert, labels, fingerprint: fingerprintOf(labels) };
    });
  }
  const keyPrefix = keyPrefixOf(receiver);
  const prefixes = [keyPrefix, sharedPrefixOf(keyPrefix)];
  // A reload may have narrowed the matchers since the receiver got the firing alert.
  const closesIncident = ({ isResolved, fingerprint }: OutgoingAlert): boolean =>
    isResolved && prefixes.some((prefix) => ledger.read(prefix + fingerprint)?.state === 'firing');
  const isAccepted = (alert: OutgoingAlert): boolean => receiver.filter?.matches(alert.labels) ?? true;
  return alerts.filter((alert) => !isHeartbeat(alert) && (isAccepted(alert) || closesIncident(alert)));
}

function addCounts(a: DeliveryCounts, b: DeliveryCounts): DeliveryCounts {
  return {
    sent: a.sent + b.sent,
    errors: a.errors + b.errors,
    dropped: a.dropped + b.dropped,
    queued: a.queued + b.queued,
  };
}
