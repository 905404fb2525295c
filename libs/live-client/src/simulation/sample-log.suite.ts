/** A model of the brokers' samples: a log with senders' retries, and streams that fail inside entries. */
import { Fault, sleep } from '@ringwatch/kernel';
import type { FeedEvent, FeedSeries, SampleRequest } from '@ringwatch/live';
import type { World } from './world.suite.ts';

/** The only host of each partition. */
const HOSTS = ['web-0', 'web-1', 'db-0'];
const VALUES = [0.5, -0, Number.NaN, Infinity, -Infinity, 'stale'] as const;

/** Timestamps number the samples, and determine their values. */
export function sampleValue(timestampMs: number): number | 'stale' {
  return VALUES[timestampMs % VALUES.length] as number | 'stale';
}

export class SampleLog {
  /** The host of each sample, by timestamp. */
  readonly hosts: string[] = [];
  unreachable: number | undefined;
  readonly #entries: FeedSeries[][][] = HOSTS.map(() => []);
  #firstIndexes = HOSTS.map(() => 1);

  constructor(private readonly world: World) {}

  write(): void {
    const { world } = this;
    const partition = world.below(HOSTS.length);
    const entries = this.#entries[partition] as FeedSeries[][];
    const hostId = HOSTS[partition] as string;
    const isRetry = entries.length > 0 && world.chance(0.1);
    entries.push(
      isRetry ? world.pick(entries.slice(-5)) : ['a', 'b'].map((key) => this.#series(hostId, key)),
    );
    if (isRetry) world.count('retried samples');
  }

  trim(): void {
    this.#firstIndexes = this.#entries.map(({ length }) => length + 1);
  }

  async *subscribe(
    { cursors, signal }: SampleRequest,
    inScope: (hostId: string) => boolean = () => true,
  ): AsyncGenerator<FeedEvent> {
    const next = HOSTS.map((_, partition) => cursors[partition]?.fromIndex ?? 0);
    while (!signal.aborted) {
      for (const [partition, hostId] of HOSTS.entries()) {
        if (partition === this.unreachable) yield { kind: 'idle', unreachable: partition };
        else next[partition] = yield* this.#read(partition, next[partition] as number, inScope(hostId));
      }
      await sleep(this.world, this.world.below(400), signal);
    }
  }

  /** Returns the next index to read. */
  *#read(partition: number, from: number, isVisible: boolean): Generator<FeedEvent, number> {
    const entries = this.#entries[partition] as FeedSeries[][];
    const last = entries.length;
    if (from < (this.#firstIndexes[partition] as number)) {
      const log = { logId: 'log', partitions: HOSTS.length, httpAddress: undefined };
      yield { kind: 'reset', ...log, partition, index: last, reports: [], complete: true };
      return last + 1;
    }
    for (let index = isVisible ? from : Infinity; index <= last; index++) {
      const series = entries[index - 1] as FeedSeries[];
      yield { kind: 'applied', partition, index, reports: [], series: series.slice(0, 1), partial: true };
      if (this.world.chance(0.1)) {
        yield { kind: 'disconnected', broker: 'broker', fault: new Fault('unavailable', 'killed') };
        return index;
      }
      yield { kind: 'applied', partition, index, reports: [], series: series.slice(1) };
    }
    yield { kind: 'idle', reached: { partition, index: last } };
    return last + 1;
  }

  #series(hostId: string, key: string): FeedSeries {
    const length = this.world.chance(0.02) ? 500 : 2;
    const timestampsMs = Array.from({ length }, (_, at) => this.hosts.length + at);
    this.hosts.push(...timestampsMs.map(() => hostId));
    const values = timestampsMs.map(sampleValue);
    const stale = values.flatMap((value, at) => (value === 'stale' ? [at] : []));
    return { hostId, key, timestampsMs, values: values.map(Number), stale };
  }
}
