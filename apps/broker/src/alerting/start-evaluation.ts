/** Wires the rule evaluator to the control group, the configuration, queries, writes and the notifier. */
import type { ChannelCredentials } from '@grpc/grpc-js';
import { Notifier, RuleEvaluator, type AlertLog, type RunRuleQuery } from '@ringwatch/alerting';
import { ALERTING_VERSION } from '@ringwatch/cluster';
import type { ControlGroup } from '@ringwatch/cluster-node';
import { RULE_FILES_VERSION } from '@ringwatch/cluster/internal';
import type { ConfigReader } from '@ringwatch/config-store';
import type { FairIngest } from '@ringwatch/ingest';
import { systemRandom as random } from '@ringwatch/kernel/system';
import type { ServiceProcess } from '@ringwatch/service';
import { externalOf, postJson, publishNotifier, receiversOf } from '@ringwatch/service/internal';
import type { ReadPath } from '../query/read-path.ts';
import { ConfiguredRules } from './configured-rules.ts';
import type { EvaluationConfig } from './evaluation-config.ts';
import { publishEvaluation } from './evaluation-metrics.ts';
import { RuleListing } from './rule-listing.ts';
import { ruleWriteOf } from './rule-write.ts';

export interface EvaluationParts {
  readonly process: ServiceProcess<EvaluationConfig>;
  readonly control: ControlGroup;
  readonly reader: ConfigReader;
  readonly readPath: ReadPath;
  readonly credentials: ChannelCredentials;
}

export interface Evaluation {
  readonly ruleListing: RuleListing;
  /** Call it once the write path exists. */
  readonly start: (ingest: FairIngest) => void;
}

export function prepareEvaluation(parts: EvaluationParts): Evaluation {
  const { control, reader, readPath, credentials } = parts;
  const { config, logger, lifecycle } = parts.process;
  const { clock } = readPath;
  const receivers = receiversOf(config);
  const external = externalOf(config);
  const notifier = new Notifier({ receivers, ...external, post: postJson, clock, random, logger });
  publishNotifier(parts.process, receivers, notifier);
  const log = alertLogOf(control);
  const source = new ConfiguredRules(reader, config.ruleIntervalMs, config.ruleAlertsMax);
  const query: RunRuleQuery = (request, signal) => {
    const allowsQueries = control.state.clusterVersion >= RULE_FILES_VERSION;
    return readPath.thread.run('rule', { ...request, ...external, allowsQueries }, signal);
  };
  const queries = { query, prepareQueries: () => readPath.thread.prepare() };
  let ingest: FairIngest;
  const writes = { write: ruleWriteOf(() => ingest, clock), hasAlertSeries: config.alertSeries };
  const evaluator = new RuleEvaluator({ log, source, ...queries, ...writes, notifier, clock, logger });
  publishEvaluation(parts.process, evaluator);
  lifecycle.signal.addEventListener('abort', () => evaluator.stop(), { once: true });
  const ruleListing = new RuleListing(config.evaluateRules ? evaluator : undefined, control, credentials);
  lifecycle.on('close', 'rule listing', () => ruleListing.close());
  const start = (writePath: FairIngest): void => {
    ingest = writePath;
    if (!config.evaluateRules) return;
    // A single broker is about to lead, and its head should miss no write.
    if (control.state.members.size === 1) readPath.thread.prepare();
    void evaluator.run();
  };
  return { ruleListing, start };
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
