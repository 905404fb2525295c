/** Opens and closes one viewer's subscriptions to samples, within the gateway's limit. */
import { Fault, SharedSlots, toFault, type Clock } from '@ringwatch/kernel';
import type { HostFilter, MetricFilter, SubscribeFrame } from '../frame.ts';
import type { FeedEvent } from '../hub/report-feed.ts';
import { SAMPLE_SUBSCRIPTIONS_MAX } from '../limits.ts';
import { errorEffect, type SampleSubscriptions } from '../session.ts';
import { SampleProgress, type SampleCursor } from './sample-progress.ts';
import { SampleStream, type SampleLink } from './sample-stream.ts';
import { SourceHealth } from './source-health.ts';

/** Counts the subscriptions to samples of all hubs of a gateway. */
export class SampleSlots extends SharedSlots {
  constructor() {
    super(SAMPLE_SUBSCRIPTIONS_MAX);
  }
}

export interface SampleRequest {
  /** The viewer's token id, or else its address. */
  readonly client: string;
  readonly hosts: HostFilter;
  readonly metrics: MetricFilter;
  readonly cursors: readonly SampleCursor[];
  readonly signal: AbortSignal;
}

export interface SampleSource {
  readonly slots: SampleSlots;
  /** Subscribes within the hub's scope, and tries the brokers in turn until the signal aborts. */
  readonly subscribe: (request: SampleRequest) => AsyncIterable<FeedEvent>;
  /** Describes a connection failure for viewers. */
  readonly describeFault: (fault: Fault) => string;
}

export class ViewerSamples implements SampleSubscriptions {
  readonly #open = new Map<string, AbortController>();

  constructor(
    private readonly source: SampleSource,
    private readonly link: SampleLink,
    private readonly clock: Clock,
    private readonly client: string,
  ) {}

  get size(): number {
    return this.#open.size;
  }

  has(id: string): boolean {
    return this.#open.has(id);
  }

  open(frame: SubscribeFrame): Fault | undefined {
    const { slots } = this.source;
    if (!this.has(frame.id) && !slots.admits(this.client)) return limitFault();
    this.close(frame.id);
    const stop = new AbortController();
    this.#open.set(frame.id, stop);
    slots.acquire(this.client);
    void this.#serve(frame, stop.signal);
    return undefined;
  }

  close(id: string): void {
    const stop = this.#open.get(id);
    if (stop === undefined) return;
    this.#open.delete(id);
    this.source.slots.release(this.client);
    stop.abort();
  }

  closeAll(): void {
    for (const id of this.#open.keys()) this.close(id);
  }

  async #serve({ id, from, hosts = {}, metrics = {} }: SubscribeFrame, signal: AbortSignal): Promise<void> {
    const { source, link, clock, client } = this;
    const progress = new SampleProgress(from);
    const health = new SourceHealth(source.describeFault);
    const stream = new SampleStream({ id, link, progress, health, clock, signal });
    try {
      await stream.forward(source.subscribe({ client, hosts, metrics, cursors: progress.cursors(), signal }));
    } catch (error) {
      if (signal.aborted) return;
      this.close(id);
      link.perform([errorEffect(toFault(error), id)]);
    }
  }
}

function limitFault(): Fault {
  const problem = `the gateway serves its limit of ${SAMPLE_SUBSCRIPTIONS_MAX} such subscriptions`;
  const detail = `cannot subscribe to samples: ${problem}; retry later, or use another gateway`;
  return new Fault('resource_exhausted', detail, {
    reason: 'too_many_sample_subscriptions',
    retryAfterMs: 1_000,
  });
}
