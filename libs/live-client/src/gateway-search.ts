/**
 * Looks for a better link while the link in use is silent, or its gateway lacks data. A probe is a WebSocket
 * without subscriptions. The link in use stays open until a probe is better, so a fault that affects all
 * gateways alike interrupts no subscription.
 */
import { backoffMs } from '@ringwatch/kernel';
import type { ServerFrame, SourceStatus } from '@ringwatch/live';
import type { Link, LinkEvents } from './link.ts';
import type { Settings } from './options.ts';
import { SocketLink } from './socket-link.ts';

/** A gateway gets this long to move to another broker, before a probe and again after a better probe. */
const RECOVERY_MS = 1_500;
const PROBE_MAX_MS = 5_000;
/** The pause after a round over all other gateways is the minimum plus a backoff. */
const PAUSE_MIN_MS = 5_000;
const PAUSE_BACKOFF_MAX_MS = 10_000;
/** Ranks above any number of unreachable partitions. */
const DEFICIT_DOWN = Number.MAX_SAFE_INTEGER;

export type Welcome = Extract<ServerFrame, { type: 'welcome' }>;

export class GatewaySearch {
  /** The index of the gateway in use. */
  #current = 0;
  #deficit = 0;
  #isSilent = false;
  #isRunning = false;
  #attempts = 0;
  #probe: Link | undefined;
  /** The probe's `welcome`, with its latest status and interval. */
  #welcome: Welcome | undefined;
  #cancelTimer = (): void => undefined;
  #cancelHandOver: (() => void) | undefined;

  /** @param onBetter takes over the link of a probe. */
  constructor(
    private readonly settings: Settings,
    private readonly linkEvents: LinkEvents,
    private readonly onBetter: (link: Link, welcome: Welcome) => void,
  ) {}

  owns(link: Link): boolean {
    return link === this.#probe;
  }

  /** Records the status of the link in use. */
  noteSource({ gateway }: Link, status: SourceStatus): void {
    const { gateways } = this.settings;
    this.#current = gateways.indexOf(gateway);
    this.#deficit = gateways.length > 1 ? rankDeficit(status) : 0;
    if (this.#deficit === 0) this.stop();
    else if (this.#isRunning) this.#compare();
    else this.#scheduleProbe(RECOVERY_MS);
  }

  /** The link in use is silent, so any link that responds is better, also one to the same gateway. */
  noteSilence({ gateway }: Link): void {
    this.#current = this.settings.gateways.indexOf(gateway);
    this.#isSilent = true;
    this.#scheduleProbe(0);
  }

  /** The link in use has delivered a frame. */
  noteProgress(): void {
    this.#isSilent = false;
    if (this.#isRunning && this.#deficit === 0) this.stop();
  }

  noteProbeFrame(frame: ServerFrame): void {
    if (frame.type === 'welcome') this.#welcome = frame;
    if (this.#welcome === undefined) return;
    if (frame.type === 'status') this.#welcome = { ...this.#welcome, status: frame.status };
    if (frame.type === 'settings') this.#welcome = { ...this.#welcome, intervalMs: frame.intervalMs };
    this.#compare();
  }

  /** Ends the probe, and schedules a probe of the next gateway. */
  probeNext(): void {
    this.#attempts++;
    if (this.#attempts % this.#candidates > 0) return this.#scheduleProbe(0);
    const jitterMs = backoffMs(this.settings.random, this.#attempts, PAUSE_MIN_MS, PAUSE_BACKOFF_MAX_MS);
    this.#scheduleProbe(PAUSE_MIN_MS + jitterMs);
  }

  stop(): void {
    this.#closeProbe();
    this.#isRunning = false;
    this.#isSilent = false;
    this.#deficit = 0;
    this.#attempts = 0;
  }

  get #candidates(): number {
    return Math.max(1, this.settings.gateways.length - 1);
  }

  #scheduleProbe(delayMs: number): void {
    const { clock, gateways } = this.settings;
    this.#closeProbe();
    this.#isRunning = true;
    this.#cancelTimer = clock.after(delayMs, () => {
      const index = (this.#current + 1 + (this.#attempts % this.#candidates)) % gateways.length;
      this.#probe = new SocketLink(gateways[index] as string, this.settings, this.linkEvents);
      this.#cancelTimer = clock.after(PROBE_MAX_MS, () => this.probeNext());
    });
  }

  #compare(): void {
    if (this.#welcome === undefined) return;
    if (this.#isSilent) return this.#handOver();
    if (rankDeficit(this.#welcome.status) >= this.#deficit) return this.#stopHandOver();
    this.#cancelHandOver ??= this.settings.clock.after(RECOVERY_MS, () => this.#handOver());
  }

  #handOver(): void {
    const link = this.#probe as Link;
    const welcome = this.#welcome as Welcome;
    this.#probe = undefined;
    this.stop();
    this.onBetter(link, welcome);
  }

  #stopHandOver(): void {
    this.#cancelHandOver?.();
    this.#cancelHandOver = undefined;
  }

  #closeProbe(): void {
    this.#cancelTimer();
    this.#stopHandOver();
    this.#probe?.close();
    this.#probe = undefined;
    this.#welcome = undefined;
  }
}

/** Ranks how much data a gateway lacks. Its host limit is a setting, and does not count. */
function rankDeficit({ state, unreachablePartitions = 0 }: SourceStatus): number {
  return state === 'live' ? unreachablePartitions : DEFICIT_DOWN;
}
