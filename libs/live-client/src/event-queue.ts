import type { Fault } from '@ringwatch/kernel';
import type { LiveEvent, SampleEvent } from './live-event.ts';

/** A report counts as one queue entry per this many values, so that wide reports are bounded too. */
const VALUES_PER_ENTRY = 100;

/**
 * The queue between a connection and an async iterator. It never drops an event. It calls `setPaused(true)`
 * when it is full and `setPaused(false)` when it is half empty.
 */
export class EventQueue<Event extends LiveEvent | SampleEvent> {
  readonly #events: Event[] = [];
  readonly #waiting: (() => void)[] = [];
  #size = 0;
  #paused = false;
  #inSnapshot = false;
  #ended = false;
  #fault: Fault | undefined;

  constructor(
    private readonly sizeMax: number,
    private readonly setPaused: (paused: boolean) => void,
  ) {}

  push(event: Event): void {
    if (this.#ended) return;
    // The size before this event counts, so that one large frame does not pause a consumer that keeps up.
    const isFull = this.#size >= this.sizeMax;
    this.#events.push(event);
    this.#size += sizeOf(event);
    this.#wake();
    if (event.type === 'snapshot') this.#inSnapshot = !event.last;
    // A snapshot cannot be resumed, so a pause inside it could restart it forever.
    if (isFull && (!this.#inSnapshot || (event.type === 'snapshot' && event.first))) this.#pause(true);
  }

  /** Ends the queue. After a fault, the consumer gets the queued events first. Otherwise they are dropped. */
  end(fault?: Fault): void {
    if (fault === undefined) this.#events.length = 0;
    this.#fault = fault;
    this.#ended = true;
    this.#wake();
  }

  async next(): Promise<IteratorResult<Event, undefined>> {
    while (this.#events.length === 0 && !this.#ended)
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    const event = this.#events.shift();
    if (event === undefined) {
      const fault = this.#fault;
      this.#fault = undefined;
      if (fault !== undefined) throw fault;
      return { done: true, value: undefined };
    }
    this.#size -= sizeOf(event);
    if (this.#size <= this.sizeMax / 2) this.#pause(false);
    return { done: false, value: event };
  }

  #pause(paused: boolean): void {
    if (paused === this.#paused) return;
    this.#paused = paused;
    this.setPaused(paused);
  }

  #wake(): void {
    for (const resolve of this.#waiting.splice(0)) resolve();
  }
}

function sizeOf(event: LiveEvent | SampleEvent): number {
  if (event.type === 'samples') return event.samples.length;
  let size = 'hosts' in event ? event.hosts.length : 0;
  if ('reports' in event)
    for (const { values } of event.reports) size += Math.ceil(values.length / VALUES_PER_ENTRY);
  return Math.max(1, size);
}
