/** Wires the rule evaluator to the control group, the configuration, queries, writes and the notifier. */
import type { ChannelCredentials } from '@grpc/grpc-js';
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
  Notifier,
  RuleEvaluator,
  type AlertLog,
  type Receiver,
  type RunRuleQuery,
} from '@ringwatch/alerting';
import {
  ReceiverTester,
  SilenceAdmin,
  SilenceIndex,
  type EvaluatorOptions,
  type RuleQuery,
} from '@ringwatch/alerting/internal';
import { ALERTING_VERSION } from '@ringwatch/cluster';
import type { ControlGroup, Partitions } from '@ringwatch/cluster-node';
import { RULE_FILES_VERSION } from '@ringwatch/cluster/internal';
import type { ConfigReader } from '@ringwatch/config-store';
import type { FairIngest } from '@ringwatch/ingest';
import { systemRandom as random } from '@ringwatch/kernel/system';
import { postJson } from '@ringwatch/receivers';
import type { ServiceProcess } from '@ringwatch/service';
import { externalOf, publishNotifier } from '@ringwatch/service/internal';
import type { ReadPath } from '../query/read-path.ts';
import type { AlertingParts } from './alerting.module.ts';
import type { EvaluationConfig } from './evaluation-config.ts';
import { publishEvaluation } from './evaluation-metrics.ts';

export interface EvaluationParts {
  readonly process: ServiceProcess<EvaluationConfig>;
  /** This broker's member id. */
  readonly self: string;
  readonly partitions: Pick<Partitions, 'channels'>;
  readonly control: ControlGroup;
  readonly reader: ConfigReader;
  readonly readPath: ReadPath;
  readonly receivers: readonly Receiver[];
  readonly credentials: ChannelCredentials;
}

export interface Evaluation {
  readonly alerting: AlertingParts;
  /** Call it once the write path exists. */
  readonly start: (ingest: FairIngest) => void;
}

export function prepareEvaluation(parts: EvaluationParts): Evaluation {
  const { control, reader, readPath, credentials, receivers } = parts;
  const { config, logger, lifecycle } = parts.process;
  const { clock } = readPath;

  const external = externalOf(config);
  const silences = new SilenceIndex(() => control.state.silences, clock, external.externalLabels);
  const notifier = new Notifier({ receivers, silences, ...external, post: postJson, clock, random, logger });
  const { digests, ...tests } = openTests(parts, notifier);
  publishNotifier(parts.process, receivers, notifier, digests);
  const log = alertLogOf(control);
  const hasHeartbeat = config.heartbeat || receivers.some(({ kind }) => kind === 'heartbeat');
  const source = new ConfiguredRules(reader, config.ruleIntervalMs, config.ruleAlertsMax, hasHeartbeat);
  const { peerQueries, ...queries } = openQueries(parts);
  let ingest: FairIngest;
  const writes = { write: ruleWriteOf(() => ingest, clock), hasAlertSeries: config.alertSeries };
  const evaluator = new RuleEvaluator({ log, source, ...queries, ...writes, notifier, clock, logger });
  publishEvaluation(parts.process, evaluator, peerQueries);
  lifecycle.signal.addEventListener('abort', () => evaluator.stop(), { once: true });
  const leader = new LeaderClient(control, credentials);
  lifecycle.on('close', 'evaluating broker', () => leader.close());
  const ruleListing = new RuleListing({
    evaluator: config.evaluateRules ? evaluator : undefined,
    source,
    control,
    leader,
    silences,
    clock,
  });
  const start = (writePath: FairIngest): void => {
    ingest = writePath;
    if (!config.evaluateRules) return;
    // A single broker is about to lead, and its head should miss no write.
    if (control.state.members.size === 1) readPath.thread.prepare();
    void evaluator.run();
  };
  return {
    alerting: {
      ruleListing,
      leader,
      peerQueries,
      notifier,
      ...tests,
      silenceAdmin: new SilenceAdmin(control, clock),
    },
    start,
  };
}

function openTests(
  { process, self, control, partitions, readPath, receivers }: EvaluationParts,
  notifier: Notifier,
): Pick<AlertingParts, 'clusterTests' | 'gatewayTests'> & Pick<ReceiverTester, 'digests'> {
  const { evaluateRules } = process.config;
  const name = (): string => control.state.members.get(self)?.name ?? self;
  const tester = new ReceiverTester({ role: 'broker', name, evaluateRules, receivers, notifier });
  const gatewayTests = new GatewayTests(readPath.clock);
  const clusterTests = new ClusterTests({
    tester,
    gateways: gatewayTests,
    peers: () => [...control.state.members.values()].filter(({ id }) => id !== self),
    callPeer: connectPeerTests(partitions.channels),
  });
  return { clusterTests, gatewayTests, digests: tester.digests };
}

interface RuleQueries extends Pick<EvaluatorOptions, 'query' | 'peers' | 'prepareQueries'> {
  readonly peerQueries: PeerQueries;
}

function openQueries({ process, self, control, partitions, readPath }: EvaluationParts): RuleQueries {
  const { thread, clock } = readPath;
  const external = externalOf(process.config);
  const withSettings = (request: RuleQuery): RuleQuery => {
    const allowsQueries = control.state.clusterVersion >= RULE_FILES_VERSION;
    return { ...request, ...external, allowsQueries, acceptedLosses: control.state.acceptedLosses };
  };
  const run: RunRuleQuery = (request, signal) => thread.run('rule', request, signal);
  const peerQueries = new PeerQueries({
    self,
    control,
    channels: partitions.channels,
    withSettings,
    run,
    clock,
  });
  return {
    query: (request, signal) => run(withSettings(request), signal),
    prepareQueries: () => thread.prepare(),
    peerQueries,
    ...(process.config.spreadRules && { peers: peerQueries }),
  };
}

function alertLogOf(control: ControlGroup): AlertLog {
  return {
    get leaderTerm() {
      return control.leaderTerm;
    },
    get isDurable() {
      return control.state.clusterVersion >= ALERTING_VERSION;
    },
    get committed() {
      return control.state.alerts;
    },
    catchUp: () => control.group.readIndex(),
    commit: (change) => control.proposeHere({ kind: 'alerts', ...change }),
  };
}
