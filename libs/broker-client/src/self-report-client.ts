/** Sends the self-reports of a gateway or config-sync. */
import { ChannelCredentials } from '@grpc/grpc-js';
import { SelfReportServiceClient, type Batch, type BatchAck } from '@ringwatch/contracts';
import { CHANNEL_OPTIONS } from './channel.ts';
import { FailoverCaller } from './failover-caller.ts';
import { classifyRefusal } from './refusal-kind.ts';

const TIMEOUT_MS = 5_000;

export class SelfReportClient {
  readonly #caller: FailoverCaller<SelfReportServiceClient>;

  /** @param brokers returns the current `host:port` addresses. */
  constructor(brokers: () => readonly string[], credentials = ChannelCredentials.createInsecure()) {
    const connect = (broker: string): SelfReportServiceClient =>
      new SelfReportServiceClient(broker, credentials, CHANNEL_OPTIONS);
    this.#caller = new FailoverCaller(brokers, connect, TIMEOUT_MS);
  }

  /**
   * Sends to the broker that responded last, and fails over to the next brokers.
   * @throws {Fault} the error of the last attempt.
   */
  async send(batch: Batch, signal: AbortSignal): Promise<BatchAck> {
    const ack = await this.#caller.call<BatchAck>((client, ...rest) => client.store(batch, ...rest), signal);
    // A broker that is cut off from its cluster responds, but stores nothing.
    if (ack.faults.some((fault) => classifyRefusal(fault) !== 'backpressure')) this.#caller.skipBroker();
    return ack;
  }

  /** Closes the connection. A later `send` opens another. */
  close(): void {
    this.#caller.close();
  }
}
