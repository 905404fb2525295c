/** Reads a subscription to samples, and compares it with the log. */
import type { ReceivedSample, SampleEvents } from '../index.ts';
import { sampleValue, type SampleLog } from './sample-log.suite.ts';
import type { World } from './world.suite.ts';

export class SampleConsumer {
  violation: string | undefined;
  /** The reason of the last reset. */
  announced: string | undefined;
  readonly #received = new Set<number>();
  /** All samples from this timestamp on must arrive. */
  #owedFrom = 0;

  constructor(
    private readonly world: World,
    private readonly log: SampleLog,
    events: SampleEvents,
    private readonly inScope: (hostId: string) => boolean,
  ) {
    this.#read(events).catch((error: unknown) => {
      this.violation = String(error);
    });
  }

  difference(): string | undefined {
    const lost = this.log.hosts.findIndex(
      (host, at) => at >= this.#owedFrom && this.inScope(host) && !this.#received.has(at),
    );
    return lost < 0 ? undefined : `sample ${lost} was lost without a reset`;
  }

  async #read(events: SampleEvents): Promise<void> {
    for await (const event of events) {
      this.world.count(`samples: ${event.type}`);
      if (event.type === 'reset') this.announced = event.reason;
      if (event.type === 'reset' || event.type === 'started') this.#owedFrom = this.log.hosts.length;
      if (event.type === 'samples') for (const sample of event.samples) this.#check(sample);
    }
  }

  #check({ host, timestampMs, value, stale }: ReceivedSample): void {
    if (this.#received.has(timestampMs)) throw new Error(`sample ${timestampMs} arrived twice`);
    if (host !== this.log.hosts[timestampMs] || !Object.is(stale ? 'stale' : value, sampleValue(timestampMs)))
      throw new Error(`sample ${timestampMs} was altered`);
    this.#received.add(timestampMs);
  }
}
