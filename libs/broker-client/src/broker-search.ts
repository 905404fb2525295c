/**
 * Looks for a better broker while a subscription's broker names unreachable partitions. A probe is a second
 * subscription from the same cursors, whose events are discarded, so the working partitions keep flowing.
 *
 * A broker is better if it names fewer unreachable partitions, and has either advanced one of the missing
 * partitions or had the time to name it. If all brokers are equally affected, the subscription stays.
 */
import { backoffMs, sleep, type Clock, type Random } from '@ringwatch/kernel';
import type { Cursor, SubscriptionEvent } from './subscription-event.ts';

/** Brokers that are probed at the same time. */
const PROBES_MAX = 2;
/** A broker names a lagging partition within this time of a subscription's start. */
const OBSERVATION_MS = 6_000;
const PROBE_MAX_MS = 9_000;
/** After an election all brokers recover, and the current broker gets this long to show it. */
const CONFIRMATION_MS = 500;
/** The pause between rounds of probes is the minimum plus a backoff. */
const PAUSE_MIN_MS = 2_000;
const PAUSE_BACKOFF_MAX_MS = 8_000;

export interface BrokerSearchOptions {
  /** Returns the other brokers, in order of preference. */
  readonly candidates: () => readonly string[];
  /** The current cursors of the subscription, by partition. */
  readonly cursors: ReadonlyMap<number, Cursor>;
  /** Subscribes at one broker, and advances `cursors` with each event. */
  readonly open: (
    broker: string,
    cursors: Map<number, Cursor>,
    signal: AbortSignal,
  ) => AsyncIterable<SubscriptionEvent>;
  readonly signal: AbortSignal;
  readonly clock: Clock;
  readonly random: Random;
}

export class BrokerSearch {
  readonly #unreachable = new Set<number>();
  /** Since when each probed broker has been better, in monotonic time. */
  readonly #betterSinceMs = new Map<string, number>();
  #running: AbortController | undefined;

  constructor(private readonly options: BrokerSearchOptions) {}

  /** The broker that the subscription should move to. */
  get betterBroker(): string | undefined {
    for (const [broker, sinceMs] of this.#betterSinceMs)
      if (this.options.clock.monotonicMs() - sinceMs >= CONFIRMATION_MS) return broker;
    return undefined;
  }

  /** Records an event of the current broker, and starts or stops the probes. */
  record(event: SubscriptionEvent): void {
    const sizeBefore = this.#unreachable.size;
    trackUnreachable(this.#unreachable, event);
    if (this.#unreachable.size < sizeBefore) this.#betterSinceMs.clear();
    if (this.#unreachable.size === 0) return this.stop();
    if (this.#running !== undefined) return;
    this.#running = new AbortController();
    void this.#run(AbortSignal.any([this.#running.signal, this.options.signal]));
  }

  stop(): void {
    this.#running?.abort();
    this.#running = undefined;
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { candidates, clock, random } = this.options;
    const untried: string[] = [];
    for (let round = 0; !signal.aborted; round++) {
      if (untried.length === 0) untried.push(...candidates());
      const brokers = untried.splice(0, PROBES_MAX);
      await Promise.all(brokers.map((broker) => this.#probe(broker, signal)));
      await sleep(clock, PAUSE_MIN_MS + backoffMs(random, round, PAUSE_MIN_MS, PAUSE_BACKOFF_MAX_MS), signal);
    }
  }

  async #probe(broker: string, signal: AbortSignal): Promise<void> {
    const { clock, open } = this.options;
    const cursors = new Map(this.options.cursors);
    const unreachable = new Set<number>();
    let startMs: number | undefined;
    try {
      for await (const event of open(broker, cursors, signal)) {
        const nowMs = clock.monotonicMs();
        startMs ??= nowMs;
        trackUnreachable(unreachable, event);
        if (unreachable.size >= this.#unreachable.size) return;
        if (nowMs - startMs >= PROBE_MAX_MS) return;
        const isBetter = this.#isAhead(cursors) || nowMs - startMs >= OBSERVATION_MS;
        if (isBetter && !this.#betterSinceMs.has(broker)) this.#betterSinceMs.set(broker, nowMs);
      }
    } catch {
      // A broker that fails or refuses the probe is not better.
    } finally {
      this.#betterSinceMs.delete(broker);
    }
  }

  /** Whether a probe has passed the subscription in one of the unreachable partitions. */
  #isAhead(probed: ReadonlyMap<number, Cursor>): boolean {
    return [...this.#unreachable].some((partition) => {
      const ownIndex = this.options.cursors.get(partition)?.fromIndex ?? 0;
      const probedIndex = probed.get(partition)?.fromIndex ?? 0;
      return probedIndex > ownIndex;
    });
  }
}

function trackUnreachable(partitions: Set<number>, event: SubscriptionEvent): void {
  if (event.kind === 'disconnected') return;
  if (event.kind !== 'idle') partitions.delete(event.partition);
  else if (event.reached !== undefined) partitions.delete(event.reached.partition);
  else if (event.unreachable !== undefined) partitions.add(event.unreachable);
}
