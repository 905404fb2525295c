/** A subscription that must deliver every report that a trial's load has had acknowledged. */
import { setTimeout as delay } from 'node:timers/promises';
import { subscribe } from '@ringwatch/broker-client';
import type { ChildApp } from '@ringwatch/testing';
import { clientCredentials } from '../client-credentials.ts';
import type { ReportKey } from '../durability/report-source.ts';
import type { Trial } from './trial.ts';

const DELIVERED_WITHIN_MS = 60_000;
const POLL_MS = 500;

const idOf = ({ hostId, timestamp }: ReportKey): string => `${hostId}@${timestamp}`;

export class LiveSubscriber {
  readonly #trial: Trial;
  readonly #over = new AbortController();
  readonly #delivered = new Set<string>();
  readonly #started = new Set<number>();
  /** Resets after the first of each partition, which may skip reports. */
  #resets = 0;

  private constructor(trial: Trial) {
    this.#trial = trial;
  }

  /** Resolves when every partition has delivered its first snapshot. */
  static async start(trial: Trial, { grpc }: ChildApp): Promise<LiveSubscriber> {
    const subscriber = new LiveSubscriber(trial);
    trial.onEnd(() => subscriber.#over.abort());
    await new Promise<void>((resolve, reject) => void subscriber.#read(grpc, resolve).catch(reject));
    return subscriber;
  }

  /** Ends the subscription. @throws if an acknowledged report was not delivered. */
  async check(): Promise<void> {
    const acknowledged = this.#trial.acknowledged().map(idOf);
    const missing = (): number => acknowledged.filter((id) => !this.#delivered.has(id)).length;
    const untilMs = performance.now() + DELIVERED_WITHIN_MS;
    while (missing() > 0 && performance.now() < untilMs) await delay(POLL_MS);
    this.#over.abort();
    const counts = `${missing()} of ${acknowledged.length} reports, with ${this.#resets} resets`;
    const line = `the subscription missed ${counts}`;
    if (missing() > 0 || acknowledged.length === 0) throw new Error(line);
    this.#trial.say(line);
  }

  async #read(broker: string, onStarted: () => void): Promise<void> {
    const options = { brokers: [broker], credentials: clientCredentials(), signal: this.#over.signal };
    for await (const event of subscribe(options)) {
      if (event.kind === 'applied') for (const report of event.reports) this.#delivered.add(idOf(report));
      if (event.kind !== 'reset' || !event.complete) continue;
      if (this.#started.has(event.partition)) this.#resets++;
      if (this.#started.add(event.partition).size === event.partitions) onStarted();
    }
  }
}
