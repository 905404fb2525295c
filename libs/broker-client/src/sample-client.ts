/** Sends sample batches through `IngestService.PushSamples`. */
import { ChannelCredentials } from '@grpc/grpc-js';
import { ImportServiceClient, IngestServiceClient, type PushSamplesReply } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { brokersIn, CHANNEL_OPTIONS, orderBrokers } from './channel.ts';
import { FailoverCaller } from './failover-caller.ts';
import { faultCodeOf } from './grpc-fault.ts';
import type { IngestStreamOptions } from './ingest-stream.ts';

export interface PushedSamples {
  readonly written: number;
  readonly refused: number;
  /** The fault of the first refused series. A retry would be refused too. */
  readonly firstFault: Fault | undefined;
  /** See `PushSamplesReply`. */
  readonly acceptsKeyLists?: boolean | undefined;
  readonly lacksKeyLists?: boolean | undefined;
}

interface SampleClientOptions extends Pick<
  IngestStreamOptions,
  'brokers' | 'credentials' | 'key' | 'ackTimeoutMs' | 'imports'
> {
  /** See `PushSamplesRequest`. */
  readonly renamesForeignHosts?: boolean;
  /** See `PushSamplesRequest`. */
  readonly exported?: boolean;
}

/** A broker may throttle a request for 5 s, and then search for a leader for 6.5 s. */
const TIMEOUT_MS = 15_000;

export class SampleClient {
  readonly #caller: FailoverCaller<ImportServiceClient>;

  constructor(private readonly options: SampleClientOptions) {
    const { brokers, key, credentials = ChannelCredentials.createInsecure() } = options;
    const Client = options.imports === true ? ImportServiceClient : IngestServiceClient;
    this.#caller = new FailoverCaller(
      () => orderBrokers(brokersIn(brokers), key),
      (broker) => new Client(broker, credentials, CHANNEL_OPTIONS),
      options.ackTimeoutMs ?? TIMEOUT_MS,
    );
  }

  /**
   * Resolves when the accepted samples are durable. Sending a batch again is idempotent.
   * @param batch an encoded sample batch, at most `MESSAGE_BYTES_MAX` long: see `splitSamples`.
   * @throws {Fault} the error of the last broker that was tried. `invalid_argument` means that the batch is
   *   corrupt. After any other fault, keep the batch and retry.
   */
  async send(batch: Buffer, signal: AbortSignal): Promise<PushedSamples> {
    const { renamesForeignHosts, exported } = this.options;
    const { firstFault, ...reply } = await this.#caller.call<PushSamplesReply>(
      (client, ...rest) => client.pushSamples({ batch, renamesForeignHosts, exported }, ...rest),
      signal,
    );
    if (firstFault === undefined) return { ...reply, firstFault };
    const { code, detail, reason } = firstFault;
    return { ...reply, firstFault: new Fault(faultCodeOf(code), detail, { reason }) };
  }

  /** Closes the connection. A later `send` opens another. */
  close(): void {
    this.#caller.close();
  }
}
