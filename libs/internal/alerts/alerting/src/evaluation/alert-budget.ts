/**
 * Divides the number and the memory of alerts among the rules. Only the leader decides, before it commits.
 *
 * 1. {@link Shares} lets one rule reach a limit, and keeps a reserve for the others.
 * 2. Many rules could use up that reserve, so each rule can always hold an equal part of the limit.
 * 3. A known alert keeps its capacity, so that it can resolve. In a rule with the isolation `hosts`, however,
 *    the hosts with the most alerts yield to the others.
 */
import { Fault, Holdings, Shares } from '@ringwatch/kernel';
import { HOST_WEIGHT_MAX, rankByHost, type HostRank } from '../isolation/host-shares.ts';
import type { Alert, Alerts } from '../rule-state.ts';
import type { Rule } from '../rule.ts';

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

/** A host's current alerts, and as many that are resolved or held. */
const RETAINED_HOST_WEIGHT_MAX = 2 * HOST_WEIGHT_MAX;

export interface Admission {
  readonly alerts: Alerts;
  /** The reason for the first alert that was left out. */
  readonly refusal: Fault | undefined;
}

const bytesByTexts = new WeakMap<Alert['labels'], number>();

export class AlertBudget {
  readonly #counts = new Holdings();
  readonly #bytes = new Holdings();
  #ruleCount = 1;
  #rulesAboutHosts: ReadonlySet<string> = new Set();

  constructor(private readonly limits: AlertLimits) {}

  setRules(rules: readonly Rule[]): void {
    this.#ruleCount = Math.max(1, rules.filter(({ isRecording }) => !isRecording).length);
    this.#rulesAboutHosts = new Set(
      rules.filter(({ isolation }) => isolation === 'hosts').map(({ key }) => key),
    );
  }

  account(key: string, alerts: Alerts): void {
    let bytes = 0;
    for (const alert of alerts.values()) bytes += bytesOf(alert);
    this.#counts.delete(key);
    this.#counts.add(key, alerts.size);
    this.#bytes.delete(key);
    this.#bytes.add(key, bytes);
  }

  /** Returns the part of `wanted` that fits the rule's share. */
  admit(key: string, before: Alerts, wanted: Alerts): Admission {
    if (wanted.size === 0) return { alerts: wanted, refusal: undefined };
    const { alertsMax, bytesMax, alertBytesMax } = this.limits;
    const count = new RuleShare(key, this.#counts, alertsMax, this.#ruleCount);
    const memory = new RuleShare(key, this.#bytes, bytesMax, this.#ruleCount);
    const isAboutHosts = this.#rulesAboutHosts.has(key);
    const reserved: Alerts = isAboutHosts ? new Map() : before;
    for (const [id, alert] of reserved) {
      if (!wanted.has(id)) continue;
      count.charge(1);
      memory.charge(bytesOf(alert));
    }
    const alerts = new Map<string, Alert>();
    let refusal: Fault | undefined;
    for (const [id, alert] of isAboutHosts ? orderByHost(before, wanted) : wanted) {
      const known = reserved.get(id);
      const bytes = bytesOf(alert);
      const addedCount = known === undefined ? 1 : 0;
      const addedBytes = known === undefined ? bytes : bytes - bytesOf(known);
      if (bytes <= alertBytesMax && count.admits(addedCount) && memory.admits(addedBytes)) {
        alerts.set(id, alert);
        count.charge(addedCount);
        memory.charge(addedBytes);
        continue;
      }
      refusal ??= bytes > alertBytesMax ? alertTooLarge(bytes, this.limits) : shareExhausted(this.limits);
      if (known !== undefined)
        alerts.set(id, { ...alert, annotations: known.annotations, queried: known.queried });
    }
    return { alerts, refusal };
  }
}

/** One rule's use of one resource during an admission. It starts at zero. */
class RuleShare {
  readonly #guaranteed: number;
  readonly #heldByOthers: number;
  #held = 0;
  /** Opened by the first amount that crosses the limit. */
  #reserve: Shares | undefined;

  constructor(
    private readonly key: string,
    private readonly holdings: Holdings,
    private readonly limit: number,
    ruleCount: number,
  ) {
    const previous = holdings.get(key) ?? 0;
    this.#heldByOthers = holdings.total - previous;
    this.#guaranteed = Math.max(previous, limit / ruleCount, limit - this.#heldByOthers);
  }

  admits(amount: number): boolean {
    if (amount <= 0 || this.#held + amount <= this.#guaranteed) return true;
    const { key, holdings, limit } = this;
    const used = Math.max(limit, this.#heldByOthers + this.#held);
    this.#reserve ??= new Shares(limit, used, () => new Holdings(holdings).set(key, this.#held));
    return this.#reserve.admits(key);
  }

  charge(amount: number): void {
    this.#held += amount;
    this.#reserve?.charge(this.key, amount);
  }
}

/** A round robin over the hosts. Known alerts lead each round, so that equal hosts do not displace them. */
function orderByHost(before: Alerts, wanted: Alerts): (readonly [string, Alert])[] {
  const ranks = rankByHost([...wanted.values()]);
  return Array.from(wanted, (entry, i) => ({
    entry,
    ...(ranks[i] as HostRank),
    isNew: !before.has(entry[0]),
  }))
    .filter(({ held }) => held <= RETAINED_HOST_WEIGHT_MAX)
    .sort((a, b) => a.rank - b.rank || Number(a.isNew) - Number(b.isNew))
    .map(({ entry }) => entry);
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

function alertTooLarge(bytes: number, { alertBytesMax }: AlertLimits): Fault {
  const detail =
    `cannot store an alert with ${bytes} bytes of labels and annotations (limit ${alertBytesMax}); ` +
    "shorten the rule's templates";
  return new Fault('resource_exhausted', detail, { reason: 'alert_too_large' });
}

function shareExhausted({ alertsMax, bytesMax }: AlertLimits): Fault {
  const detail =
    `cannot store more alerts: the rule has used its share of the ${alertsMax} alerts and ${bytesMax} ` +
    'bytes of all rules; aggregate or disable the rules with the most alerts';
  return new Fault('resource_exhausted', detail, { reason: 'too_many_alerts' });
}
