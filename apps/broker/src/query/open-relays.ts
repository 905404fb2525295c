import type { ChannelCredentials } from '@grpc/grpc-js';
import { peerStream } from '@ringwatch/broker-client/internal';
import { PeerChannels } from '@ringwatch/cluster-node';
import type { SubscriptionSource } from '@ringwatch/query';
import type { Lifecycle } from '@ringwatch/service';

const OWN_CONNECTIONS = { 'grpc.use_local_subchannel_pool': 1 };

/** Each kind of relay has its own connections, so that it cannot use up the HTTP/2 streams of other calls. */
export function openRelays(
  credentials: ChannelCredentials,
  lifecycle: Lifecycle,
): SubscriptionSource['relay'] {
  const forReports = new PeerChannels(credentials, OWN_CONNECTIONS);
  const forSamples = new PeerChannels(credentials, OWN_CONNECTIONS);
  lifecycle.on('close', 'relays', () => {
    forReports.close();
    forSamples.close();
  });
  return (address, cursor, signal, samples) => {
    const channels = samples === undefined ? forReports : forSamples;
    return peerStream(address, () => channels.clientOf(address).relay({ cursor, samples }), signal);
  };
}
