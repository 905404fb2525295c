/** Wires the gateway's own alerts to the brokers and the receivers. */
import { hostname } from 'node:os';
import { ClusterWatch, Notifier, type ClusterHealth } from '@ringwatch/alerting';
import { SilenceIndex } from '@ringwatch/alerting/internal';
import type { BrokerQueries } from '@ringwatch/broker-client';
import { AlertClient } from '@ringwatch/broker-client/internal';
import { systemClock as clock, systemRandom as random } from '@ringwatch/kernel/system';
import { RulesApi, SilencesApi } from '@ringwatch/query-frontend';
import { openReceivers, postJson } from '@ringwatch/receivers';
import type { ServiceProcess } from '@ringwatch/service';
import { externalOf, publishNotifier } from '@ringwatch/service/internal';
import { connectAlerts } from '../nest-connection.ts';
import type { AlertsConfig } from './alerts-config.ts';

export interface AlertParts {
  readonly rules: RulesApi;
  readonly silences: SilencesApi;
  readonly client: AlertClient;
}

export async function startAlerts(
  service: ServiceProcess<AlertsConfig>,
  brokers: BrokerQueries,
  link: Pick<ConstructorParameters<typeof AlertClient>[0], 'brokers' | 'credentials'>,
): Promise<AlertParts> {
  const { config, logger, lifecycle } = service;
  const receivers = await openReceivers(config);
  const external = externalOf(config);
  const client = new AlertClient({ ...link, connect: connectAlerts, clock, random });
  lifecycle.on('close', 'silences', () => client.close());
  const silences = new SilencesApi(client, clock);
  const index = new SilenceIndex(() => silences.known, clock, external.externalLabels);
  const notifier = new Notifier({
    receivers,
    ...external,
    silences: index,
    post: postJson,
    clock,
    random,
    logger,
  });
  publishNotifier(service, receivers, notifier);
  if (!config.evaluateRules)
    return { rules: new RulesApi(brokers, { statuses: [] }, index), silences, client };
  const watch = new ClusterWatch({
    probe: async (signal): Promise<ClusterHealth> => {
      const cluster = await brokers.getCluster({ signal }).catch(() => undefined);
      if (cluster === undefined) return 'unreachable';
      void silences.refresh(signal);
      return cluster.leader === undefined ? 'leaderless' : 'ok';
    },
    notify: (alerts) => notifier.send(alerts),
    gateway: hostname(),
    intervalMs: config.ruleIntervalMs,
    clock,
  });
  void watch.run(lifecycle.signal);
  return { rules: new RulesApi(brokers, watch, index), silences, client };
}
