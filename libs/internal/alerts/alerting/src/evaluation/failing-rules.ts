/** Selects the failing rules that a metric names. Tested by failing-rules.spec.ts. */
import { compareText } from '@ringwatch/promql';
import type { RuleStatus } from './rule-evaluator.ts';

/** `unavailable`: data or configuration was unreachable. `truncated`: the result exceeded the default cap. */
const CAUSES = ['error', 'unavailable', 'truncated'] as const;
type Cause = (typeof CAUSES)[number];

/** Bounds the series of each cause, because one outage can fail every rule. */
export const NAMED_RULES_MAX = 20;
/** Stands for the rules past the limit. It is not a valid key. */
const OTHERS = '(others)';

type Count = readonly [labels: { readonly rule: string; readonly cause: Cause }, rules: number];

/** Returns 1 for each of the first failing rules by key, and the number of the others. */
export function countFailingRules(statuses: readonly Pick<RuleStatus, 'rule' | 'last'>[]): Count[] {
  const counts: Count[] = [];
  for (const cause of CAUSES) {
    const failing = statuses.filter((status) => causeOf(status) === cause);
    const keys = failing.map(({ rule }) => rule.key).toSorted(compareText);
    for (const rule of keys.slice(0, NAMED_RULES_MAX)) counts.push([{ rule, cause }, 1]);
    if (keys.length > NAMED_RULES_MAX) counts.push([{ rule: OTHERS, cause }, keys.length - NAMED_RULES_MAX]);
  }
  return counts;
}

function causeOf({ rule, last }: Pick<RuleStatus, 'rule' | 'last'>): Cause | undefined {
  if (rule.broken !== undefined) return 'error';
  const fault = last?.fault;
  if (fault === undefined) return undefined;
  if (fault.reason === 'alert_limit' && rule.isCapped === true) return 'truncated';
  return fault.code === 'unavailable' ? 'unavailable' : 'error';
}
