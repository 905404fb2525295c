import { join } from 'node:path';
import {
  BlockExport,
  BlockRestore,
  BlockUploads,
  ClusterRollups,
  FormerStorage,
  PastBackup,
  peerSources,
  ReportRefills,
  settleRestore,
  Snapshots,
  type OpenedPartitions,
  type StorageOptions,
} from '@ringwatch/cluster-node';
import { DropRules } from '@ringwatch/ingest';
import { silentLogger } from '@ringwatch/kernel';
import { targetLabels } from '@ringwatch/query';

export interface BackupServices {
  readonly snapshots: Snapshots;
  readonly rollups: ClusterRollups;
  readonly blockExport: BlockExport;
  readonly blockRestore: BlockRestore;
  readonly formerStorage: FormerStorage;
  readonly refills: ReportRefills;
  readonly pasts: PastBackup;
  readonly uploads: BlockUploads;
  /** Makes the queries of restored history complete. */
  readonly settleRestore: () => Promise<void>;
}

/** Creates the services behind the snapshot and backup routes. */
export async function openBackup(
  {
    config,
    membership,
    settings,
    clock,
  }: Pick<StorageOptions, 'config' | 'membership' | 'settings' | 'clock'>,
  opened: OpenedPartitions,
): Promise<BackupServices> {
  const { host, partitions, readIndex, routing, control, raft } = opened;
  const { shared, blocks: history } = opened;
  const { dataDir } = config;
  const { clusterId } = partitions;
  const sources = peerSources(clusterId, routing);
  const state = (): typeof control.state => control.state;
  const uploads = new BlockUploads(join(dataDir, 'block-uploads'), clock);
  await uploads.clear();
  // The rules of the ingest path log invalid selectors.
  const dropRules = new DropRules({
    selectors: () => settings.dropSeries,
    targetLabels,
    onDropped: () => undefined,
    logger: silentLogger,
  });
  return {
    snapshots: await Snapshots.open({
      dataDir,
      clusterId,
      host,
      partitions,
      readIndex,
      raft,
      get store() {
        return opened.store;
      },
      sources,
    }),
    rollups: new ClusterRollups({
      self: membership.member.id,
      partitions,
      routing,
      control,
      get isShared() {
        return settings.isShared;
      },
      state,
    }),
    blockExport: new BlockExport({ partitions, readIndex, history, clock }),
    blockRestore: new BlockRestore({
      partitions,
      readIndex,
      control,
      settings,
      history,
      get sealed() {
        return opened.sealed;
      },
      shared,
      uploads,
    }),
    formerStorage: new FormerStorage({ partitions, shared }),
    refills: new ReportRefills({ partitions, readIndex, control, settings, dropRules }),
    pasts: new PastBackup({ partitions, readIndex, control }),
    uploads,
    settleRestore: async () => {
      if (opened.sealed !== undefined) await settleRestore(partitions, opened.sealed);
      await opened.pasts.readAll();
    },
  };
}
