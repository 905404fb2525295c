export { BUILT_IN_RULES, builtInRule, builtInRulesEvery, hostTraitsOf } from './built-in-rules.ts';
export { ClusterWatch, type ClusterHealth } from './cluster-watch.ts';
export type {
  AlertLog,
  RulePeers,
  RuleQuery,
  RuleQueryResult,
  RuleSource,
  RunRuleQuery,
  WriteSamples,
} from './evaluation/ports.ts';
export { HostAlerts } from './evaluation/host-alerts.ts';
export { RuleEvaluator } from './evaluation/rule-evaluator.ts';
export { encodeRules, LISTING_BYTES_MAX } from './evaluation/rules-json.ts';
export {
  CHART_URL,
  DATA_MISSING,
  readsAlerts,
  TOP_CONSUMER,
  type AlertLabels,
  type AlertNotice,
  type Rule,
} from './rule.ts';
export {
  checkRuleDocument,
  DEFAULT_LIMIT as DEFAULT_ALERTS_MAX,
  describeProblems,
  documentOf,
  problemsOf,
  ruleOf,
  rulesOf,
  type KeyedRuleDocument,
  type RuleDocument,
} from './rule-document.ts';
export { compileTemplate, type Template } from './template/template.ts';
export { stateOf, stepRule, type Alerts, type RuleSample } from './rule-state.ts';
export { Notifier, type Routing } from './delivery/notifier.ts';
export {
  Refusal,
  type ApiReceiver,
  type MessageReceiver,
  type Receiver,
  type SendResult,
} from './delivery/receiver.ts';
export { previewRule, type Firing, type PreviewSeries } from './preview.ts';
export { listSystemProblems, listSystemWarnings } from './built-in/system-problems.ts';
export { countFailingRules } from './evaluation/failing-rules.ts';
export { expandTemplates, type Expansion } from './evaluation/expansion.ts';
export { planImport, type ImportPlan, type PlannedRule } from './import/import-plan.ts';
export type { FileRule, StoredRule } from './import/pair-rules.ts';
export { AlertRoutes } from './delivery/alert-routes.ts';
export type { RecentMessage } from '@ringwatch/cluster';
export type { DeliveryLog } from './delivery/delivery-ledger.ts';
export { commonPairs, formatGroup, type GroupMessage } from './delivery/group-message.ts';
export { webhookPayloadOf } from './delivery/notifier-payloads.ts';
export { compileBuiltInInhibitions } from './inhibition/built-in-inhibitions.ts';
export { equalLabels, type InhibitRule } from './inhibition/inhibit-rule.ts';
export { HOST_LABEL, withHostLabel } from './silences/host-label.ts';
export { messageDataOf } from './template/message-data.ts';
export { TemplateLibrary, type MessageTemplate } from './template/message-template.ts';
export type { TimeZone } from './template/time.ts';
export { heartbeatRule } from './heartbeat.ts';
export { LabelFilter } from './silences/label-filter.ts';
export { authorOf, checkSilence, SilenceAdmin } from './silences/silence-admin.ts';
export { SilenceIndex } from './silences/silence-index.ts';
export type { EvaluatorOptions } from './evaluation/leader-term.ts';
export { shareAmongHosts } from './isolation/host-shares.ts';
export {
  digestAlert,
  INPUT_QUOTA,
  InputFilter,
  REDUCED_INPUT_QUOTA,
  type InputPolicy,
} from './isolation/input-filter.ts';
export { listTestWarnings, ReceiverTester, untested, type ProcessTest } from './delivery/receiver-tests.ts';
export {
  documentToStore,
  editableDocument,
  listManagedRules,
  originOf,
  type ListedRule,
} from './stored-rules.ts';
