/** Wires the gateway's own alerts to the brokers and the receivers. */
import { hostname } from 'node:os';
import { ClusterWatch, Notifier, type ClusterHealth } from '@ringwatch/alerting';
import { ReceiverTester, SilenceIndex } from '@ringwatch/alerting/internal';
import type { BrokerQueries } from '@ringwatch/broker-client';
import { AlertClient, watchReceiverTests } from '@ringwatch/broker-client/internal';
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
  link: Pick<Parameters<typeof watchReceiverTests>[0], 'brokers' | 'credentials'>,
  name: string,
): Promise<AlertParts> {
  const { config, logger, lifecycle } = service;
  const receivers = await openReceivers(config);
  const external = externalOf(config);
  const client = new AlertClient({ ...link, connect: connectAlerts, clock, random });
  lifecycle.on('close', 'silences', () => client.close());
  const silences = new SilencesApi(client, clock, `gateway/${name}`);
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
  const { evaluateRules } = config;
  const tester = new ReceiverTester({
    role: 'gateway',
    name: () => name,
    evaluateRules,
    receivers,
    notifier,
  });
  publishNotifier(service, receivers, notifier, tester.digests);
  void watchReceiverTests({
    ...link,
    connect: connectAlerts,
    tester,
    clock,
    random,
    signal: lifecycle.signal,
  });
  if (!evaluateRules) return { rules: new RulesApi(brokers, { statuses: [] }, index), silences, client };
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
