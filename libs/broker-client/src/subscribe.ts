/**
 * A subscription to all partitions that survives its broker: events from a cursor in each on, over as many
 * connections as it takes.
 *
 * 1. No gap and no duplicate in a partition, or a reset of it: a new connection asks for the index after the
 *    last event seen; one that broke amid a reset asks for a new reset, one that broke amid the parts of an
 *    index for that index.
 * 2. A silent stream is a dead one: brokers speak every second, so after {@link
 *    SubscribeOptions.silenceMaxMs} without a word the connection is given up.
 * 3. The consumer sets the pace: nothing is read ahead, HTTP/2 holds the broker back.
 */
import { ChannelCredentials, type ClientReadableStream } from '@grpc/grpc-js';
import { MonitorServiceClient, type SubscribeEvent } from '@ringwatch/contracts';
import {
  checkIntegers,
  Fault,
  silentLogger,
  sleep,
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
import { brokersIn, CHANNEL_OPTIONS, retryDelayMs, type BrokerList } from './channel.ts';
import { faultOfGrpc } from './grpc-fault.ts';

/** Where to go on in a partition: the index after the last event seen, in the log it belongs to. */
export interface Cursor {
  readonly partition: number;
  readonly logId: string;
  readonly fromIndex: number;
}

export type SubscriptionEvent =
  | {
      readonly kind: 'reset';
      readonly partition: number;
      /** Partitions that there are; each begins with a reset. */
      readonly partitions: number;
      readonly logId: string;
      readonly index: number;
      readonly reports: readonly Report[];
      /** False while more of the snapshot follows. */
      readonly complete: boolean;
      /** Where the broker takes reports over HTTP, `host:port`; undefined when it does not say. */
      readonly httpAddress: string | undefined;
    }
  /** An index may come in several parts; after a lost connection those before come again. */
  | {
      readonly kind: 'applied';
      readonly partition: number;
      readonly index: number;
      readonly reports: readonly Report[];
    }
  /** Nothing has happened for a second. */
  | { readonly kind: 'idle' }
  /** These hosts are gone, with all that they reported before this index. */
  | {
      readonly kind: 'forgotten';
      readonly partition: number;
      readonly index: number;
      readonly hostIds: readonly string[];
    }
  /** The connection was lost; events follow when another stands. */
  | { readonly kind: 'disconnected'; readonly broker: string; readonly fault: Fault };

export interface SubscribeOptions {
  /** Brokers that serve the same partitions, in order of preference. */
  readonly brokers: BrokerList;
  /** How to connect, as of `@ringwatch/tls/grpc`; default: unencrypted. */
  readonly credentials?: ChannelCredentials | undefined;
  /** Creates the client for a broker, which the subscription closes. Default: a grpc-js client. */
  readonly createClient?: (address: string, credentials: ChannelCredentials) => MonitorServiceClient;
  readonly signal: AbortSignal;
  /** Where an earlier subscription ended; a partition that is not named begins with a reset. */
  readonly cursors?: readonly Cursor[];
  /** Default 5 s; brokers send at least an idle event each second. */
  readonly silenceMaxMs?: number;
  readonly clock?: Clock;
  readonly random?: Random;
  readonly logger?: Logger;
}

const SILENCE_MAX_MS = 5_000;
/** Schemas remembered for a connection; a broker sends the keys of each once. */
const SCHEMAS_MAX = 100_000;

/**
 * Events until `signal` aborts; trouble is a `disconnected` event.
 * @throws {Fault} `invalid_argument` at once for options that cannot be, and never later.
 */
export async function* subscribe(options: SubscribeOptions): AsyncGenerator<SubscriptionEvent> {
  const { brokers, signal, clock = systemClock, random = systemRandom, logger = silentLogger } = options;
  brokersIn(brokers);
  checkIntegers(options, { silenceMaxMs: { min: 1 } });
  const cursors = new Map((options.cursors ?? []).map((cursor) => [cursor.partition, cursor]));
  let failures = 0;
  for (let turn = 0; !signal.aborted; turn++) {
    const now = brokersIn(brokers);
    const broker = now[turn % now.length] as string;
    const connection = new Connection(broker, cursors, options);
    let fault = new Fault('unavailable', 'the broker ended the stream');
    try {
      for await (const event of connection.events()) {
        failures = 0;
        yield event;
      }
    } catch (error) {
      fault = faultOfGrpc(error, broker);
    } finally {
      connection.close();
    }
    if (signal.aborted) return;
    logger.warn({ broker, code: fault.code, detail: fault.detail }, 'subscription lost');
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
  readonly #schemas = new SchemaTable(SCHEMAS_MAX);
  readonly #stop: () => void;
  /** By partition; kept for the next connection. */
  readonly #cursors: Map<number, Cursor>;

  constructor(broker: string, cursors: Map<number, Cursor>, options: SubscribeOptions) {
    const { silenceMaxMs = SILENCE_MAX_MS, clock = systemClock, signal } = options;
    const { credentials = ChannelCredentials.createInsecure() } = options;
    this.#broker = broker;
    this.#cursors = cursors;
    this.#silenceMaxMs = silenceMaxMs;
    this.#clock = clock;
    this.#client =
      options.createClient?.(broker, credentials) ??
      new MonitorServiceClient(broker, credentials, CHANNEL_OPTIONS);
    this.#call = this.#client.subscribe({ cursors: [...cursors.values()], blocks: true });
    const abort = (): void => this.#call.cancel();
    signal.addEventListener('abort', abort, { once: true });
    this.#stop = () => signal.removeEventListener('abort', abort);
  }

  async *events(): AsyncGenerator<SubscriptionEvent> {
    const messages = this.#call[Symbol.asyncIterator]() as AsyncIterator<SubscribeEvent>;
    for (;;) {
      const next = await this.#beforeSilence(messages.next());
      if (next.done === true) return;
      const event = this.#decode(next.value);
      if (event !== undefined) yield event;
    }
  }

  close(): void {
    this.#stop();
    this.#call.cancel();
    this.#call.on('error', () => undefined); // The cancellation itself comes back as an error.
    this.#client.close();
  }

  /** Only while we wait: a slow consumer is not a silent broker. */
  #beforeSilence<T>(next: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const cancel = this.#clock.after(this.#silenceMaxMs, () => {
        reject(
          new Fault('unavailable', `no event for ${this.#silenceMaxMs} ms`, { reason: 'silent_stream' }),
        );
      });
      next.then(resolve, reject).finally(cancel);
    });
  }

  /** Undefined for events of a newer broker. @throws {Fault} when a report cannot be understood. */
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
        const { partition, index, complete } = event.value;
        const reports = this.#reportsOf(event.value);
        this.#goOnFrom(partition, complete ? index + 1 : index);
        return { kind: 'applied', partition, index, reports };
      }
      case 'idle':
        return { kind: 'idle' };
      case 'forgotten': {
        const { partition, index, hostIds } = event.value;
        this.#goOnFrom(partition, index + 1);
        return { kind: 'forgotten', partition, index, hostIds };
      }
    }
  }

  #goOnFrom(partition: number, fromIndex: number): void {
    const cursor = this.#cursors.get(partition);
    if (cursor !== undefined) this.#cursors.set(partition, { ...cursor, fromIndex });
  }

  /** The broker has checked its settings' limits; here only what no setting allows is refused. */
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
