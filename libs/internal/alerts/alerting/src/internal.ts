export { builtInRule } from './built-in-rules.ts';
export { listSystemProblems, listSystemWarnings } from './built-in/system-problems.ts';
export { countFailingRules } from './evaluation/failing-rules.ts';
export { expandTemplates, type Expansion } from './evaluation/expansion.ts';
export type { RulePeers, RuleQuery, RuleQueryResult } from './evaluation/ports.ts';
export { planImport, type ImportPlan, type PlannedRule } from './import/import-plan.ts';
export type { FileRule, StoredRule } from './import/pair-rules.ts';
export { AlertRoutes } from './delivery/alert-routes.ts';
export type { RecentMessage } from '@ringwatch/cluster/internal';
export type { DeliveryLog } from './delivery/delivery-ledger.ts';
export { commonPairs, formatGroup, type GroupMessage } from './delivery/group-message.ts';
export type { Routing } from './delivery/notifier.ts';
export { webhookPayloadOf } from './delivery/notifier-payloads.ts';
export { Refusal, type ApiReceiver, type MessageReceiver, type SendResult } from './delivery/receiver.ts';
export { BUILT_IN_INHIBITIONS, compileBuiltInInhibitions } from './inhibition/built-in-inhibitions.ts';
export { equalLabels, type InhibitRule } from './inhibition/inhibit-rule.ts';
export { HOST_LABEL, withHostLabel } from './silences/host-label.ts';
export { messageDataOf } from './template/message-data.ts';
export { TemplateLibrary, type MessageTemplate } from './template/message-template.ts';
export type { TimeZone } from './template/time.ts';
export { heartbeatRule } from './heartbeat.ts';
export { LabelFilter } from './silences/label-filter.ts';
export { authorOf, checkSilence, SilenceAdmin } from './silences/silence-admin.ts';
export { SilenceIndex } from './silences/silence-index.ts';
export { LISTING_BYTES_MAX } from './evaluation/rules-json.ts';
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
export { CHART_URL, DATA_MISSING, TOP_CONSUMER } from './rule.ts';
export { describeProblems } from './rule-document.ts';
export {
  documentToStore,
  editableDocument,
  listManagedRules,
  originOf,
  type ListedRule,
} from './stored-rules.ts';
