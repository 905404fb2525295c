export { HistoryMover } from './history/history-mover.ts';
export { framesOf } from './history/history-rpc.ts';

export { BlockExport } from './backup/block-export.ts';
export { BlockRestore } from './backup/block-restore.ts';
export { BlockUploads } from './backup/block-uploads.ts';
export { PastBackup } from './backup/past-backup.ts';
export { ReportRefills } from './backup/report-refills.ts';
export { settleRestore } from './backup/settle-restore.ts';
export { bootstrapMembers, groupIdOf, initialPartitions } from './hosting/initial-replicas.ts';
export { openRaft } from './hosting/open-raft.ts';
export type { PartitionHistory } from './hosting/partition-history.ts';
export { partOf, PartitionHost } from './hosting/partition-host.ts';
export { Capacity, CAPACITY_LIMITS, type CapacitySources } from './hosting/capacity.ts';
export { watchDiskNeed } from './hosting/disk-need.ts';
export type { LogSpace } from './hosting/log-space.ts';
export { ReadIndex } from './hosting/read-index.ts';
export { ReplicaSet } from './hosting/replica-set.ts';
export { isServing, type ReplicaHost } from './hosting/replica-reconciler.ts';
export { startReconciliation } from './hosting/start-reconciliation.ts';

export { LeaderBalancer } from './load/leader-balancer.ts';
export { ClusterLoads } from './load/cluster-loads.ts';
export { LoadCounter } from './load/load-counter.ts';
export { LoadRanker } from './load/load-ranker.ts';
export { BackupAges } from './backup/backup-ages.ts';
export { sizePlan, type SizedPlan } from './load/partition-moves.ts';

export { nameIn, saveClusterFile } from './membership/cluster-file.ts';
export { ConsulDirectory } from './membership/consul-directory.ts';
export { CONTROL_GROUP_ID, ControlGroup } from './membership/control-group.ts';
export { checkGreeting, checkGreetingRequest, checkProposal } from './membership/greeting-checks.ts';
export type {
  Answer,
  GreetingClient,
  GreetingHandler,
  GreetingRequest,
  Proposal,
} from './membership/greeting-protocol.ts';
export { openMembership, type Membership, type MembershipOptions } from './membership/membership.ts';
export { OtherBrokers } from './membership/other-brokers.ts';
export { ROLLBACK_PROBLEM } from './membership/rollback-guard.ts';

export { ClockGuard } from './clock/clock-guard.ts';
export { numberOf } from './node-id.ts';

export { Recovery } from './recovery/recovery.ts';
export { takeOverPartitions } from './recovery/remove-members.ts';

export { toIngestPartitions } from './routing/ingest-partitions.ts';
export { LeaderPoller } from './routing/leader-poller.ts';
export { LocalWrites, type HostDescriptions } from './routing/local-writes.ts';
export { createRouting, type Routing } from './routing/routing.ts';
export type { WriteRouter } from './routing/write-router.ts';
export { LeaderFinder, Redirect } from './routing/leader-finder.ts';
export { PartitionDirectory } from './routing/partition-directory.ts';
export { PeerChannels } from './routing/peer-channels.ts';
export { Peers } from './routing/peers.ts';
export { ServedPartitions } from './routing/served-partitions.ts';

export { SettingsCommitter } from './settings/settings-committer.ts';
export { SettingsHolder } from './settings/settings-holder.ts';

export { ClusterRollups } from './snapshots/cluster-rollups.ts';
export { peerSources } from './snapshots/peer-sources.ts';
export { restoreSnapshot } from './snapshots/restore-snapshot.ts';
export { Snapshots } from './snapshots/snapshots.ts';
export { LogLimit } from './hosting/log-limit.ts';
export { headLimitOf, planMemory, type MemoryPlan } from './hosting/memory-plan.ts';
export { ClusterLosses } from './losses/cluster-losses.ts';
export { FormerStorage } from './losses/former-storage.ts';
export { CorruptionLog } from './losses/corruption-log.ts';
export { SeriesAdmin } from './routing/series-admin.ts';
export { WriteAvailability } from './routing/write-availability.ts';
export { RetentionAdmin } from './routing/retention-admin.ts';
export { StoreSwitch } from './store-switch/store-switch.ts';
export { StoreMove } from './store-move/store-move.ts';

export { openPartitions, type OpenedPartitions } from './storage/open-partitions.ts';
export type { StorageOptions } from './storage/storage-options.ts';
export { ProgressMonitor } from './membership/progress-monitor.ts';
export { movedGapSchema, movedGapsSchema } from './store-move/moved-gaps.ts';
