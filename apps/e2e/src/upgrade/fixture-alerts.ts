/** Lists the alerts of a fixture's rules, in the same way for the writer and for the tests. */
import { listRules } from '../alerts/alert-history.ts';
import { ALERT_STATES } from './fixture-documents.ts';

export interface StoredAlert {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly state: string;
  readonly activeAt: string;
}

/** Leaves out each alert's value, which changes without a log entry. */
export async function listFixtureAlerts(api: string): Promise<StoredAlert[]> {
  const rules = (await listRules(api)).filter(({ name }) => name in ALERT_STATES);
  const keyOf = ({ labels }: StoredAlert): string => `${labels['alertname']} ${labels['instance']}`;
  return rules
    .flatMap(({ alerts }) => alerts)
    .map(({ labels, annotations, state, activeAt }) => ({ labels, annotations, state, activeAt }))
    .sort((a, b) => keyOf(a).localeCompare(keyOf(b)));
}
