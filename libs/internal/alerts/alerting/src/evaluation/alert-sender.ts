/**
 * Decides which alerts go to the notifier: each transition to firing or resolved, and all of a rule's firing
 * and resolved alerts again every minute. It reads the store and not the outcome of an evaluation, so it also
 * sends a transition whose commit timed out and succeeded later.
 */
import { alertIdOf } from '@ringwatch/cluster';
import { stateOf, type Alert, type Alerts } from '../rule-state.ts';
import type { AlertNotice } from '../rule.ts';
import type { AlertStore } from './alert-store.ts';

const RESEND_MS = 60_000;
/** A receiver resolves a firing alert by itself unless it is sent again within this time. */
const VALIDITY_MS = 4 * RESEND_MS;

export class AlertSender {
  /** By rule key: the alerts at the last call of {@link take}, and the monotonic time of the next resend. */
  readonly #sent = new Map<string, { readonly alerts: Alerts; readonly resendAtMs: number }>();

  constructor(private readonly store: AlertStore) {}

  /** @param keys the rules to check. */
  hasDue(monotonicMs: number, keys: Iterable<string> = this.store.keys): boolean {
    return [...keys].some((key) => this.#dueOf(key, monotonicMs).length > 0);
  }

  /** Returns the notices that are due, and records them as sent. */
  take(monotonicMs: number, nowMs: number): AlertNotice[] {
    const { keys } = this.store;
    for (const key of this.#sent.keys()) if (!keys.has(key)) this.#sent.delete(key);
    const notices = [...keys].flatMap((key) => {
      const record = this.store.read(key);
      const due = this.#dueOf(key, monotonicMs);
      if (record === undefined) return [];
      const { resendAtMs = monotonicMs } = this.#sent.get(key) ?? {};
      const nextMs = resendAtMs <= monotonicMs ? monotonicMs + RESEND_MS : resendAtMs;
      this.#sent.set(key, { alerts: record.alerts, resendAtMs: nextMs });
      return due.map((alert) => noticeOf(alert, record.expression, nowMs));
    });
    if (!notices.some(({ isResolved }) => isResolved)) return notices;
    // Receivers identify an alert by its labels, so it fires while any rule with these labels does.
    const firing = this.#firingIds();
    return notices.filter(({ isResolved, labels }) => !isResolved || !firing.has(alertIdOf(labels)));
  }

  #firingIds(): ReadonlySet<string> {
    const ids = new Set<string>();
    for (const key of this.store.keys)
      for (const [id, alert] of this.store.read(key)?.alerts ?? [])
        if (stateOf(alert) === 'firing') ids.add(id);
    return ids;
  }

  #dueOf(key: string, monotonicMs: number): Alert[] {
    const alerts = this.store.read(key)?.alerts;
    const sent = this.#sent.get(key);
    const previous = sent !== undefined && monotonicMs < sent.resendAtMs ? sent.alerts : undefined;
    if (alerts === undefined || alerts === previous) return [];
    const due: Alert[] = [];
    for (const [id, current] of alerts) {
      const last = previous?.get(id);
      const alert = notifiedStateOf(current);
      const known = last && notifiedStateOf(last);
      const isSent = alert.firedAtMs === known?.firedAtMs && alert.resolvedAtMs === known?.resolvedAtMs;
      if (stateOf(alert) !== 'pending' && !isSent) due.push(alert);
    }
    if (due.length === 0 && sent !== undefined && previous !== undefined)
      this.#sent.set(key, { ...sent, alerts });
    return due;
  }
}

/** Receivers never see a pending alert, but they see the resolved alert that it replaced. */
function notifiedStateOf(alert: Alert): Alert {
  return alert.previous === undefined ? alert : { ...alert, ...alert.previous };
}

function noticeOf(alert: Alert, expression: string, nowMs: number): AlertNotice {
  const { labels, annotations, firedAtMs: startsAtMs = nowMs, resolvedAtMs, isReported, queried } = alert;
  const endsAtMs = resolvedAtMs ?? Math.max(nowMs, startsAtMs) + VALIDITY_MS;
  const isResolved = resolvedAtMs !== undefined;
  const times = { startsAtMs, endsAtMs, firstFiredAtMs: alert.firstFiredAtMs };
  return { labels, annotations, isResolved, ...times, expression, isReported, queried };
}
