export type { AlertLabels, AlertNotice, Rule } from './rule.ts';
