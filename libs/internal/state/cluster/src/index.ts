export {
  encodeControl,
  type AnyControlEntry,
  type ControlEntry,
  type CopyState,
  type MemberAddresses,
  type MemberProfile,
  type RecoveredCopy,
} from './control-entry.ts';
export {
  CLUSTER_VERSION,
  CLUSTER_VERSION_MIN,
  migrateCluster,
  needsMigration,
  SINCE_VERSION,
} from './cluster-version.ts';
export { ClusterReconciler, type ReconcilerOptions } from './cluster-reconciler.ts';
export type { ControlPort } from './control-port.ts';
export { ControlMachine } from './control-machine.ts';
export {
  ControlState,
  type NamedChange,
  type ControlSnapshot,
  type InitialCluster,
} from './control-state.ts';
export type { ClusterMember } from './cluster-topology.ts';
export { controlVotersOf, dutiesOf, withPreferredLeader, planOf, type ClusterPlan } from './duties.ts';
export type { LivenessReport } from './failure-detector.ts';
export { initialGroupMembers, type MemberChange, type MovedGroup } from './group-moves.ts';
export { nextStep } from './partition-move.ts';
export { Bootstrapper, proposeInitialCluster, type BootstrapOptions, type Greeting } from './bootstrap.ts';
export {
  alertIdOf,
  type AlertOrigin,
  type AlertsChange,
  type RuleAlerts,
  type StoredAlert,
} from './alert-table.ts';
export {
  SETTINGS_ENTRY_BYTES_MAX,
  settingsBytesOf,
  SettingsTable,
  type SettingsChange,
  type SettingsDocument,
  type SettingsSnapshot,
} from './settings-table.ts';
export { changeSchedules, toSavedSchedule, type BackupSchedule } from './backup-schedules.ts';
export { FULL_COPY_MEMBERS_MAX, type CopyTable } from './copy-table.ts';
export { BROKERS_MAX } from './member-refusals.ts';
export { SILENCES_MAX, tooManySilences, type Silence } from './silence-table.ts';
export { ID_PREFIX_CHARS, isReplaced, memberNameOf } from './member-names.ts';
export { queryRoleOf, type QueryRole } from './query-role.ts';
export { rulePeersOf } from './rule-peers.ts';
export {
  BALANCE_THRESHOLDS,
  planLeaders,
  type BalanceThresholds,
  type LoadSample,
} from './leader-balance.ts';
export { HA_HASHES_MAX, HA_REPLICAS_MAX, type ReplicaActivity, type ReplicaStatus } from './ha-replicas.ts';
export {
  admitsPair,
  HA_PAIRS_MAX,
  HaTable,
  OTHER_REPLICA,
  STALE_LEASE,
  TOO_MANY_PAIRS,
  type HaChange,
  type HaElection,
} from './ha-table.ts';
export { isAccepted, LOSS_CAUSES, mergeLosses, type Loss } from './loss-table.ts';
export {
  DeliveryTable,
  type DeliveriesChange,
  type DeliveriesSnapshot,
  type Delivery,
  type DeliveryUpdate,
  type MessageOutcome,
  type RecentMessage,
} from './delivery-table.ts';
export { BrokenLinks, type LinkView } from './broken-links.ts';
export { STORE_PHASES, type MovedGap, type StoreEntry, type StorePhase } from './store-phase.ts';
export { DelayMeter, SLOW_RESOURCES, type Delay, type SlowResource } from './delay-meter.ts';
export { HUNG_MS, SlowBrokers, type BrokerProgress } from './slow-brokers.ts';
