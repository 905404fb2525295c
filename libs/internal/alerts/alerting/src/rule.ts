/** The types that rules, their evaluation and notifications share. */

export type AlertLabels = Readonly<Record<string, string>>;

/** The annotations that the evaluator adds to alerts about hosts. */
export const CHART_URL = 'chart_url';
export const DATA_MISSING = 'data_missing';
export const TOP_CONSUMER = 'top_consumer';

/** An alerting or recording rule with all defaults applied. */
export interface Rule {
  /** Unique among all rules: the key of the rule's document, or the name of a built-in rule. */
  readonly key: string;
  /** The label `alertname`, or the metric name of a recording rule. Several rules may share it. */
  readonly name: string;
  readonly isRecording?: true;
  readonly group: string;
  /** The rule file that owns the rule. Groups of different files are distinct. */
  readonly file?: string;
  /** The position in a group with a rule that {@link isOrderDependent}. Default: 0. */
  readonly order?: number;
  readonly intervalMs: number;
  /** PromQL. */
  readonly expression: string;
  /** The query runs this long before the evaluation time, and the rule's series are stored at that time. */
  readonly queryOffsetMs?: number;
  readonly forMs: number;
  readonly keepFiringForMs: number;
  /** The values of labels and annotations are templates, except in a recording rule. */
  readonly labels: AlertLabels;
  readonly annotations: AlertLabels;
  /** An evaluation that yields more alerts or series fails. */
  readonly limit: number;
  /** The limit is a default, so a failing evaluation still raises the alerts up to it. */
  readonly isCapped?: true;
  readonly isBuiltIn: boolean;
  /**
   * Protects a built-in rule from senders. `system`: the rule reads only self-reports. `hosts`: each host has
   * a share of the rule's input and alerts.
   */
  readonly isolation?: 'system' | 'hosts';
  /** Why the rule cannot be evaluated. A broken rule is listed, and affects no other rule. */
  readonly broken?: string;
}

/** The fields that decide who may read and silence an alert. */
export interface AlertIdentity {
  readonly labels: AlertLabels;
  /** Whether the alert comes from the reports of the host in `instance`. Undefined if that is unknown. */
  readonly isReported?: boolean | undefined;
  /** The labels whose templates ran a query. */
  readonly queried?: { readonly labels: readonly string[] } | undefined;
}

/** A firing or resolved alert, as Alertmanager's v2 API describes it. Times are Unix milliseconds. */
export interface AlertNotice extends AlertIdentity {
  readonly annotations: AlertLabels;
  readonly isResolved: boolean;
  /** When the alert began to fire. */
  readonly startsAtMs: number;
  /** The start of an earlier alert with these labels, whose resolution a receiver may have missed. */
  readonly firstFiredAtMs?: number | undefined;
  /** When the alert was resolved, or when a firing alert expires unless it is sent again. */
  readonly endsAtMs: number;
  /** The labels of its `ALERTS` series, if `labels` has others too. */
  readonly seriesLabels?: AlertLabels | undefined;
  /** The rule's expression, for the link to its chart. */
  readonly expression: string;
}

/** It may also be true for an expression that only mentions the name. */
export function readsAlerts({ expression }: Pick<Rule, 'expression'>): boolean {
  return /\bALERTS\b/.test(expression);
}

/** Whether a rule makes the order of its group observable. The rules of other groups run concurrently. */
export function isOrderDependent(rule: Pick<Rule, 'expression' | 'isRecording'>): boolean {
  return rule.isRecording === true || readsAlerts(rule);
}

export function groupIdOf({ file = '', group }: Rule): string {
  return file === '' ? group : `${file}\n${group}`;
}

/** Orders the rules of a group. A stable sort keeps the configuration's order among equal positions. */
export function byOrder(a: Rule, b: Rule): number {
  return (a.order ?? 0) - (b.order ?? 0);
}
