/** Lets one silence cover all alerts of a host, which differ in `instance`: `db` and `db:9100`. */
import { hostOf, ownLabelsOf } from '../rule-state.ts';
import type { AlertIdentity, AlertLabels } from '../rule.ts';

export const HOST_LABEL = '__host__';

/** Returns the labels that the matchers of a silence see. */
export function withHostLabel(alert: AlertIdentity): AlertLabels {
  return { ...alert.labels, [HOST_LABEL]: hostOf({ ...alert, labels: ownLabelsOf(alert) }) ?? '' };
}
