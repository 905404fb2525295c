/** Wires the gateway's own alerts to the brokers and the receivers. */
import { hostname } from 'node:os';
import {
  AlertRoutes,
  ClusterWatch,
  Notifier,
  ReceiverTester,
  SilenceIndex,
  type ClusterHealth,
} from '@ringwatch/alerting';
import type { BrokerQueries } from '@ringwatch/broker-client';
import { AlertClient, watchReceiverTests } from '@ringwatch/broker-client/internal';
import { systemClock as clock, systemRandom as random } from '@ringwatch/kernel/system';
import { DeliveriesApi, PastAlerts, RulesApi, SilencesApi } from '@ringwatch/query-frontend';
import { Receivers } from '@ringwatch/receivers';
import { discoveryVariables, externalOf, publishNotifier, type ServiceProcess } from '@ringwatch/service';
import { connectAlerts } from '../nest-connection.ts';
import type { AlertsConfig } from './alerts-config.ts';

export interface AlertParts {
  readonly rules: RulesApi;
  readonly past: PastAlerts;
  readonly silences: SilencesApi;
  readonly deliveries: DeliveriesApi;
  readonly client: AlertClient;
  readonly receivers: Receivers;
}

export async function startAlerts(
  service: ServiceProcess<AlertsConfig>,
  brokers: BrokerQueries,
  link: Pick<Parameters<typeof watchReceiverTests>[0], 'brokers' | 'credentials'>,
  name: string,
): Promise<AlertParts> {
  const { config, logger, lifecycle } = service;
  const external = externalOf(config);
  const receivers = await Receivers.open(config, {
    ...external,
    env: discoveryVariables(),
    clock,
    logger,
    signal: lifecycle.signal,
  });
  const client = new AlertClient({ ...link, connect: connectAlerts, clock, random });
  lifecycle.on('close', 'silences', () => client.close());
  const silences = new SilencesApi(client, clock, `gateway/${name}`);
  const index = new SilenceIndex(() => silences.known, clock, external.externalLabels);
  const watch: ClusterWatch = new ClusterWatch({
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
  const delivery = {
    ...external,
    silences: index,
    listAlerts: () => watch.listAlerts(),
    clock,
    random,
    logger,
  };
  const notifier = new Notifier({ ...receivers.routing, ...delivery });
  receivers.onChange((routing) => notifier.configure(routing));
  const { evaluateRules } = config;
  const { problems } = receivers;
  const tester = new ReceiverTester({ role: 'gateway', name: () => name, evaluateRules, notifier, problems });
  publishNotifier(service, notifier, problems, tester);
  void watchReceiverTests({
    ...link,
    connect: connectAlerts,
    tester,
    clock,
    random,
    signal: lifecycle.signal,
  });
  if (evaluateRules) void watch.run(lifecycle.signal);
  const routes = new AlertRoutes({ ...config, ...external, notifier, clock });
  const rules = new RulesApi(brokers, evaluateRules ? watch : { statuses: [] }, index, routes);
  const past = new PastAlerts(rules, external);
  return { rules, past, silences, deliveries: new DeliveriesApi(client, notifier), client, receivers };
}
