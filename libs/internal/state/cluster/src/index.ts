export {
  CLUSTER_VERSION,
  encodeControl,
  readControl,
  versionFor,
  type ControlEntry,
  type MemberAddresses,
  type MemberProfile,
} from './control-entry.ts';
export { ClusterReconciler, type ReconcilerOptions } from './cluster-reconciler.ts';
export type { ControlPort } from './control-port.ts';
export {
  ALERTING_VERSION,
  PACKED_HISTORY_VERSION,
  PARTIAL_PLACEMENT_VERSION,
  ROUNDING_VERSION,
  SAMPLES_VERSION,
  STORAGE_ROUTES_VERSION,
} from './released-versions.ts';
export { ControlMachine } from './control-machine.ts';
export {
  ControlState,
  type NamedChange,
  type ControlSnapshot,
  type InitialCluster,
} from './control-state.ts';
export type { ClusterMember, PartitionPlacement } from './cluster-topology.ts';
export {
  controlVotersOf,
  dutiesOf,
  withPreferredLeader,
  planOf,
  type ClusterPlan,
  type DutyOptions,
} from './duties.ts';
export { FailureDetector, type DetectorOptions, type LivenessReport } from './failure-detector.ts';
export {
  initialGroupMembers,
  moveGroup,
  type GroupProgress,
  type MemberChange,
  type MovedGroup,
  type MoveOptions,
} from './group-moves.ts';
export { nextStep, type GroupMembers, type MoveStep } from './partition-move.ts';
export { Bootstrapper, proposeInitialCluster, type BootstrapOptions, type Greeting } from './bootstrap.ts';
export {
  type Sight,
  ClusterWork,
  type WorkOptions,
  type Founding,
  Founder,
  type FoundingOptions,
  proposedFounding,
  type PartitionPlace,
  membersAtFirst,
  leadBy,
} from './legacy/deprecated.ts';
