/** The silences and the mailbox of the alert simulation. Its own record of the silences is the oracle. */
import { HostScope } from '@ringwatch/access';
import type { MessageReceiver } from '../delivery/receiver.ts';
import type { AlertLabels } from '../rule.ts';
import { SilenceAdmin } from '../silences/silence-admin.ts';
import type { ControlModel } from './control-model.suite.ts';

/** A deposed leader does not learn of a new silence, and may retry its deliveries for this long. */
const DEPOSED_MS_MAX = 71_000;

export const MAIL = {
  kind: 'message',
  name: 'mail',
  groupBy: ['alertname'],
  groupWaitMs: 5_000,
  groupIntervalMs: 20_000,
  repeatIntervalMs: 3_600_000,
} satisfies Partial<MessageReceiver>;

export class SilenceModel {
  readonly #silences: { id: string; name: string; value: string; fromMs: number; toMs: number }[] = [];
  readonly #admin: SilenceAdmin;

  constructor(private readonly group: ControlModel) {
    this.#admin = new SilenceAdmin(group, group.clock);
  }

  add(name: string, value: string, durationMs: number): void {
    const id = String(this.#silences.length);
    const fromMs = this.group.clock.nowMs();
    const toMs = fromMs + durationMs;
    this.#silences.push({ id, name, value, fromMs, toMs });
    void this.#admin.create(
      {
        id,
        matchers: `${name}=${value}`,
        hosts: ['*'],
        startsAtMs: 0,
        endsAtMs: toMs,
        author: 'a',
        comment: 'c',
      },
      undefined,
    );
  }

  expireAll(): void {
    for (const silence of this.#silences) {
      silence.toMs = Math.min(silence.toMs, this.group.clock.nowMs());
      void this.#admin.expire(silence.id, HostScope.ALL, undefined);
    }
  }

  /** Whether some silence is active at each time of a period. A gap can begin only where a silence ends. */
  covers(labels: AlertLabels, fromMs: number, toMs: number): boolean {
    const own = this.#silences.filter(({ name, value }) => labels[name] === value);
    const times = [fromMs, ...own.map((silence) => silence.toMs).filter((ms) => ms > fromMs && ms <= toMs)];
    return times.every((ms) => own.some((silence) => silence.fromMs <= ms && ms < silence.toMs));
  }

  touches(labels: AlertLabels, fromMs: number, toMs: number): boolean {
    return this.#silences.some(
      (one) => labels[one.name] === one.value && one.fromMs <= toMs && one.toMs > fromMs,
    );
  }

  /** Whether no direct receiver may get an alert that began to fire at this time. */
  forbids(labels: AlertLabels, firedAtMs: number, isStillFiring: boolean): boolean {
    const nowMs = this.group.clock.nowMs();
    return (
      this.covers(labels, firedAtMs, nowMs) ||
      (isStillFiring && this.covers(labels, nowMs - DEPOSED_MS_MAX, nowMs))
    );
  }
}
