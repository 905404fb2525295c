import type { ChannelCredentials } from '@grpc/grpc-js';
import { CHANNEL_OPTIONS } from '@ringwatch/broker-client';
import { peerStream } from '@ringwatch/broker-client/internal';
import { PeerServiceClient } from '@ringwatch/contracts';
import type { Clock } from '@ringwatch/kernel';
import { RelayPool, type RelayConnection, type SubscriptionSource } from '@ringwatch/query';
import type { Lifecycle } from '@ringwatch/service';

/** Each kind of relay has its own connections, so that it cannot use up the HTTP/2 streams of other calls. */
export function openRelays(
  credentials: ChannelCredentials,
  lifecycle: Lifecycle,
  clock: Clock,
): SubscriptionSource['relay'] {
  const connect = (address: string): RelayConnection => {
    const client = new PeerServiceClient(address, credentials, CHANNEL_OPTIONS);
    return {
      relay: (request, signal) => peerStream(address, () => client.relay(request), signal),
      close: () => client.close(),
    };
  };
  const forReports = new RelayPool(connect, clock);
  const forSamples = new RelayPool(connect, clock);
  lifecycle.on('close', 'relays', () => {
    forReports.close();
    forSamples.close();
  });
  return (address, cursor, signal, content) => {
    const pool = content?.samples === undefined ? forReports : forSamples;
    return pool.relay(address, { cursor, ...content }, signal);
  };
}
