/** The client for rules and their alerts. */
import { PROMETHEUS_API, type Labels } from '../chart/prometheus-api.ts';
import { getJson } from '../live/rest.ts';

export interface Alert {
  readonly labels: Labels;
  readonly annotations: Labels;
  readonly state: 'pending' | 'firing' | 'resolved';
  readonly isSilenced?: boolean;
  /** The labels of an alert that inhibits this one. */
  readonly inhibitedBy?: Labels;
  /** An Alertmanager gets the alert, even if it is silenced or inhibited here. */
  readonly isForwarded?: boolean;
  /** There are receivers, but none accepts the alert. */
  readonly isUnrouted?: boolean;
  /** Its labels there, if they differ. */
  readonly forwardedLabels?: Labels;
  readonly resolvedAt?: string;
  /** When the expression first returned the series, in RFC 3339. The rule's `for` starts then. */
  readonly activeAt: string;
}

export interface AlertRule {
  readonly type?: 'alerting';
  readonly name: string;
  /** The key of its document. Absent if the rule cannot be edited. */
  readonly key?: string;
  readonly query: string;
  /** The rule's `for`, in seconds. */
  readonly duration: number;
  /** The values of labels and annotations are templates. */
  readonly labels: Labels;
  readonly annotations: Labels;
  readonly alerts?: readonly Alert[];
  readonly health: 'ok' | 'err' | 'unknown';
  readonly lastError?: string;
  /** The duration of the last evaluation, in seconds. */
  readonly evaluationTime?: number;
  /** Absent for a viewer that is limited to some hosts. */
  readonly samplesRead?: number;
}

export type ChartedRule = Pick<AlertRule, 'name' | 'query' | 'labels' | 'annotations'>;

export interface RecordingRule extends Pick<
  AlertRule,
  'name' | 'key' | 'query' | 'labels' | 'health' | 'lastError' | 'evaluationTime' | 'samplesRead'
> {
  readonly type: 'recording';
}

export interface RuleGroup {
  readonly file?: string;
  /** In seconds. */
  readonly interval?: number;
  readonly name: string;
  readonly rules: readonly (AlertRule | RecordingRule)[];
}

export interface RuleListing {
  readonly groups: readonly RuleGroup[];
  readonly alertmanagerUrl?: string;
  readonly hasAlertmanager?: boolean;
  /** Absent if it is unknown. */
  readonly hasReceivers?: boolean;
  readonly mayChangeRules?: boolean;
  readonly warnings: readonly string[];
}

interface RulesResponse {
  readonly data: Pick<RuleListing, 'groups'>;
  readonly warnings?: readonly string[];
}

/** Returns the rules that fail or have alerts that the viewer may read. @throws {Problem} */
export function getOverview(signal: AbortSignal): Promise<RuleListing> {
  return getJson('/api/v1/alerts', signal);
}

/** Returns all rules, without their alerts. @throws {Problem} */
export async function getRules(signal: AbortSignal): Promise<RuleListing> {
  const { data, warnings = [] } = await getJson<RulesResponse>(
    `${PROMETHEUS_API}/rules?exclude_alerts=true`,
    signal,
  );
  return { groups: data.groups, warnings };
}
