/**
 * The alerts as the leader sees them during one term: the committed alerts, plus the latest values and
 * annotations, which are not committed. Before the cluster is finalised, all alerts exist only here.
 *
 * A transition becomes visible only after it is committed.
 */
import type { AlertOrigin, AlertsChange } from '@ringwatch/cluster/internal';
import { Fault } from '@ringwatch/kernel';
import type { Alert, Alerts } from '../rule-state.ts';
import type { AlertLog } from './ports.ts';

export interface AlertLimits {
  /** Pending, firing and retained resolved alerts of all rules. */
  readonly alertsMax: number;
  /** The labels and annotations of all alerts. */
  readonly bytesMax: number;
  /** The labels and annotations of one alert. */
  readonly alertBytesMax: number;
  /** The alerts in one log entry. More transitions are split into several entries. */
  readonly entryBytesMax: number;
}

export const ALERT_LIMITS: AlertLimits = {
  alertsMax: 20_000,
  bytesMax: 16 * 1024 * 1024,
  alertBytesMax: 64 * 1024,
  entryBytesMax: 256 * 1024,
};

export interface RuleRecord extends AlertOrigin {
  readonly alerts: Alerts;
  /** The committed revision that the record is based on. */
  readonly revision: number;
}

interface Usage {
  readonly alerts: number;
  readonly bytes: number;
}

const NO_ALERTS: Alerts = new Map();
const NO_USAGE: Usage = { alerts: 0, bytes: 0 };
const bytesByTexts = new WeakMap<Alert['labels'], number>();

export class AlertStore {
  readonly #latest = new Map<string, RuleRecord>();
  /** By rule key. It includes the writes in flight, so that concurrent rules share the limits. */
  readonly #usage = new Map<string, Usage>();
  #total = NO_USAGE;

  constructor(
    private readonly log: AlertLog,
    private readonly limits: AlertLimits,
  ) {
    for (const [key, { alerts }] of log.committed) this.#account(key, alerts);
  }

  /** The keys of the rules that have alerts. */
  get keys(): ReadonlySet<string> {
    return new Set([...this.log.committed.keys(), ...this.#latest.keys()]);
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
    const { alerts, refusal } = this.#admit(key, wanted);
    this.#account(key, alerts);
    try {
      for (const change of this.log.isDurable ? this.#changesTo(key, origin, alerts) : []) {
        signal.throwIfAborted();
        await this.log.commit({ ...change, base: this.#revisionOf(key) });
      }
      if (alerts.size === 0) this.#latest.delete(key);
      else this.#latest.set(key, { ...origin, alerts, revision: this.#revisionOf(key) });
    } catch (error) {
      this.#account(key, this.read(key)?.alerts ?? NO_ALERTS);
      throw error;
    }
    if (refusal !== undefined) throw refusal;
  }

  #revisionOf(key: string): number {
    return this.log.committed.get(key)?.revision ?? 0;
  }

  /**
   * Leaves out the new alerts that exceed a limit. Known alerts always advance, so they can still resolve.
   */
  #admit(key: string, wanted: Alerts): { readonly alerts: Alerts; readonly refusal: Fault | undefined } {
    const { alertsMax, bytesMax, alertBytesMax } = this.limits;
    const before = this.read(key)?.alerts ?? NO_ALERTS;
    const own = this.#usage.get(key) ?? NO_USAGE;
    let freeBytes = bytesMax - this.#total.bytes + own.bytes;
    let freeAlerts = alertsMax - this.#total.alerts + own.alerts;
    for (const [id, alert] of before) {
      if (!wanted.has(id)) continue;
      freeBytes -= bytesOf(alert);
      freeAlerts--;
    }
    const alerts = new Map<string, Alert>();
    let refusal: Fault | undefined;
    for (const [id, alert] of wanted) {
      const [known, bytes] = [before.get(id), bytesOf(alert)];
      const growth = bytes - (known === undefined ? 0 : bytesOf(known));
      const hasCapacity = (growth <= 0 || growth <= freeBytes) && (known !== undefined || freeAlerts > 0);
      if (hasCapacity && bytes <= alertBytesMax) {
        alerts.set(id, alert);
        freeBytes -= growth;
        if (known === undefined) freeAlerts--;
        continue;
      }
      refusal ??= bytes > alertBytesMax ? alertTooLarge(bytes, this.limits) : tableFull(this.limits);
      if (known !== undefined)
        alerts.set(id, { ...alert, annotations: known.annotations, queried: known.queried });
    }
    return { alerts, refusal };
  }

  #account(key: string, alerts: Alerts): void {
    const before = this.#usage.get(key) ?? NO_USAGE;
    let bytes = 0;
    for (const alert of alerts.values()) bytes += bytesOf(alert);
    if (alerts.size === 0) this.#usage.delete(key);
    else this.#usage.set(key, { alerts: alerts.size, bytes });
    this.#total = {
      alerts: this.#total.alerts + alerts.size - before.alerts,
      bytes: this.#total.bytes + bytes - before.bytes,
    };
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
      if (hasSameTimes(alert, committed?.alerts.get(id))) continue;
      const { isReported: _, ...stored } = alert;
      changeWithCapacity(jsonBytesOf(stored)).set.push(stored);
    }
    if (committed !== undefined && committed.definition !== origin.definition) changeWithCapacity(0);
    return changes;
  }
}

/** Two versions of an alert have the same times unless a transition lies between them. */
function hasSameTimes(alert: Alert, other: Alert | undefined): boolean {
  return (
    alert.activeAtMs === other?.activeAtMs &&
    alert.firedAtMs === other.firedAtMs &&
    alert.keepFiringSinceMs === other.keepFiringSinceMs &&
    alert.resolvedAtMs === other.resolvedAtMs
  );
}

function bytesOf({ labels, annotations }: Alert): number {
  return bytesOfTexts(labels) + bytesOfTexts(annotations);
}

function bytesOfTexts(texts: Alert['labels']): number {
  const known = bytesByTexts.get(texts);
  if (known !== undefined) return known;
  let bytes = 0;
  for (const [name, text] of Object.entries(texts)) bytes += name.length + Buffer.byteLength(text);
  bytesByTexts.set(texts, bytes);
  return bytes;
}

function jsonBytesOf(value: object): number {
  return Buffer.byteLength(JSON.stringify(value));
}

function alertTooLarge(bytes: number, { alertBytesMax }: AlertLimits): Fault {
  const detail =
    `cannot store an alert with ${bytes} bytes of labels and annotations (limit ${alertBytesMax}); ` +
    "shorten the rule's templates";
  return new Fault('resource_exhausted', detail, { reason: 'alert_too_large' });
}

function tableFull({ alertsMax, bytesMax }: AlertLimits): Fault {
  const detail =
    `cannot store more alerts: all rules together are limited to ${alertsMax} alerts and ${bytesMax} ` +
    'bytes; aggregate or disable the rules with the most alerts';
  return new Fault('resource_exhausted', detail, { reason: 'too_many_alerts' });
}
