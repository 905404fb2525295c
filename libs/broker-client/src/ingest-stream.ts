/**
 * Sends reports to the brokers in batches, and reconnects until the outcome of each report is known.
 *
 * 1. At most `inFlightMax` batches are in flight. {@link IngestStream.send} waits for capacity, and at most
 *    {@link WAITING_MAX} callers may wait.
 * 2. A batch travels through the configured brokers (push-lane.ts), or in parts directly to the leaders of
 *    its partitions (lane-router.ts).
 * 3. A batch that waits for the leader of a partition is parked: it is retried, but does not count as in
 *    flight. The other partitions therefore continue until {@link PARKED_MAX} batches are parked.
 */
import { ChannelCredentials, type ClientOptions } from '@grpc/grpc-js';
import { checkIntegers, Fault, silentLogger, type Clock, type Logger, type Random } from '@ringwatch/kernel';
import { systemClock, systemRandom } from '@ringwatch/kernel/system';
import type { Report } from '@ringwatch/metrics';
import type { BrokerList } from './channel.ts';
import { batchesOf, joinResults, type BatchResult } from './ingest-batch.ts';
import { LaneRouter } from './lane-router.ts';
import { CLOSED, type IngestState } from './push-lane.ts';

export { POISON_ENDINGS_MAX, type IngestState } from './push-lane.ts';

export interface IngestStreamOptions {
  /** `host:port` of every broker; at least one. */
  readonly brokers: BrokerList;
  /** Channel credentials, such as those of `@ringwatch/tls/grpc`. Default: unencrypted. */
  readonly credentials?: ChannelCredentials | undefined;
  /** Creates the channel of each connection, for another transport. Default: a gRPC channel. */
  readonly createChannel?: ClientOptions['channelFactoryOverride'] | undefined;
  /** Identifies the sender, usually by its host id. Its hash selects the preferred broker. */
  readonly key: string;
  /** The maximum number of batches in flight. Default: 8. */
  readonly inFlightMax?: number;
  /** How long to wait for an acknowledgement before trying another broker. Default: 10 s. */
  readonly ackTimeoutMs?: number;
  /**
   * Whether to send reports directly to the leaders of their partitions, at the addresses that the brokers
   * advertise. If false, the stream connects only to `brokers`. Default: true.
   */
  readonly directWrites?: boolean | undefined;
  /**
   * Whether brokers may delay a batch by up to 200 ms, so that it shares a commit with other senders.
   * This saves broker CPU when many senders report at a fixed interval. Default: false.
   */
  readonly sharesCommits?: boolean | undefined;
  /**
   * Whether the reports are history of any age within the retention. This needs the right `operate`.
   * Default: false.
   */
  readonly imports?: boolean | undefined;
  readonly clock?: Clock;
  readonly random?: Random;
  readonly logger?: Logger;
}

/** The maximum number of {@link IngestStream.send} calls that wait for capacity. */
export const WAITING_MAX = 64;

const IN_FLIGHT_MAX = 8;
const PARKED_MAX = 1_024;
const ACK_TIMEOUT_MS = 10_000;

export class IngestStream {
  readonly #router: LaneRouter;
  readonly #inFlightMax: number;
  readonly #waiting: (() => void)[] = [];
  #inFlight = 0;
  #parked = 0;
  #isClosed = false;

  constructor(options: IngestStreamOptions) {
    checkIntegers(options, { inFlightMax: { min: 1 }, ackTimeoutMs: { min: 1 } });
    this.#inFlightMax = options.inFlightMax ?? IN_FLIGHT_MAX;
    this.#router = new LaneRouter({
      brokers: options.brokers,
      key: options.key,
      credentials: options.credentials ?? ChannelCredentials.createInsecure(),
      createChannel: options.createChannel,
      ackTimeoutMs: options.ackTimeoutMs ?? ACK_TIMEOUT_MS,
      directWrites: options.directWrites ?? true,
      sharesCommits: options.sharesCommits,
      imports: options.imports,
      clock: options.clock ?? systemClock,
      random: options.random ?? systemRandom,
      logger: options.logger ?? silentLogger,
    });
  }

  get state(): IngestState {
    return this.#router.state;
  }

  /** The number of lost connections, and of failed attempts to connect to a configured broker. */
  get disconnects(): number {
    return this.#router.disconnects;
  }

  /** The number of batches in flight. */
  get inFlight(): number {
    return this.#isClosed ? 0 : this.#inFlight;
  }

  /**
   * Sends `reports` in as many batches as needed, and resolves when every outcome is known. The caller must
   * keep the reports until then.
   * @throws {Fault} `cancelled` if the stream is closed first, `resource_exhausted` if too many calls wait.
   */
  async send(reports: readonly Report[]): Promise<BatchResult> {
    const results: Promise<BatchResult>[] = [];
    for (const batch of batchesOf(reports)) {
      while (!this.#hasCapacity()) await this.#waitForCapacity();
      if (this.#isClosed) throw CLOSED;
      const result = this.#enqueue(batch);
      result.catch(() => undefined); // Awaited below, unless this loop throws first.
      results.push(result);
    }
    return joinResults(await Promise.all(results));
  }

  #hasCapacity(): boolean {
    return this.#inFlight < this.#inFlightMax || this.#isClosed;
  }

  #waitForCapacity(): Promise<void> {
    if (this.#waiting.length >= WAITING_MAX) {
      throw new Fault(
        'resource_exhausted',
        `the limit of ${WAITING_MAX} waiting sends is reached; await an earlier send`,
      );
    }
    return new Promise<void>((resolve) => this.#waiting.push(resolve));
  }

  async #enqueue(reports: readonly Report[]): Promise<BatchResult> {
    let isParked = false;
    const park = (): void => {
      if (isParked || this.#parked >= PARKED_MAX) return;
      isParked = true;
      this.#parked++;
      this.#releaseCapacity();
    };
    this.#inFlight++;
    try {
      return await this.#router.enqueue(reports, park);
    } finally {
      if (isParked) this.#parked--;
      else this.#releaseCapacity();
    }
  }

  #releaseCapacity(): void {
    this.#inFlight--;
    this.#waiting.shift()?.();
  }

  /**
   * Abandons the batches in flight. Their `send` calls reject with `cancelled`, and may be repeated later.
   */
  close(): void {
    this.#isClosed = true;
    this.#router.close();
    for (const wake of this.#waiting.splice(0)) wake();
  }
}
