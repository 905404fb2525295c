/** Sends the state of an agent's targets through `TargetService.ReportTargets`. */
import { ChannelCredentials } from '@grpc/grpc-js';
import { TargetServiceClient, type ReportTargetsRequest } from '@ringwatch/contracts/internal/targets';
import { brokersIn, CHANNEL_OPTIONS, orderBrokers } from './channel.ts';
import { FailoverCaller } from './failover-caller.ts';
import type { IngestStreamOptions } from './ingest-stream.ts';

const TIMEOUT_MS = 5_000;

export class TargetClient {
  readonly #caller: FailoverCaller<TargetServiceClient>;

  constructor({
    brokers,
    key,
    credentials = ChannelCredentials.createInsecure(),
  }: Pick<IngestStreamOptions, 'brokers' | 'credentials' | 'key'>) {
    this.#caller = new FailoverCaller(
      () => orderBrokers(brokersIn(brokers), key),
      (broker) => new TargetServiceClient(broker, credentials, CHANNEL_OPTIONS),
      TIMEOUT_MS,
    );
  }

  /** @throws {Fault} the error of the last broker that was tried. */
  async report(request: ReportTargetsRequest, signal: AbortSignal): Promise<void> {
    await this.#caller.call((client, ...rest) => client.reportTargets(request, ...rest), signal);
  }

  close(): void {
    this.#caller.close();
  }
}
