/** The latest state of each alert of one name, and whether a receiver has been informed of it. */
import { alertIdOf } from '@ringwatch/cluster/internal';
import type { AlertNotice } from '../rule.ts';
import { RESOLUTION_AGE_MS_MAX } from './receiver.ts';

interface Member {
  alert: AlertNotice;
  /** The wall time of the latest repetition. */
  seenAtMs: number;
  isAnnounced: boolean;
  /** The last announced state of this label set, in this period or an earlier one. */
  announced?: 'firing' | 'resolved';
}

/** An announced resolution is remembered until its repetitions have stopped for this long. */
const REMEMBERED_MS = 300_000;

export class AlertGroup {
  readonly #members = new Map<string, Member>();

  get size(): number {
    return this.#members.size;
  }

  get unannounced(): AlertNotice[] {
    return [...this.#members.values()].filter(({ isAnnounced }) => !isAnnounced).map(({ alert }) => alert);
  }

  get announcedFiring(): AlertNotice[] {
    return [...this.#members.values()]
      .filter(({ isAnnounced, alert }) => isAnnounced && !alert.isResolved)
      .map(({ alert }) => alert);
  }

  has({ labels }: AlertNotice): boolean {
    return this.#members.has(alertIdOf(labels));
  }

  announcedStateOf({ labels }: AlertNotice): Member['announced'] {
    return this.#members.get(alertIdOf(labels))?.announced;
  }

  record(alert: AlertNotice, nowMs: number): void {
    const id = alertIdOf(alert.labels);
    const member = this.#members.get(id) ?? { alert, seenAtMs: nowMs, isAnnounced: false };
    // Two rules may yield equal labels. The label set fires while either rule does.
    const isOtherPeriod = alert.startsAtMs !== member.alert.startsAtMs;
    if (isOtherPeriod && !supersedes(alert, member.alert, nowMs)) return;
    member.isAnnounced &&= isSameState(member.alert, alert);
    member.alert = alert;
    member.seenAtMs = nowMs;
    this.#members.set(id, member);
  }

  /** An alert that has changed since it was read stays unannounced. */
  markAnnounced(alerts: readonly AlertNotice[]): void {
    for (const alert of alerts) {
      const member = this.#members.get(alertIdOf(alert.labels));
      if (member === undefined) continue;
      member.isAnnounced = isSameState(member.alert, alert);
      member.announced = alert.isResolved ? 'resolved' : 'firing';
    }
  }

  /** @returns the number of removed alerts that were never announced. */
  removeExpired(nowMs: number): number {
    let dropped = 0;
    for (const [id, member] of this.#members) {
      if (nowMs < expiryOf(member)) continue;
      this.#members.delete(id);
      if (!member.isAnnounced) dropped++;
    }
    return dropped;
  }
}

function expiryOf({ alert, seenAtMs, isAnnounced }: Member): number {
  if (!alert.isResolved) return alert.endsAtMs;
  return isAnnounced ? seenAtMs + REMEMBERED_MS : alert.endsAtMs + RESOLUTION_AGE_MS_MAX;
}

function supersedes(alert: AlertNotice, known: AlertNotice, nowMs: number): boolean {
  if (known.isResolved) return !alert.isResolved || alert.endsAtMs > known.endsAtMs;
  if (known.endsAtMs <= nowMs) return true;
  return !alert.isResolved && alert.startsAtMs > known.startsAtMs;
}

function isSameState(a: AlertNotice, b: AlertNotice): boolean {
  return a.startsAtMs === b.startsAtMs && a.isResolved === b.isResolved;
}
