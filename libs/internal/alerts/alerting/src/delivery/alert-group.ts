/** The latest state of each alert of one group, and the message that its receiver needs. */
import { isFromFuture } from '@ringwatch/kernel';
import type { Delivery, DeliveryUpdate } from '@ringwatch/cluster';
import type { AlertNotice } from '../rule.ts';
import type { DeliveryLedger } from './delivery-ledger.ts';
import type { MessageReceiver } from './receiver.ts';
import { RESOLUTION_AGE_MS_MAX, type OutgoingAlert } from './receiver-queue.ts';

/**
 * - `new`: the alert fires, and the receiver lacks it.
 * - `known`: the alert fires, and the receiver has it.
 * - `withheld`: the receiver has the alert, which is now silenced or inhibited.
 * - `missed`: the alert has ended before its message was confirmed. It is sent as firing, and then resolved.
 * - `resolved`: the receiver has the alert, which has ended.
 * - `none`: the receiver neither has nor needs the alert.
 */
export type Verdict = 'new' | 'known' | 'withheld' | 'missed' | 'resolved' | 'none';

export interface GroupPlan extends Readonly<Record<Verdict, readonly OutgoingAlert[]>> {
  /** The wall time of the latest message about these alerts, from any leader. */
  readonly sentAtMs: number;
  /** The wall time at which the next new alert has waited for `group_wait`. */
  readonly waitEndsAtMs: number;
  /** Whether an alert has already waited, under this leader or an earlier one. */
  readonly hasWaited: boolean;
}

export interface PlanInput {
  readonly receiver: Pick<MessageReceiver, 'groupWaitMs' | 'sendsResolved'>;
  readonly withheld: ReadonlySet<AlertNotice>;
  readonly nowMs: number;
}

interface Member {
  alert: OutgoingAlert;
  /** The wall time of the latest repetition. */
  seenAtMs: number;
  /** The wall time since which the verdict is `new`. */
  newSinceMs: number | undefined;
  verdict: Verdict;
}

/** A settled resolution is remembered until its repetitions have stopped for this long. */
const REMEMBERED_MS = 300_000;
/** Less than the time for which the ledger keeps a resolution. */
const RENEWAL_MS = 600_000;

export class AlertGroup {
  /** By fingerprint. */
  readonly #members = new Map<string, Member>();

  /** @param keyPrefix identifies the receiver in the ledger. */
  constructor(
    private readonly ledger: DeliveryLedger,
    private readonly keyPrefix: string,
  ) {}

  get size(): number {
    return this.#members.size;
  }

  get alerts(): OutgoingAlert[] {
    return Array.from(this.#members.values(), ({ alert }) => alert);
  }

  has({ fingerprint }: OutgoingAlert): boolean {
    return this.#members.has(fingerprint);
  }

  /** Whether the group has this period of the alert, or an earlier period that has not ended. */
  follows({ fingerprint, startsAtMs }: OutgoingAlert): boolean {
    const known = this.#members.get(fingerprint)?.alert;
    return known !== undefined && (known.startsAtMs === startsAtMs || !known.isResolved);
  }

  deliveryOf({ fingerprint }: OutgoingAlert): Delivery | undefined {
    return this.ledger.read(this.keyPrefix + fingerprint);
  }

  toUpdate({ fingerprint, startsAtMs }: OutgoingAlert, state: Delivery['state']): DeliveryUpdate {
    return [this.keyPrefix + fingerprint, state, startsAtMs];
  }

  add(alert: OutgoingAlert, nowMs: number): void {
    const member: Member = this.#members.get(alert.fingerprint) ?? {
      alert,
      seenAtMs: nowMs,
      newSinceMs: undefined,
      verdict: 'new',
    };
    // Two rules may yield equal labels. The label set fires while either rule does.
    const isOtherPeriod = alert.startsAtMs !== member.alert.startsAtMs;
    if (isOtherPeriod && !supersedes(alert, member.alert, nowMs)) return;
    member.alert = alert;
    member.seenAtMs = nowMs;
    this.#members.set(alert.fingerprint, member);
  }

  /**
   * Decides about each alert, and records the changes that need no message.
   * @param alerts the result of {@link alerts} for which `withheld` was computed.
   */
  plan(alerts: readonly OutgoingAlert[], { receiver, withheld, nowMs }: PlanInput): GroupPlan {
    const lists: Record<Verdict, OutgoingAlert[]> = {
      new: [],
      known: [],
      withheld: [],
      missed: [],
      resolved: [],
      none: [],
    };
    const updates: DeliveryUpdate[] = [];
    const times = { sentAtMs: -Infinity, waitEndsAtMs: Infinity, hasWaited: false };
    for (const alert of alerts) {
      const member = this.#members.get(alert.fingerprint) as Member;
      const delivery = this.deliveryOf(alert);
      const isClosed = delivery === undefined || delivery.state === 'resolved';
      const found = judge(alert, delivery, withheld.has(alert), this.ledger.covers(alert));
      const verdict = found === 'resolved' && receiver.sendsResolved === false ? 'none' : found;
      lists[verdict].push(alert);
      member.verdict = verdict;
      member.newSinceMs = verdict === 'new' ? Math.min(member.newSinceMs ?? nowMs, nowMs) : undefined;
      const waitEndsAtMs = (member.newSinceMs ?? Infinity) + receiver.groupWaitMs;

      // Without its record, an alert that is older than the ledger would count as sent again.
      const needsRenewal = nowMs - (delivery?.atMs ?? nowMs) > RENEWAL_MS && !this.ledger.covers(alert);
      if (verdict === 'none' && (!isClosed || needsRenewal)) updates.push(this.toUpdate(alert, 'resolved'));
      else if (isClosed && waitEndsAtMs <= nowMs) updates.push(this.toUpdate(alert, 'due'));
      else if (isClosed) times.waitEndsAtMs = Math.min(times.waitEndsAtMs, waitEndsAtMs);
      if (delivery === undefined) continue;
      if (delivery.state === 'firing' || delivery.state === 'resolved')
        times.sentAtMs = Math.max(times.sentAtMs, delivery.atMs);
      else if (verdict === 'new' || verdict === 'missed') times.hasWaited = true;
    }
    this.ledger.record(updates);
    return { ...lists, ...times };
  }

  /** @returns the number of removed alerts that the receiver still needed. */
  removeExpired(nowMs: number): number {
    let dropped = 0;
    for (const [fingerprint, member] of this.#members) {
      member.seenAtMs = Math.min(member.seenAtMs, nowMs);
      if (nowMs < expiryOf(member)) continue;
      this.#members.delete(fingerprint);
      if (needsMessage(member.verdict)) dropped++;
    }
    return dropped;
  }
}

/** @param isCovered false if the receiver may have got the alert before the ledger began. */
function judge(
  alert: AlertNotice,
  delivery: Delivery | undefined,
  isWithheld: boolean,
  isCovered: boolean,
): Verdict {
  if (!alert.isResolved) {
    if (isWithheld)
      return delivery?.state === 'firing' || delivery?.state === 'attempted' ? 'withheld' : 'none';
    return delivery?.state === 'firing' && delivery.startsAtMs >= alert.startsAtMs ? 'known' : 'new';
  }
  switch (delivery?.state) {
    case 'firing':
      return 'resolved';
    case 'attempted':
      return 'missed';
    case 'due':
      return isWithheld ? 'none' : 'missed';
    case 'resolved':
      return 'none';
    case undefined:
      return isCovered || isWithheld ? 'none' : 'resolved';
  }
}

function needsMessage(verdict: Verdict): boolean {
  return verdict === 'new' || verdict === 'missed' || verdict === 'resolved';
}

function expiryOf({ alert, seenAtMs, verdict }: Member): number {
  if (!alert.isResolved) return alert.endsAtMs;
  return verdict === 'none' ? seenAtMs + REMEMBERED_MS : alert.endsAtMs + RESOLUTION_AGE_MS_MAX;
}

function supersedes(alert: AlertNotice, known: AlertNotice, nowMs: number): boolean {
  if (isFromFuture(known.startsAtMs, nowMs)) return true;
  if (known.isResolved) return !alert.isResolved || alert.endsAtMs > known.endsAtMs;
  if (known.endsAtMs <= nowMs) return true;
  return !alert.isResolved && alert.startsAtMs > known.startsAtMs;
}
