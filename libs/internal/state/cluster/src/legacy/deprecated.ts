/** Previous names of renamed exports. */
import { Bootstrapper, proposeInitialCluster, type BootstrapOptions } from '../bootstrap.ts';
import { ClusterReconciler, type ReconcilerOptions } from '../cluster-reconciler.ts';
import type { PartitionPlacement } from '../cluster-topology.ts';
import type { InitialCluster } from '../control-state.ts';
import type { LivenessReport } from '../failure-detector.ts';
import { initialGroupMembers } from '../group-moves.ts';
import { withPreferredLeader } from '../duties.ts';

/** @deprecated Use {@link LivenessReport}. */
export type Sight = LivenessReport;
/** @deprecated Use {@link ClusterReconciler}. */
export const ClusterWork = ClusterReconciler;
/** @deprecated Use {@link ClusterReconciler}. */
export type ClusterWork = ClusterReconciler;
/** @deprecated Use {@link ReconcilerOptions}. */
export type WorkOptions = ReconcilerOptions;
/** @deprecated Use {@link InitialCluster}. */
export type Founding = InitialCluster;
/** @deprecated Use {@link Bootstrapper}. */
export const Founder = Bootstrapper;
/** @deprecated Use {@link Bootstrapper}. */
export type Founder = Bootstrapper;
/** @deprecated Use {@link BootstrapOptions}. */
export type FoundingOptions = BootstrapOptions;
/** @deprecated Use {@link proposeInitialCluster}. */
export const proposedFounding = proposeInitialCluster;
/** @deprecated Use {@link PartitionPlacement}. */
export type PartitionPlace = PartitionPlacement;

/** @deprecated Use {@link initialGroupMembers}. */
export const membersAtFirst = initialGroupMembers;
/** @deprecated Use {@link withPreferredLeader}. */
export const leadBy = withPreferredLeader;
