/** Reads the events of one subscription as an application would, and checks them against the brokers' log. */
import { sleep } from '@ringwatch/kernel';
import type { Labels } from '@ringwatch/live';
import type { LiveEvents } from '../live-client.ts';
import type { LiveEvent, ReceivedReport } from '../live-event.ts';
import { valueOf, type Brokers } from './brokers.suite.ts';
import type { World } from './world.suite.ts';

export class Consumer {
  /** While true, the consumer reads no event. */
  stalled = false;
  /** The first violation that a single event showed. */
  violation: string | undefined;
  /** The reason of the first `reset` or `gap` event. */
  announced: string | undefined;
  /** Every report ever delivered. */
  readonly #delivered = new Set<string>();
  /** The hosts whose deletion was delivered. */
  readonly #deleted = new Set<string>();
  /** The application's state: the timestamps of each host since the last snapshot, and the latest one. */
  #hosts = new Map<string, { readonly timestamps: number[]; latest: number }>();
  /** Reports up to this timestamp need no delivery: they precede a snapshot, or passed an earlier check. */
  #baseline = new Map<string, number>();
  /** Out-of-order reports that were written up to this time need no delivery either. */
  #baselineMs = 0;
  readonly #labels = new Map<string, Labels>();
  /** The number of reports that `gap` events have announced since the baseline. */
  #skipped = 0;
  #expectsSnapshot = true;

  constructor(
    private readonly world: World,
    readonly events: LiveEvents,
    private readonly wants: (hostId: string) => boolean,
  ) {
    this.#read().catch((error: unknown) => (this.violation ??= String(error)));
  }

  /** Describes how the state differs from the log, or returns undefined if it is complete. */
  difference(brokers: Brokers): string | undefined {
    for (const [host, { timestamps }] of this.#hosts) {
      const alive = new Set(brokers.hosts.get(host)?.map(({ timestamp }) => timestamp));
      if (timestamps.some((timestamp) => !alive.has(timestamp))) return `deleted reports of ${host} remain`;
    }
    const missing: string[] = [];
    for (const [host, reports] of brokers.hosts) {
      if (!this.wants(host)) continue;
      const [latest, expected] = [this.#hosts.get(host)?.latest, brokers.latest(host)];
      if (latest !== expected?.timestamp)
        return `unannounced gap: the latest report of ${host} is ${latest}, not ${expected?.timestamp}`;
      if (this.#labels.get(host)?.['since'] !== expected?.labels?.['since'])
        return `${host} has wrong labels`;
      for (const { timestamp, writtenMs, outOfOrder } of reports) {
        const isDue = outOfOrder ? writtenMs > this.#baselineMs : timestamp > (this.#baseline.get(host) ?? 0);
        if (isDue && !this.#hosts.get(host)?.timestamps.includes(timestamp))
          missing.push(`${host}@${timestamp}`);
      }
    }
    if (missing.length <= this.#skipped) return undefined;
    return `unannounced gap: ${missing.length} missing, ${this.#skipped} skipped; first ${missing[0]}`;
  }

  /** Moves the baseline to the present, so that earlier announcements cannot excuse a later gap. */
  checkpoint(): void {
    for (const [host, { latest }] of this.#hosts) this.#baseline.set(host, latest);
    this.#baselineMs = this.world.monotonicMs() - 1;
    this.#skipped = 0;
  }

  async #read(): Promise<void> {
    for await (const event of this.events) {
      this.world.count(event.type);
      this.#apply(event);
      while (this.stalled) await sleep(this.world, 200);
    }
    throw new Error('the subscription ended');
  }

  #apply(event: LiveEvent): void {
    if (event.type === 'reset' || event.type === 'gap') this.announced ??= event.reason;
    if (event.type === 'reset' && event.reason === 'log_changed') this.#allowReplayedDeletions();
    if (event.type === 'reset') this.#expectsSnapshot = true;
    else if (event.type === 'gap') this.#skipped += event.skipped;
    else if (event.type === 'deleted') for (const host of event.hosts) this.#delete(host);
    else if (event.type === 'reports') for (const report of event.reports) this.#admit(report, false);
    else {
      if (event.first) this.#startSnapshot();
      for (const report of event.reports) {
        this.#admit(report, report.repeated);
        this.#baseline.set(report.host, report.timestamp);
      }
    }
    if (event.type === 'reports' || event.type === 'snapshot')
      for (const { host, labels } of event.hosts) this.#labels.set(host, labels);
  }

  /** Positions in different logs have no order, so a gateway cannot wait until it has passed a deletion. */
  #allowReplayedDeletions(): void {
    for (const key of this.#delivered)
      if (this.#deleted.has(key.slice(0, key.indexOf('@')))) this.#delivered.delete(key);
  }

  #delete(host: string): void {
    this.#deleted.add(host);
    this.#hosts.delete(host);
    this.#labels.delete(host);
  }

  #startSnapshot(): void {
    if (!this.#expectsSnapshot) throw new Error('unannounced gap: a snapshot came without a reset');
    this.#expectsSnapshot = false;
    this.#hosts = new Map();
    this.#labels.clear();
    this.#baseline = new Map();
    this.#baselineMs = this.world.monotonicMs();
    this.#skipped = 0;
  }

  #admit({ host, timestamp, keys, values, older }: ReceivedReport, mayRepeat: boolean): void {
    const key = `${host}@${timestamp}`;
    if (!this.wants(host)) throw new Error(`${key} is outside the filter or scope`);
    if (this.#delivered.has(key) && !mayRepeat) throw new Error(`duplicate ${key}`);
    if (keys.some((name, at) => values[at] !== valueOf(timestamp, name))) throw new Error(`corrupt ${key}`);
    const state = this.#hosts.get(host) ?? { timestamps: [], latest: 0 };
    if (!older && timestamp < state.latest) throw new Error(`${key} is not marked older`);
    this.#delivered.add(key);
    state.timestamps.push(timestamp);
    if (older) this.world.count('older report');
    else state.latest = timestamp;
    this.#hosts.set(host, state);
  }
}
