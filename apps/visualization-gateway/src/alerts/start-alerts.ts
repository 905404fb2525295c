/** Wires the gateway's own alerts to the brokers and the receivers. */
import { hostname } from 'node:os';
import { ClusterWatch, Notifier, type ClusterHealth } from '@ringwatch/alerting';
import type { BrokerQueries } from '@ringwatch/broker-client';
import { systemClock as clock, systemRandom as random } from '@ringwatch/kernel/system';
import type { ServiceProcess } from '@ringwatch/service';
import { externalOf, postJson, publishNotifier, receiversOf } from '@ringwatch/service/internal';
import type { AlertsConfig } from './alerts-config.ts';
import { RulesApi } from './rules-api.ts';

export function startAlerts(service: ServiceProcess<AlertsConfig>, brokers: BrokerQueries): RulesApi {
  const { config, logger, lifecycle } = service;
  const receivers = receiversOf(config);
  const notifier = new Notifier({ receivers, ...externalOf(config), post: postJson, clock, random, logger });
  publishNotifier(service, receivers, notifier);
  if (!config.evaluateRules) return new RulesApi(brokers, { statuses: [] });
  const watch = new ClusterWatch({
    probe: (signal) =>
      brokers.getCluster({ signal }).then<ClusterHealth, ClusterHealth>(
        ({ leader }) => (leader === undefined ? 'leaderless' : 'ok'),
        () => 'unreachable',
      ),
    notify: (alerts) => notifier.send(alerts),
    gateway: hostname(),
    intervalMs: config.ruleIntervalMs,
    clock,
  });
  void watch.run(lifecycle.signal);
  return new RulesApi(brokers, watch);
}
