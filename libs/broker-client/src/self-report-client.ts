/** Sends the self-reports of a gateway or config-sync. Brokers of release 3ab8ab0 lack this service. */
import { ChannelCredentials, Metadata } from '@grpc/grpc-js';
import { SelfReportServiceClient, type Batch, type BatchAck } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { CHANNEL_OPTIONS } from './channel.ts';
import { faultOfGrpc } from './grpc-fault.ts';

const TIMEOUT_MS = 5_000;
/** The brokers that one `send` tries. */
const ATTEMPTS_MAX = 3;

export class SelfReportClient {
  #connection: { readonly broker: string; readonly client: SelfReportServiceClient } | undefined;
  #brokerIndex = 0;

  /** @param brokers returns the current `host:port` addresses. */
  constructor(
    private readonly brokers: () => readonly string[],
    private readonly credentials: ChannelCredentials = ChannelCredentials.createInsecure(),
  ) {}

  /**
   * Sends to the broker that responded last, and fails over to the next brokers.
   * @throws {Fault} the error of the last attempt.
   */
  async send(batch: Batch, signal: AbortSignal): Promise<BatchAck> {
    const brokers = this.brokers();
    let fault = new Fault('unavailable', 'no broker is known; set --brokers', { reason: 'no_brokers' });
    for (let left = Math.min(brokers.length, ATTEMPTS_MAX); left > 0 && !signal.aborted; left--) {
      const broker = brokers[this.#brokerIndex % brokers.length] as string;
      try {
        const ack = await this.#call(broker, batch, signal);
        // A broker that is cut off from its cluster responds, but stores nothing.
        if (ack.faults.length > 0) this.#brokerIndex++;
        return ack;
      } catch (error) {
        fault = faultOfGrpc(error, broker);
        this.close();
        this.#brokerIndex++;
      }
    }
    throw fault;
  }

  /** Closes the connection. A later `send` opens another. */
  close(): void {
    this.#connection?.client.close();
    this.#connection = undefined;
  }

  #call(broker: string, batch: Batch, signal: AbortSignal): Promise<BatchAck> {
    if (this.#connection?.broker !== broker) this.close();
    const { client } = (this.#connection ??= {
      broker,
      client: new SelfReportServiceClient(broker, this.credentials, CHANNEL_OPTIONS),
    });
    return new Promise((resolve, reject) => {
      const deadline = systemClock.nowMs() + TIMEOUT_MS;
      const cancel = (): void => call.cancel();
      const call = client.store(batch, new Metadata(), { deadline }, (error, ack) => {
        signal.removeEventListener('abort', cancel);
        if (error === null) resolve(ack);
        else reject(error);
      });
      signal.addEventListener('abort', cancel, { once: true });
    });
  }
}
