/** Connects applied retentions to the broker's stores, partitions and settings. */
import { SINCE_VERSION } from '@ringwatch/cluster';
import type { RetentionHistory } from '@ringwatch/query';
import { RetentionApplier } from '@ringwatch/sealing';
import type { ReplicaSet } from '../hosting/replica-set.ts';
import type { ControlGroup } from '../membership/control-group.ts';
import { proposeRetention } from '../routing/retention-admin.ts';
import { findSettingsProblem } from '../settings/retention-checks.ts';
import type { OpenedStores } from './open-stores.ts';
import { RetentionLengthener } from './retention-lengthener.ts';
import type { RollupRetention } from './rollup-retention.ts';
import type { StorageOptions } from './storage-options.ts';

interface RetentionParts extends Pick<OpenedStores, 'lifetimesOf' | 'blocks'> {
  readonly partitions: Pick<ReplicaSet, 'clusterId' | 'local'>;
  readonly control: ControlGroup;
  readonly retention: RetentionHistory;
  readonly rollups: RollupRetention;
}

/** Call it before the background work on blocks starts. */
export function startRetentionApplier(
  { lifetimesOf, blocks, partitions, control, retention, rollups }: RetentionParts,
  { settings, logger }: StorageOptions,
): RetentionApplier {
  rollups.listApplied = () =>
    Array.from(partitions.local.values(), ({ replica }) => replica.state.appliedRetentions.at(-1)?.rollupMs);
  const lengthener = new RetentionLengthener({ history: retention, settings });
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
    planLengthening: (partition) => {
      const replica = partitions.local.get(partition)?.replica;
      if (replica === undefined || control.state.clusterVersion < SINCE_VERSION.lengthening) return undefined;
      // The defaults must not stand in for a shorter retention.
      const entry = lengthener.plan(replica);
      return entry && findSettingsProblem(settings.inForce) === undefined ? entry : undefined;
    },
    propose: (partition, entry) => proposeRetention(partitions, partition, entry),
  });
  applier.start();
  return applier;
}
