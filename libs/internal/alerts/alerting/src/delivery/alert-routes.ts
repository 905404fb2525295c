/** Explains to a reader of the alerts where each alert goes, and why it is withheld. */
import { TimeSlices, type Clock } from '@ringwatch/kernel';
import { isHeartbeat } from '../heartbeat.ts';
import { stateOf, type Alert } from '../rule-state.ts';
import type { AlertLabels } from '../rule.ts';
import type { Notifier } from './notifier.ts';
import type { ApiReceiver, Receiver } from './receiver.ts';

export interface AlertRoute {
  /** The labels of an alert that inhibits this one. */
  readonly inhibitedBy?: AlertLabels | undefined;
  /** An Alertmanager gets the alert, whatever silences and inhibits it here. */
  readonly isForwarded?: true | undefined;
  /** The labels at Alertmanager, if relabelling has changed or removed one of the alert's. */
  readonly forwardedLabels?: AlertLabels | undefined;
}

export interface AlertRoutesOptions {
  readonly notifier: Pick<Notifier, 'receivers' | 'inhibitions'>;
  readonly clock: Clock;
  readonly externalLabels: AlertLabels;
  /** The address of Alertmanager's page for a browser. */
  readonly alertmanagerExternalUrl?: string | undefined;
}

export class AlertRoutes {
  constructor(private readonly options: AlertRoutesOptions) {}

  /** Undefined if there is no Alertmanager, or its address may be secret. */
  get alertmanagerUrl(): string | undefined {
    const url = this.options.alertmanagerExternalUrl ?? this.#alertmanagers[0]?.pageUrl;
    return url?.replace(/\/+$/, '');
  }

  get hasAlertmanager(): boolean {
    return this.#alertmanagers.length > 0;
  }

  /** A heartbeat receiver gets no alerts. */
  get hasReceivers(): boolean {
    return this.options.notifier.receivers.some(({ kind }) => kind !== 'heartbeat');
  }

  /** Returns true if there are receivers, but the matchers or the relabelling of each exclude the alert. */
  isUnrouted(alert: Pick<Alert, 'labels'>): boolean {
    if (!this.hasReceivers || isHeartbeat(alert)) return false;
    const labels = { ...this.options.externalLabels, ...alert.labels };
    return !this.options.notifier.receivers.some((receiver) => accepts(receiver, labels));
  }

  async describe(alerts: readonly Alert[]): Promise<Map<Alert, AlertRoute>> {
    const { notifier, clock } = this.options;
    const targets = alerts
      .filter((alert) => stateOf(alert) !== 'resolved')
      .map((alert) => {
        const times = { startsAtMs: alert.firedAtMs ?? clock.nowMs(), endsAtMs: Infinity };
        return { ...alert, ...times, isResolved: false, alert };
      });
    const sources = await notifier.inhibitions.findSources(targets);
    const alertmanagers = this.#alertmanagers;
    const slices = new TimeSlices(clock);
    const routes = new Map<Alert, AlertRoute>();
    for (const target of targets) {
      const inhibitedBy = stateOf(target.alert) === 'firing' ? sources.get(target) : undefined;
      routes.set(target.alert, { inhibitedBy, ...this.#describeForwarding(target.labels, alertmanagers) });
      await slices.pause();
    }
    return routes;
  }

  get #alertmanagers(): ApiReceiver[] {
    const { receivers } = this.options.notifier;
    return receivers.filter((receiver): receiver is ApiReceiver => receiver.kind === 'alertmanager');
  }

  #describeForwarding(own: AlertLabels, alertmanagers: readonly ApiReceiver[]): AlertRoute {
    for (const { relabel } of alertmanagers) {
      const labels = relabel === undefined ? own : relabel({ ...this.options.externalLabels, ...own });
      if (labels === undefined) continue;
      const isChanged = Object.entries(own).some(([name, value]) => labels[name] !== value);
      return { isForwarded: true, forwardedLabels: isChanged ? labels : undefined };
    }
    return {};
  }
}

function accepts(receiver: Receiver, labels: AlertLabels): boolean {
  if (receiver.kind === 'heartbeat') return false;
  if (receiver.kind !== 'alertmanager') return receiver.filter?.matches(labels) ?? true;
  return receiver.relabel === undefined || receiver.relabel(labels) !== undefined;
}
