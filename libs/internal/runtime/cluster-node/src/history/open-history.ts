/** Assembles a broker's history copying for both cluster versions. */
import type { ChannelCredentials } from '@grpc/grpc-js';
import type { ControlState } from '@ringwatch/cluster';
import { xxh32 } from '@ringwatch/hash-ring';
import { hasFeature, type Clock, type Logger } from '@ringwatch/kernel';
import { EmbeddedPartitions, EmbeddedStore, type MetricsStore } from '@ringwatch/metrics-store';
import type { SealedStore } from '@ringwatch/sealing';
import type { ReplicaSet } from '../hosting/replica-set.ts';
import type { Membership } from '../membership/membership.ts';
import type { PeerChannels } from '../routing/peer-channels.ts';
import { HistoryCopy } from './legacy/history-copy.ts';
import { HistoryMover } from './history-mover.ts';
import { historyCallOver } from './history-rpc.ts';

export interface OpenHistoryOptions {
  readonly store: MetricsStore;
  readonly sealed?: SealedStore | undefined;
  readonly membership: Pick<Membership, 'founding' | 'member'>;
  readonly state: () => ControlState;
  readonly channels: PeerChannels;
  readonly credentials: ChannelCredentials;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface OpenedHistory {
  readonly history: HistoryMover;
  readonly start: (partitions: Pick<ReplicaSet, 'local' | 'onChange'>) => void;
  /** Resolves after the last write. Call it before the store closes. */
  readonly stop: () => Promise<void>;
}

/** Call it before any replica opens, so that an interrupted drop finishes first. */
export function openHistory(options: OpenHistoryOptions): OpenedHistory {
  const { store, membership, state, channels } = options;
  const self = membership.member.id;
  const partitionOf = (hostId: string): number => xxh32(hostId) % membership.founding.partitions;
  const mover = new HistoryMover({
    ...options,
    self,
    store: store instanceof EmbeddedStore ? new EmbeddedPartitions(store, { partitionOf }) : undefined,
    call: historyCallOver(channels),
  });
  let opened: Pick<ReplicaSet, 'local'> | undefined;
  const legacy = new HistoryCopy({
    ...options,
    *replicas() {
      for (const [partition, { replica }] of opened?.local ?? [])
        if (!hasFeature(state().clusterVersion, 'historyMoves')) yield [partition, replica];
    },
    others: () => {
      const others = Array.from(state().members.values()).filter(({ id }) => id !== self);
      return others.flatMap((other) => (other.state === 'active' ? [other.addresses.grpc] : []));
    },
    bytesPerSecond: () => state().copyBytesPerSecond,
  });
  return {
    history: mover,
    start: (partitions) => {
      opened = partitions;
      mover.start(partitions);
      legacy.start();
    },
    stop: async () => {
      await Promise.all([legacy.stop(), mover.stop()]);
    },
  };
}
