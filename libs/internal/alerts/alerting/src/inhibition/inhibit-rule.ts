/** A rule by which one alert, the source, withholds the notifications of other alerts, the targets. */
import type { AlertIdentity } from '../rule.ts';
import { labelOf, type LabelFilter } from '../silences/label-filter.ts';

export interface InhibitRule {
  /** Undefined matches all alerts. */
  readonly source: LabelFilter | undefined;
  readonly target: LabelFilter | undefined;
  /** A source inhibits the targets with the same key. An alert without a key takes no part. */
  readonly keyOf: (alert: AlertIdentity) => string | undefined;
  /** A built-in rule has the further conditions that inhibition-index.ts lists. */
  readonly isBuiltIn?: true;
}

/** The key of Alertmanager's field `equal`. An absent label equals an empty one. */
export function equalLabels(names: readonly string[]): InhibitRule['keyOf'] {
  return ({ labels }) => JSON.stringify(names.map((name) => labelOf(labels, name)));
}
