import { faultOfGrpc } from '@ringwatch/broker-client';
import type { ReplicaCopyFrame } from '@ringwatch/contracts';
import { systemClock } from '@ringwatch/kernel/system';
import type { Routing } from '../routing/routing.ts';
import type { SnapshotSources } from './snapshots.ts';

/** The time in which a source must copy and send its files. The CLI waits as long for a snapshot. */
const COPY_TIMEOUT_MS = 3_600_000;

/** Fetches the parts of a snapshot from other brokers over gRPC. */
export function peerSources(
  clusterId: string,
  routing: Pick<Routing, 'directory' | 'channels'>,
): SnapshotSources {
  return {
    addressesOf: (partition) =>
      routing.directory.replicasOf(partition).flatMap(({ isLocal, address }) => (isLocal ? [] : [address])),
    async *copy(address, partitions) {
      const request = { clusterId, partitions: [...partitions] };
      const deadline = systemClock.nowMs() + COPY_TIMEOUT_MS;
      const call = routing.channels.clientOf(address).copyReplicas(request, { deadline });
      // The cancellation below raises an error after the loop has stopped listening.
      call.on('error', () => undefined);
      try {
        for await (const frame of call) yield frame as ReplicaCopyFrame;
      } catch (error) {
        throw faultOfGrpc(error, address);
      } finally {
        call.cancel();
      }
    },
  };
}
