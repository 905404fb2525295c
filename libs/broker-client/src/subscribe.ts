/**
 * A subscription to all partitions that survives the loss of a broker. It reconnects and resumes each
 * partition from its cursor.
 *
 * 1. A partition's events have no gaps or duplicates, or else the partition is reset. A new connection
 *    requests the index after the last event. An interrupted reset starts over, and so does an index whose
 *    parts were interrupted.
 * 2. Brokers send an event every second, so a stream that is silent for {@link SubscribeOptions.silenceMaxMs}
 *    is replaced.
 * 3. Nothing is read ahead of the consumer, so HTTP/2 backpressure slows the broker down.
 * 4. A broker that names unreachable partitions is left once {@link BrokerSearch} has found a better broker.
 */
import { ChannelCredentials, type ClientReadableStream } from '@grpc/grpc-js';
import { MonitorServiceClient, type SampleFilter, type SubscribeEvent } from '@ringwatch/contracts';
import {
  checkIntegers,
  Fault,
  silentLogger,
  sleep,
  startWatchdog,
  type Clock,
  type Logger,
  type Random,
} from '@ringwatch/kernel';
import { systemClock, systemRandom } from '@ringwatch/kernel/system';
import {
  decodeBlock,
  fromWire,
  LIMITS_CEILING,
  resolveSchemas,
  SchemaTable,
  type Report,
  type WireReports,
} from '@ringwatch/metrics';
import { BrokerSearch } from './broker-search.ts';
import { brokersIn, CHANNEL_OPTIONS, retryDelayMs, type BrokerList } from './channel.ts';
import { ConnectionLog } from './connection-log.ts';
import { faultOfGrpc } from './grpc-fault.ts';
import type { Cursor, SubscriptionEvent } from './subscription-event.ts';

export type { Cursor, SubscriptionEvent };

export interface SubscribeOptions {
  /** Brokers that serve the same partitions, in order of preference. */
  readonly brokers: BrokerList;
  /** Channel credentials, such as those of `@ringwatch/tls/grpc`. Default: unencrypted. */
  readonly credentials?: ChannelCredentials | undefined;
  /** Creates the client for a broker, which the subscription closes. Default: a grpc-js client. */
  readonly createClient?: (address: string, credentials: ChannelCredentials) => MonitorServiceClient;
  readonly signal: AbortSignal;
  /** The cursors of an earlier subscription. A partition without a cursor starts with a reset. */
  readonly cursors?: readonly Cursor[];
  /** Requests the matching samples of imported series instead of reports. */
  readonly samples?: SampleFilter;
  /** Requests a reset of each changed partition every 30 s instead of its entries. */
  readonly onlySnapshots?: boolean;
  /** The subscription starts at this broker, and records each broker that responds, for a successor. */
  readonly lastBroker?: { address?: string };
  /** Default 5 s; brokers send at least an idle event each second. */
  readonly silenceMaxMs?: number;
  readonly clock?: Clock;
  readonly random?: Random;
  readonly logger?: Logger;
}

const SILENCE_MAX_MS = 5_000;
/** The maximum number of cached schemas per connection. A broker sends the keys of each schema once. */
const SCHEMAS_MAX = 100_000;

/**
 * Yields events until `signal` aborts. A connection failure is a `disconnected` event.
 * @throws {Fault} `invalid_argument` for invalid options, before the first event.
 */
export async function* subscribe(options: SubscribeOptions): AsyncGenerator<SubscriptionEvent> {
  const { brokers, signal, clock = systemClock, random = systemRandom, logger = silentLogger } = options;
  brokersIn(brokers);
  checkIntegers(options, { silenceMaxMs: { min: 1 } });
  const cursors = new Map((options.cursors ?? []).map((cursor) => [cursor.partition, cursor]));
  const log = new ConnectionLog(logger, clock);
  let failures = 0;
  const { lastBroker = {} } = options;
  let better = lastBroker.address;
  for (let turn = 0; !signal.aborted; turn++) {
    const now = brokersIn(brokers);
    if (better !== undefined && now.includes(better)) turn = now.indexOf(better);
    better = undefined;
    const broker = now[turn % now.length] as string;
    const connection = new Connection(broker, cursors, options);
    const search = new BrokerSearch({
      candidates: () =>
        (typeof brokers === 'function' ? brokers() : brokers).filter((other) => other !== broker),
      open: (other, from, until) => new Connection(other, from, { ...options, signal: until }).events(),
      cursors,
      signal,
      clock,
      random,
    });
    let fault = new Fault('unavailable', 'the broker ended the stream');
    try {
      for await (const event of connection.events()) {
        failures = 0;
        lastBroker.address = broker;
        log.recordResponse(broker, 'subscription established');
        search.record(event);
        yield event;
        // A move between the parts of an entry would repeat them.
        if (!connection.isInEntry) better = search.betterBroker;
        if (better === undefined) continue;
        fault = new Fault('unavailable', `the broker lacks partitions that ${better} serves`, {
          reason: 'behind',
        });
        break;
      }
    } catch (error) {
      fault = faultOfGrpc(error, broker);
    } finally {
      search.stop();
    }
    if (signal.aborted) return;
    log.logFailure(fault, { broker }, 'subscription lost');
    yield { kind: 'disconnected', broker, fault };
    await sleep(clock, retryDelayMs(random, failures++, fault.retryAfterMs), signal);
  }
}

class Connection {
  readonly #broker: string;
  readonly #client: MonitorServiceClient;
  readonly #call: ClientReadableStream<SubscribeEvent>;
  readonly #silenceMaxMs: number;
  readonly #clock: Clock;
  readonly #schemas = new SchemaTable(SCHEMAS_MAX, undefined, { sharesKeys: true });
  readonly #stop: () => void;
  /** By partition; kept for the next connection. */
  readonly #cursors: Map<number, Cursor>;
  /** The partitions whose last event was not the last part of its entry. */
  readonly #inEntry = new Set<number>();

  constructor(broker: string, cursors: Map<number, Cursor>, options: SubscribeOptions) {
    const { silenceMaxMs = SILENCE_MAX_MS, clock = systemClock, signal, samples } = options;
    const { credentials = ChannelCredentials.createInsecure() } = options;
    this.#broker = broker;
    this.#cursors = cursors;
    this.#silenceMaxMs = silenceMaxMs;
    this.#clock = clock;
    this.#client =
      options.createClient?.(broker, credentials) ??
      new MonitorServiceClient(broker, credentials, CHANNEL_OPTIONS);
    this.#call = this.#client.subscribe({
      cursors: [...cursors.values()],
      blocks: true,
      samples,
      onlySnapshots: options.onlySnapshots,
      sharesKeys: true,
    });
    const abort = (): void => this.#call.cancel();
    signal.addEventListener('abort', abort, { once: true });
    this.#stop = () => signal.removeEventListener('abort', abort);
  }

  get isInEntry(): boolean {
    return this.#inEntry.size > 0;
  }

  /** Yields the events, and closes the connection when the iteration ends. */
  async *events(): AsyncGenerator<SubscriptionEvent> {
    const messages = this.#call[Symbol.asyncIterator]() as AsyncIterator<SubscribeEvent>;
    try {
      for (;;) {
        const next = await this.#withSilenceTimeout(messages.next());
        if (next.done === true) return;
        if (opensSampleStream(next.value)) continue;
        const event = this.#decode(next.value);
        if (event !== undefined) yield event;
      }
    } finally {
      this.#close();
    }
  }

  #close(): void {
    this.#stop();
    this.#call.cancel();
    this.#call.on('error', () => undefined); // The cancellation itself comes back as an error.
    this.#client.close();
  }

  /** Times out only while waiting for the broker, so a slow consumer does not cause a timeout. */
  #withSilenceTimeout<T>(next: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const cancel = startWatchdog(this.#clock, this.#silenceMaxMs, () => {
        reject(
          new Fault('unavailable', `no event for ${this.#silenceMaxMs} ms`, { reason: 'silent_stream' }),
        );
      });
      next.then(resolve, reject).finally(cancel);
    });
  }

  /** Returns undefined for an event type of a newer broker. @throws {Fault} if a report cannot be decoded. */
  #decode({ event }: SubscribeEvent): SubscriptionEvent | undefined {
    switch (event?.$case) {
      case undefined:
        return undefined;
      case 'reset': {
        const { partition, partitions, logId, index, complete, httpPort } = event.value;
        const reports = this.#reportsOf(event.value);
        const httpAddress = httpPort === 0 ? undefined : this.#broker.replace(/:\d+$/, `:${httpPort}`);
        if (complete) this.#cursors.set(partition, { partition, logId, fromIndex: index + 1 });
        else this.#cursors.delete(partition);
        return { kind: 'reset', partition, partitions, logId, index, reports, complete, httpAddress };
      }
      case 'applied': {
        const { partition, index, complete, samples } = event.value;
        const reports = this.#reportsOf(event.value);
        this.#advanceCursor(partition, complete ? index + 1 : index);
        if (complete) this.#inEntry.delete(partition);
        else this.#inEntry.add(partition);
        return {
          kind: 'applied',
          partition,
          index,
          reports,
          ...samples,
          ...(!complete && { partial: true }),
        };
      }
      case 'idle': {
        const { unreachablePartition: unreachable } = event.value;
        if (unreachable !== undefined) return { kind: 'idle', unreachable };
        if (event.value.cursor === undefined) return { kind: 'idle' };
        const { partition, fromIndex } = event.value.cursor;
        this.#advanceCursor(partition, fromIndex);
        return { kind: 'idle', reached: { partition, index: fromIndex - 1 } };
      }
      case 'forgotten': {
        const { partition, index, hostIds } = event.value;
        this.#advanceCursor(partition, index + 1);
        return { kind: 'forgotten', partition, index, hostIds };
      }
    }
  }

  #advanceCursor(partition: number, fromIndex: number): void {
    const cursor = this.#cursors.get(partition);
    if (cursor !== undefined) this.#cursors.set(partition, { ...cursor, fromIndex });
  }

  /** The broker has enforced its configured limits, so only the absolute ceilings are checked here. */
  #reportsOf({ block, ...wire }: WireReports & { readonly block?: Buffer | undefined }): readonly Report[] {
    if (block !== undefined) return decodeBlock(block, this.#schemas, LIMITS_CEILING);
    const schemas = resolveSchemas(wire.schemas, this.#schemas, LIMITS_CEILING);
    return wire.reports.map((each) => {
      const report = fromWire(each, schemas);
      if (report instanceof Fault) throw report;
      return report;
    });
  }
}

/** The first event of a stream of samples has no position and no data. */
function opensSampleStream({ event }: SubscribeEvent): boolean {
  return event?.$case === 'idle' && event.value.streamsSamples === true;
}
