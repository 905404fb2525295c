/** Measures one fault from its start until the recovery after its repair, and checks the required figures. */
import { setTimeout as delay } from 'node:timers/promises';
import { PAUSE_MAX_MS, PROBE_KINDS, STEADY_PAUSE_MS } from './journal.ts';
import { longestPauseMs, type RangeMs } from './judge.ts';
import { waitForRecovery } from './placement.ts';
import type { Site } from './site.ts';

const SHORT_HOLD_MS = 6_000;

export class Measurement {
  readonly site: Site;
  readonly figures: string[] = [];
  readonly violations: string[] = [];
  /** These functions undo the faults that the packet filter does not cause. */
  readonly repairs: (() => unknown)[] = [];
  /** The id of a host that is itself cut off. Its probes may pause, and it may page. */
  offlineHost: string | undefined;
  /** The time of Sentinel's own failover. */
  excused: RangeMs | undefined;

  constructor(site: Site) {
    this.site = site;
  }

  /** Keeps the fault in place. */
  async hold(durationMs: number): Promise<void> {
    await delay(this.site.plan.isShort ? Math.min(durationMs, SHORT_HOLD_MS) : durationMs);
  }

  /** Records the failure of a step as a violation, and continues. */
  async attempt(step: () => unknown): Promise<void> {
    try {
      await step();
    } catch (error) {
      this.violations.push((error as Error).message);
    }
  }

  async run(name: string, inject: () => Promise<void>): Promise<void> {
    const { journal, filter } = this.site;
    const leaders = await this.site.observer.readLeaders();
    const startMs = Date.now();
    journal.log('fault', { name, leaders: leaders.current.join(' ') });
    await this.attempt(inject);
    journal.log('repair', { name });
    await filter.reset();
    await Promise.all(this.repairs.map((repair) => this.attempt(repair)));
    // A pause that the repair causes must become visible first.
    await delay(STEADY_PAUSE_MS);
    await this.attempt(() => waitForRecovery(this.site));
    this.#judgePauses({ startMs, endMs: Date.now() });
    await this.attempt(() => this.#judgeData());
    this.#judgeNotifications();
  }

  #judgePauses(window: RangeMs): void {
    const probes = this.site.journal.probes.filter(({ name }) => name.split('/').at(-1) !== this.offlineHost);
    for (const kind of PROBE_KINDS) {
      const pauses = probes
        .filter((probe) => probe.kind === kind)
        .map(({ name, successesMs }) => ({ name, ms: longestPauseMs(successesMs, window, this.excused) }));
      const longest = pauses.reduce((one, other) => (other.ms > one.ms ? other : one));
      this.figures.push(`${kind} ${formatSeconds(longest.ms)} (${longest.name})`);
      if (longest.ms > PAUSE_MAX_MS)
        this.violations.push(`${kind} paused for over ${formatSeconds(PAUSE_MAX_MS)}`);
    }
  }

  async #judgeData(): Promise<void> {
    const { lost, acknowledged } = await this.site.probes.audit();
    const wrong = this.site.journal.wrong.splice(0);
    this.figures.push(`lost ${lost} of ${acknowledged}`, `wrong ${wrong.length}`);
    if (lost > 0) this.violations.push('acknowledged reports are missing or altered');
    this.violations.push(...wrong.slice(0, 1));
  }

  #judgeNotifications(): void {
    const alerts = this.site.webhook.fired.splice(0).map(({ labels }) => labels);
    const falsePages = alerts.filter(
      ({ alertname, instance }) => alertname === 'HostOffline' && instance !== this.offlineHost,
    );
    this.figures.push(`false HostOffline ${falsePages.length}`);
    if (falsePages.length > 0) this.violations.push(`the healthy host ${falsePages[0]?.['instance']} paged`);
    const names = new Set(alerts.map(({ alertname }) => alertname));
    if (names.has('RingwatchConfigurationLost')) this.violations.push('a loss of documents paged falsely');
    if (names.size > 0) this.figures.push(`notified ${[...names].join(' ')}`);
  }
}

export function formatSeconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)} s`;
}
