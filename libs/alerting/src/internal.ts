export { builtInRule } from './built-in-rules.ts';
export { expandTemplates } from './evaluation/expansion.ts';
export type { RuleQuery, RuleQueryResult } from './evaluation/ports.ts';
export { planImport, type ImportPlan, type PlannedRule } from './import/import-plan.ts';
export type { FileRule, StoredRule } from './import/pair-rules.ts';
