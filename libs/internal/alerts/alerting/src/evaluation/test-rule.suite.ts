import type { Rule } from '../rule.ts';

export function testRule(key: string, fields: Partial<Rule> = {}): Rule {
  const timing = { intervalMs: 5_000, forMs: 0, keepFiringForMs: 0 };
  const identity = { key, name: key, group: 'test', isBuiltIn: false };
  return { ...identity, ...timing, expression: 'hot', labels: {}, annotations: {}, limit: 1_000, ...fields };
}
