/**
 * The committed alerts of all rules: a part of the control group's state. `@ringwatch/alerting` computes the
 * transitions, and this table only stores them.
 */
import { Fault } from '@ringwatch/kernel';

type Texts = Readonly<Record<string, string>>;

/** Times are Unix milliseconds. The value and the annotations are those of the latest transition. */
export interface StoredAlert {
  readonly labels: Texts;
  readonly annotations: Texts;
  /** The sample value. It is text because JSON has no NaN or infinity. */
  readonly value: string;
  readonly activeAtMs: number;
  readonly firedAtMs?: number | undefined;
  /** The first evaluation from which the alert was absent, while `keep_firing_for` keeps it firing. */
  readonly keepFiringSinceMs?: number | undefined;
  readonly resolvedAtMs?: number | undefined;
  /** The resolved alert that this pending alert replaced. Its resolution may not be delivered yet. */
  readonly previous?: { readonly firedAtMs: number; readonly resolvedAtMs: number } | undefined;
  /** When the label set first fired, if it has returned since. */
  readonly firstFiredAtMs?: number | undefined;
  /** The names of the texts whose templates ran a query, and which may thus hold data of any host. */
  readonly queried?:
    | { readonly labels: readonly string[]; readonly annotations: readonly string[] }
    | undefined;
}

/** The rule that produced a set of alerts. It outlives the rule's document. */
export interface AlertOrigin {
  readonly expression: string;
  /** A hash of the rule's definition. It shows a broker that its own copy of the rule differs. */
  readonly definition: number;
}

export interface RuleAlerts extends AlertOrigin {
  /** The log index of the latest change. */
  readonly revision: number;
  /** By {@link alertIdOf}. Never empty. */
  readonly alerts: ReadonlyMap<string, StoredAlert>;
}

/** Transitions of one rule's alerts. */
export interface AlertsChange extends AlertOrigin {
  /** The rule's key. */
  readonly rule: string;
  /** The revision from which the transitions were computed, or 0 if the rule had no alerts. */
  readonly base: number;
  readonly set: readonly StoredAlert[];
  /** The labels of the alerts to remove. */
  readonly remove: readonly Texts[];
}

export interface RuleAlertsSnapshot extends AlertOrigin {
  readonly rule: string;
  readonly revision: number;
  readonly alerts: readonly StoredAlert[];
}

/** Equal label sets, and only they, have equal ids. */
export function alertIdOf(labels: Texts): string {
  const names = Object.keys(labels).sort();
  return JSON.stringify(names.flatMap((name) => [name, labels[name]]));
}

export class AlertTable {
  readonly #rules = new Map<string, RuleAlerts>();

  constructor(snapshot: readonly RuleAlertsSnapshot[] = []) {
    for (const { rule, alerts, ...fields } of snapshot) {
      const byId = new Map(alerts.map((alert) => [alertIdOf(alert.labels), alert]));
      this.#rules.set(rule, { ...fields, alerts: byId });
    }
  }

  /** By rule key. A change replaces the rule's value and never modifies it. */
  get rules(): ReadonlyMap<string, RuleAlerts> {
    return this.#rules;
  }

  /** @returns the refusal, if the rule's alerts have changed since the proposer read them. */
  apply(index: number, change: AlertsChange): Fault | undefined {
    const { rule, base, expression, definition } = change;
    const known = this.#rules.get(rule);
    if (base !== (known?.revision ?? 0)) {
      const detail = `cannot commit the alerts of rule "${rule}": they have changed since revision ${base}`;
      return new Fault('aborted', detail, { reason: 'stale_alerts' });
    }
    const alerts = new Map(known?.alerts);
    for (const labels of change.remove) alerts.delete(alertIdOf(labels));
    for (const alert of change.set) alerts.set(alertIdOf(alert.labels), alert);
    if (alerts.size === 0) this.#rules.delete(rule);
    else this.#rules.set(rule, { revision: index, expression, definition, alerts });
    return undefined;
  }

  snapshot(): readonly RuleAlertsSnapshot[] {
    return Array.from(this.#rules, ([rule, { alerts, ...fields }]) => {
      return { rule, ...fields, alerts: [...alerts.values()] };
    });
  }
}
