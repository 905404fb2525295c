/**
 * The alerts as the leader sees them during one term: the committed alerts, plus the latest values and
 * annotations, which are not committed.
 *
 * A transition becomes visible only after it is committed.
 */
import type { AlertOrigin, AlertsChange } from '@ringwatch/cluster';
import type { Alert, Alerts } from '../rule-state.ts';
import { DATA_MISSING, type Rule } from '../rule.ts';
import { AlertBudget, type AlertLimits } from './alert-budget.ts';
import type { AlertLog } from './ports.ts';

export interface RuleRecord extends AlertOrigin {
  readonly alerts: Alerts;
  /** The committed revision that the record is based on. */
  readonly revision: number;
}

const NO_ALERTS: Alerts = new Map();

export class AlertStore {
  readonly #latest = new Map<string, RuleRecord>();
  /** It includes the writes in flight, so that concurrent rules share the limits. */
  readonly #budget: AlertBudget;

  constructor(
    private readonly log: AlertLog,
    private readonly limits: AlertLimits,
  ) {
    this.#budget = new AlertBudget(limits);
    for (const [key, { alerts }] of log.committed) this.#budget.account(key, alerts);
  }

  /** The keys of the rules that have alerts. */
  get keys(): ReadonlySet<string> {
    return new Set([...this.log.committed.keys(), ...this.#latest.keys()]);
  }

  setRules(rules: readonly Rule[]): void {
    this.#budget.setRules(rules);
  }

  read(key: string): RuleRecord | undefined {
    const [latest, committed] = [this.#latest.get(key), this.log.committed.get(key)];
    if (latest?.revision === (committed?.revision ?? 0)) return latest;
    this.#latest.delete(key);
    return committed;
  }

  /**
   * Commits the transitions to `wanted`. Call it in the same event-loop tick as {@link read}.
   * @throws {Fault} if the commit fails, or `resource_exhausted` after it has left out alerts beyond a limit.
   */
  async write(key: string, origin: AlertOrigin, wanted: Alerts, signal: AbortSignal): Promise<void> {
    const { alerts, refusal } = this.#budget.admit(key, this.read(key)?.alerts ?? NO_ALERTS, wanted);
    this.#budget.account(key, alerts);
    try {
      for (const change of this.#changesTo(key, origin, alerts)) {
        signal.throwIfAborted();
        await this.log.commit({ ...change, base: this.#revisionOf(key) });
      }
      if (alerts.size === 0) this.#latest.delete(key);
      else this.#latest.set(key, { ...origin, alerts, revision: this.#revisionOf(key) });
    } catch (error) {
      this.#budget.account(key, this.read(key)?.alerts ?? NO_ALERTS);
      throw error;
    }
    if (refusal !== undefined) throw refusal;
  }

  #revisionOf(key: string): number {
    return this.log.committed.get(key)?.revision ?? 0;
  }

  #changesTo(rule: string, origin: AlertOrigin, alerts: Alerts): Omit<AlertsChange, 'base'>[] {
    const committed = this.log.committed.get(rule);
    const changes: (Omit<AlertsChange, 'base'> & { set: Alert[]; remove: Alert['labels'][] })[] = [];
    let freeBytes = 0;
    const changeWithCapacity = (bytes: number): (typeof changes)[number] => {
      if (changes.length === 0 || bytes > freeBytes) {
        changes.push({ rule, ...origin, set: [], remove: [] });
        freeBytes = this.limits.entryBytesMax;
      }
      freeBytes -= bytes;
      return changes.at(-1) as (typeof changes)[number];
    };
    for (const [id, { labels }] of committed?.alerts ?? NO_ALERTS)
      if (!alerts.has(id)) changeWithCapacity(jsonBytesOf(labels)).remove.push(labels);
    for (const [id, alert] of alerts) {
      if (hasSameState(alert, committed?.alerts.get(id))) continue;
      const stored = withoutUncommitted(alert);
      changeWithCapacity(jsonBytesOf(stored)).set.push(stored);
    }
    if (committed !== undefined && committed.definition !== origin.definition) changeWithCapacity(0);
    return changes;
  }
}

function withoutUncommitted(alert: Alert): Alert {
  const { isReported: _isReported, hostId: _hostId, returnedAtMs: _returnedAtMs, ...rest } = alert;
  const { pausedMs: _pausedMs, pausedSinceMs: _pausedSinceMs, ...stored } = rest;
  return stored;
}

/** Two versions of an alert differ in state after a transition, and after the start or the end of a hold. */
function hasSameState(alert: Alert, other: Alert | undefined): boolean {
  return (
    alert.activeAtMs === other?.activeAtMs &&
    alert.firedAtMs === other.firedAtMs &&
    alert.keepFiringSinceMs === other.keepFiringSinceMs &&
    alert.resolvedAtMs === other.resolvedAtMs &&
    alert.annotations[DATA_MISSING] === other.annotations[DATA_MISSING]
  );
}

function jsonBytesOf(value: object): number {
  return Buffer.byteLength(JSON.stringify(value));
}
