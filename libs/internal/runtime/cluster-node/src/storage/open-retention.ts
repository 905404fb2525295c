/** Connects applied retentions to the broker's stores, partitions and settings. */
import { RetentionApplier } from '@ringwatch/sealing';
import type { ReplicaSet } from '../hosting/replica-set.ts';
import type { ControlGroup } from '../membership/control-group.ts';
import { proposeRetention } from '../routing/retention-admin.ts';
import type { OpenedStores } from './open-stores.ts';
import type { StorageOptions } from './storage-options.ts';

interface RetentionParts extends Pick<OpenedStores, 'lifetimesOf' | 'blocks'> {
  readonly partitions: Pick<ReplicaSet, 'clusterId' | 'local'>;
  readonly control: ControlGroup;
}

/** Call it before the background work on blocks starts. */
export function startRetentionApplier(
  { lifetimesOf, blocks, partitions, control }: RetentionParts,
  { settings, logger }: StorageOptions,
): RetentionApplier {
  const applier = new RetentionApplier({
    history: blocks,
    clusterId: partitions.clusterId,
    logger,
    lifetimesOf,
    replicaOf: (partition) => {
      const hosted = partitions.local.get(partition);
      return hosted?.hasCaughtUp ? hosted.replica : undefined;
    },
    inForce: () => settings.retentionRules,
    awaitSettings: () => control.group.readIndex(),
    propose: (partition, entry) => proposeRetention(partitions, partition, entry),
  });
  applier.start();
  return applier;
}
