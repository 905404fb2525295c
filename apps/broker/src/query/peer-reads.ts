/** Calls the rpc `PeerService.Read` of another broker. */
import type { ChannelCredentials } from '@grpc/grpc-js';
import { CHANNEL_OPTIONS, faultOfGrpc } from '@ringwatch/broker-client';
import { PeerServiceClient, type ReadFrame, type ReadRequest } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';

export class PeerReads {
  #peer: { readonly address: string; readonly client: PeerServiceClient } | undefined;

  /** @param peerAddress returns the gRPC address of the broker to read from, if there is one. */
  constructor(
    private readonly peerAddress: () => string | undefined,
    private readonly credentials: ChannelCredentials,
  ) {}

  async *call(request: ReadRequest, signal: AbortSignal): AsyncGenerator<ReadFrame> {
    const address = this.peerAddress();
    if (address === undefined)
      throw new Fault('unavailable', 'cannot read from a peer: no other broker is active', {
        reason: 'peer_unknown',
      });
    if (this.#peer?.address !== address) {
      this.close();
      this.#peer = { address, client: new PeerServiceClient(address, this.credentials, CHANNEL_OPTIONS) };
    }
    signal.throwIfAborted();
    const call = this.#peer.client.read(request).on('error', () => undefined);
    const cancel = (): void => call.cancel();
    signal.addEventListener('abort', cancel);
    try {
      yield* call as AsyncIterable<ReadFrame>;
    } catch (error) {
      signal.throwIfAborted();
      throw faultOfGrpc(error, address);
    } finally {
      signal.removeEventListener('abort', cancel);
      cancel();
    }
  }

  close(): void {
    this.#peer?.client.close();
  }
}
