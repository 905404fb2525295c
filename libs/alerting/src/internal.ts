export { expandTemplates } from './evaluation/expansion.ts';
export type { RuleQuery, RuleQueryResult } from './evaluation/ports.ts';
