/**
 * The two alerts that brokers cannot raise, because rule evaluation needs a broker and a quorum. A gateway
 * evaluates them by probing the cluster, and keeps their state in memory.
 */
import { sleep, type Clock } from '@ringwatch/kernel';
import type { RuleStatus } from './evaluation/rule-evaluator.ts';
import { stateOf, stepRule, type Alert, type Alerts } from './rule-state.ts';
import type { AlertNotice, Rule } from './rule.ts';

export type ClusterHealth = 'ok' | 'unreachable' | 'leaderless';

export interface ClusterWatchOptions {
  /** Must not reject. */
  readonly probe: (signal: AbortSignal) => Promise<ClusterHealth>;
  readonly notify: (alerts: readonly AlertNotice[]) => void;
  /** The label `gateway`. Gateways may see different networks, so each has its own alerts. */
  readonly gateway: string;
  readonly intervalMs: number;
  readonly clock: Clock;
}

export const GATEWAY_ALERTS = [
  {
    health: 'unreachable',
    name: 'RingwatchNoBrokerReachable',
    summary: 'The gateway reaches no broker',
    description: 'Queries fail, and rules may not be evaluated. Check the brokers and the network to them.',
  },
  {
    health: 'leaderless',
    name: 'RingwatchQuorumLost',
    summary: 'The gateway reaches no quorum of brokers',
    description:
      'Rules may not be evaluated. If other gateways work, check the network of this one. Otherwise start ' +
      'the stopped brokers, or recover the cluster.',
  },
] as const;
/** An election or a restart takes less than this many intervals. */
const FOR_INTERVALS = 2;
/** A receiver resolves a firing alert by itself after four minutes or intervals, as with Prometheus. */
const VALIDITY = { intervals: 4, minMs: 240_000 };
/** Not evaluated. It only gives the alert a chart. */
const CHART = 'up{job="ringwatch-system"}';

export class ClusterWatch {
  #statuses: readonly RuleStatus[];

  constructor(private readonly options: ClusterWatchOptions) {
    const { gateway, intervalMs } = options;
    this.#statuses = GATEWAY_ALERTS.map(({ name, summary, description }) => {
      const rule: Rule = {
        key: name,
        name,
        group: 'ringwatch-gateway',
        intervalMs,
        expression: CHART,
        forMs: FOR_INTERVALS * intervalMs,
        keepFiringForMs: 0,
        labels: { severity: 'critical', gateway },
        annotations: { summary, description },
        limit: 1,
        isBuiltIn: true,
      };
      return { rule, alerts: new Map(), last: undefined };
    });
  }

  get statuses(): readonly RuleStatus[] {
    return this.#statuses;
  }

  listAlerts(): Alert[] {
    return this.#statuses.flatMap(({ alerts }) => [...alerts.values()]);
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, probe, intervalMs } = this.options;
    for (;;) {
      await sleep(clock, intervalMs, signal);
      const timeMs = clock.nowMs();
      const health = signal.aborted ? undefined : await probe(signal);
      if (health === undefined || signal.aborted) return;
      this.#statuses = this.#statuses.map(({ rule, alerts }, i) => ({
        rule,
        alerts: stepRule(rule, alerts, {
          timeMs,
          samples: GATEWAY_ALERTS[i]?.health === health ? [{ labels: {}, value: 1 }] : [],
          expand: (text) => text,
          // An unreachable cluster may still lack its quorum.
          isHeld: () => health === 'unreachable',
        }),
        last: { timeMs, durationMs: clock.nowMs() - timeMs, expression: CHART, fault: undefined },
      }));
      this.options.notify(this.#statuses.flatMap(({ alerts }) => this.#noticesOf(alerts)));
    }
  }

  #noticesOf(alerts: Alerts): AlertNotice[] {
    const { clock, intervalMs } = this.options;
    const expiresAtMs = clock.nowMs() + Math.max(VALIDITY.minMs, VALIDITY.intervals * intervalMs);
    return [...alerts.values()]
      .filter((alert) => stateOf(alert) !== 'pending')
      .map(({ labels, annotations, activeAtMs, firedAtMs, resolvedAtMs }) => ({
        labels,
        annotations,
        isResolved: resolvedAtMs !== undefined,
        startsAtMs: firedAtMs ?? activeAtMs,
        endsAtMs: resolvedAtMs ?? expiresAtMs,
        expression: CHART,
      }));
  }
}
