/** Wires the rule evaluator to the control group, the configuration, queries, writes and the notifier. */
import {
  ClusterTests,
  ConfiguredRules,
  connectPeerTests,
  GatewayTests,
  LeaderClient,
  PeerQueries,
  RuleListing,
  ruleWriteOf,
} from '@ringwatch/alerting-node';
import {
  AlertRoutes,
  Notifier,
  ReceiverTester,
  RuleEvaluator,
  SilenceAdmin,
  SilenceIndex,
  type AlertLog,
  type DeliveryLog,
  type EvaluatorOptions,
  type RuleQuery,
  type RunRuleQuery,
} from '@ringwatch/alerting';
import type { ControlGroup, PeerChannels, ProgressMonitor, WriteAvailability } from '@ringwatch/cluster-node';
import type { ConfigReader } from '@ringwatch/config-store';
import type { FairIngest } from '@ringwatch/ingest';
import type { Clock } from '@ringwatch/kernel';
import { systemRandom as random } from '@ringwatch/kernel/system';
import type { Receivers } from '@ringwatch/receivers';
import { externalOf, publishNotifier, type ServiceProcess } from '@ringwatch/service';
import type { ReadPath } from '../query/read-path.ts';
import type { SettingsHolder } from '../settings.ts';
import type { AlertingParts } from './alerting.module.ts';
import type { EvaluationConfig } from './evaluation-config.ts';
import { publishEvaluation } from './evaluation-metrics.ts';

export interface EvaluationParts {
  readonly process: ServiceProcess<EvaluationConfig>;
  /** This broker's member id. */
  readonly self: string;
  readonly channels: PeerChannels;
  readonly control: ControlGroup;
  readonly availability: WriteAvailability;
  readonly progress: ProgressMonitor;
  readonly guardedClock: Clock;
  readonly reader: ConfigReader;
  readonly settings: SettingsHolder;
  readonly readPath: ReadPath;
  readonly receivers: Receivers;
}

export interface Evaluation {
  readonly alerting: AlertingParts;
  /** Call it once the write path exists. */
  readonly start: (ingest: FairIngest) => void;
}

export function prepareEvaluation(parts: EvaluationParts): Evaluation {
  const { control, reader, readPath, receivers } = parts;
  const { config, logger, lifecycle } = parts.process;
  const { clock } = readPath;

  const external = externalOf(config);
  const silences = new SilenceIndex(() => control.state.silences, clock, external.externalLabels);
  const log = alertLogOf(control);
  const listAlerts = (): ReturnType<RuleEvaluator['listAlerts']> => evaluator.listAlerts();
  const delivery = { ...external, silences, listAlerts, log, clock, random, logger };
  const notifier = new Notifier({ ...receivers.routing, ...delivery });
  const { tester, ...tests } = openTests(parts, notifier);
  publishNotifier(parts.process, notifier, receivers.problems, tester);
  const hasHeartbeat = (): boolean =>
    config.heartbeat || notifier.receivers.some(({ kind }) => kind === 'heartbeat');
  const source = new ConfiguredRules(reader, config.ruleIntervalMs, config.ruleAlertsMax, hasHeartbeat());
  receivers.onChange((routing) => {
    notifier.configure(routing);
    source.setHeartbeat(hasHeartbeat());
  });
  const { peerQueries, ...queries } = openQueries(parts);
  let ingest: FairIngest;
  const writes = { write: ruleWriteOf(() => ingest, clock), hasAlertSeries: config.alertSeries };
  const evaluator: RuleEvaluator = new RuleEvaluator({
    log,
    source,
    ...queries,
    ...writes,
    histogramLimits: () => parts.settings.histogramLimits,
    findBlockedHosts: () => parts.availability.findBlockedHosts(),
    externalUrl: external.externalUrl,
    notifier,
    clock,
    logger,
  });
  publishEvaluation(parts.process, evaluator, peerQueries);
  lifecycle.signal.addEventListener('abort', () => evaluator.stop(), { once: true });
  const leader = new LeaderClient(control, parts.channels);
  const ruleListing = new RuleListing({
    evaluator: config.evaluateRules ? evaluator : undefined,
    source,
    leader,
    silences,
    routes: new AlertRoutes({ ...config, ...external, notifier, clock }),
    clock,
  });
  const start = (writePath: FairIngest): void => {
    ingest = writePath;
    if (config.evaluateRules) void evaluator.run();
  };
  return {
    alerting: {
      ruleListing,
      leader,
      peerQueries,
      notifier,
      ...tests,
      silenceAdmin: new SilenceAdmin(control, clock, parts.guardedClock),
    },
    start,
  };
}

function openTests(
  { process, self, control, channels, readPath, receivers: { problems } }: EvaluationParts,
  notifier: Notifier,
): Pick<AlertingParts, 'clusterTests' | 'gatewayTests'> & { readonly tester: ReceiverTester } {
  const { evaluateRules } = process.config;
  const name = (): string => control.state.members.get(self)?.name ?? self;
  const tester = new ReceiverTester({ role: 'broker', name, evaluateRules, notifier, problems });
  const gatewayTests = new GatewayTests(readPath.clock);
  const clusterTests = new ClusterTests({
    tester,
    gateways: gatewayTests,
    peers: () => [...control.state.members.values()].filter(({ id }) => id !== self),
    callPeer: connectPeerTests(channels),
  });
  return { clusterTests, gatewayTests, tester };
}

interface RuleQueries extends Pick<EvaluatorOptions, 'query' | 'peers' | 'prepareQueries'> {
  readonly peerQueries: PeerQueries;
}

function openQueries({ process, self, control, channels, readPath, progress }: EvaluationParts): RuleQueries {
  const { thread, clock } = readPath;
  const external = externalOf(process.config);
  const withSettings = (request: RuleQuery): RuleQuery => {
    return { ...request, ...external, acceptedLosses: control.state.acceptedLosses };
  };
  const run: RunRuleQuery = (request, signal) => thread.run('rule', request, signal);
  const peerQueries = new PeerQueries({
    self,
    control,
    channels,
    withSettings,
    run,
    servesQuickly: (node) => progress.servesQuickly(node),
    clock,
  });
  return {
    query: (request, signal) => run(withSettings(request), signal),
    prepareQueries: () => thread.prepare(),
    peerQueries,
    ...(process.config.spreadRules && { peers: peerQueries }),
  };
}

function alertLogOf(control: ControlGroup): AlertLog & DeliveryLog {
  return {
    get leaderTerm() {
      return control.leaderTerm;
    },
    get committed() {
      return control.state.alerts;
    },
    readDeliveries: () => control.state.deliveries.snapshot(),
    commitDeliveries: (change) => control.proposeHere({ kind: 'deliveries', ...change }),
    catchUp: () => control.group.readIndex(),
    commit: (change) => control.proposeHere({ kind: 'alerts', ...change }),
  };
}
