/** Turns the frames of one subscription to samples into events, across connections. */
import type { Position, WireSeries } from '@ringwatch/live';
import { DeliveredSamples } from './delivered-samples.ts';
import type { Decoder, SubscriptionFrame } from './event-decoder.ts';
import type { ReceivedSample, SampleEvent } from './live-event.ts';

const NAMED_VALUES = { NaN: Number.NaN, '+Inf': Infinity, '-Inf': -Infinity, stale: Number.NaN };

export class SampleDecoder implements Decoder<SampleEvent> {
  readonly content = 'samples';
  /** Samples state no interval, so brokers assume this interval too. */
  readonly intervalMs = 60_000;
  position: Position | undefined;
  empty = true;
  readonly #delivered: DeliveredSamples;
  #missing = '';

  constructor(rememberedSamples: number) {
    this.#delivered = new DeliveredSamples(rememberedSamples);
  }

  decode(frame: SubscriptionFrame): SampleEvent[] {
    if (frame.type !== 'samples') return [];
    const { reset, missing = [], forgotten = [], position } = frame;
    // Decoding comes first, so that an undecodable frame counts as not delivered.
    const decoded = frame.series.flatMap(decodeSeries);
    const events = this.noteDelay(missing);
    if (this.position === undefined && position !== undefined) events.push({ type: 'started' });
    if (reset !== undefined) events.push({ type: 'reset', reason: reset });
    for (const host of forgotten) this.#delivered.deleteHost(host);
    if (forgotten.length > 0) events.push({ type: 'deleted', hosts: forgotten });
    const samples = decoded.filter(({ host, key, timestampMs }) =>
      this.#delivered.add(host, key, timestampMs),
    );
    if (samples.length > 0) events.push({ type: 'samples', samples });
    this.empty &&= samples.length === 0;
    this.position = position ?? this.position;
    return events;
  }

  noteDelay(missing: readonly string[]): SampleEvent[] {
    if (missing.join() === this.#missing) return [];
    this.#missing = missing.join();
    return [{ type: 'status', missing }];
  }
}

function decodeSeries({ host, key, timestampsMs, values }: WireSeries): ReceivedSample[] {
  return values.map((value, at) => ({
    host,
    key,
    timestampMs: timestampsMs[at] as number,
    value: typeof value === 'number' ? value : NAMED_VALUES[value],
    stale: value === 'stale',
  }));
}
