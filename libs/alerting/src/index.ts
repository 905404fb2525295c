export { BUILT_IN_RULES } from './built-in-rules.ts';
export type { AlertLabels, AlertNotice, Rule } from './rule.ts';
