import { Metadata, type CallOptions, type ServiceError } from '@grpc/grpc-js';
import { faultOfGrpc } from '@ringwatch/broker-client';
import type { PeerServiceClient } from '@ringwatch/contracts';
import { systemClock } from '@ringwatch/kernel/system';
import type { PeerChannels } from './peer-channels.ts';

type UnaryCall<Reply> = (
  client: PeerServiceClient,
  metadata: Metadata,
  options: CallOptions,
  done: (error: ServiceError | null, reply: Reply) => void,
) => unknown;

/** Makes one unary call to another broker. @throws {Fault} the peer's fault, or `unavailable`. */
export function callPeer<Reply>(
  { channels, address }: { readonly channels: Pick<PeerChannels, 'clientOf'>; readonly address: string },
  timeoutMs: number,
  call: UnaryCall<Reply>,
): Promise<Reply> {
  return new Promise((resolve, reject) => {
    const deadline = systemClock.nowMs() + timeoutMs;
    call(channels.clientOf(address), new Metadata(), { deadline }, (error, reply) => {
      if (error === null) resolve(reply);
      else reject(faultOfGrpc(error, address));
    });
  });
}
