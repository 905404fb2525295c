export { BUILT_IN_RULES, builtInRulesEvery } from './built-in-rules.ts';
export { ClusterWatch, type ClusterHealth } from './cluster-watch.ts';
export type { AlertLog, RuleSource, RunRuleQuery, WriteSamples } from './evaluation/ports.ts';
export { NOT_DURABLE, RuleEvaluator } from './evaluation/rule-evaluator.ts';
export { encodeRules } from './evaluation/rules-json.ts';
export { readsAlerts, type AlertLabels, type AlertNotice, type Rule } from './rule.ts';
export {
  checkRuleDocument,
  DEFAULT_LIMIT as DEFAULT_ALERTS_MAX,
  documentOf,
  problemsOf,
  ruleOf,
  rulesOf,
  type KeyedRuleDocument,
  type RuleDefaults,
  type RuleDocument,
} from './rule-document.ts';
export { compileTemplate, TemplateError, type Template, type TemplateData } from './template/template.ts';
export { stateOf, stepRule, type Alert, type Alerts, type RuleSample } from './rule-state.ts';
export { Notifier, type NotifierOptions } from './delivery/notifier.ts';
export type { Receiver } from './delivery/receiver.ts';
export { previewRule, type Firing, type PreviewSeries } from './preview.ts';
