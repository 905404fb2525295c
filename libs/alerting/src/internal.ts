export { builtInRule } from './built-in-rules.ts';
export { listSystemProblems, listSystemWarnings } from './built-in/system-problems.ts';
export { countFailingRules } from './evaluation/failing-rules.ts';
export { expandTemplates, type Expansion } from './evaluation/expansion.ts';
export type { RulePeers, RuleQuery, RuleQueryResult } from './evaluation/ports.ts';
export { planImport, type ImportPlan, type PlannedRule } from './import/import-plan.ts';
export type { FileRule, StoredRule } from './import/pair-rules.ts';
export { chartUrlOf, type GroupMessage } from './delivery/group-message.ts';
export type { MessageReceiver } from './delivery/receiver.ts';
export { heartbeatRule } from './heartbeat.ts';
export { LabelFilter } from './silences/label-filter.ts';
export { authorOf, SilenceAdmin } from './silences/silence-admin.ts';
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
export { describeProblems } from './rule-document.ts';
