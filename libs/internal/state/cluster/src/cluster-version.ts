/**
 * The cluster version, which tells the brokers which formats all of them can read.
 *
 * 1. A cluster serves only at {@link CLUSTER_VERSION_MIN} or above. An older cluster migrates to that version
 *    as soon as its control group has a quorum.
 * 2. The control group's leader raises the version to {@link CLUSTER_VERSION} once every member supports it,
 *    unless a member holds it. A hold lasts until an operator raises the version.
 *
 * Tested by cluster-version.spec.ts and by the simulation in libs/internal/testing/src/cluster-simulation.
 */
import type { ClusterMember } from './cluster-topology.ts';
import type { ControlEntry, MemberProfile } from './control-entry.ts';

/** The newest version that this release supports. */
export const CLUSTER_VERSION = 12;
/** Brokers that support only a lower version get no Raft traffic, and their data must migrate. */
export const CLUSTER_VERSION_MIN = 11;

/** The versions from which a stored log or bootstrap record means something else. They never change. */
export const SINCE_VERSION = {
  /** The control state has a table of copies, and a large cluster bootstraps with partial placement. */
  copies: 7,
  /** A new cluster has `nodeExporterAliases` on by default. */
  aliases: 8,
  /** The control state records the deliveries of notifications. */
  deliveries: 9,
  /** A partition's log may have the retention entry `lengthen`. */
  lengthening: 12,
  /** Every broker signs in to the ownership record of its Redis databases. */
  ownership: 12,
  /** The control state has the gaps of a move to Redis. */
  movedGaps: 12,
  /** A partition's log may have the entry `past`. */
  pasts: 12,
  /** A storage cluster seals the history of its hosts without a configured bucket. */
  ownBuckets: 12,
} as const;

interface VersionState {
  readonly clusterVersion: number;
  readonly members: ReadonlyMap<string, ClusterMember>;
}

export interface MigratedControl {
  readonly state: VersionState;
  readonly group: {
    /** Resolves once a quorum has confirmed the leader, and `state` has all committed entries. */
    readIndex(): Promise<unknown>;
  };
  readonly propose: (entry: ControlEntry) => Promise<void>;
}

/** Returns whether the cluster must migrate before it serves. */
export function needsMigration({ clusterVersion }: Pick<VersionState, 'clusterVersion'>): boolean {
  return clusterVersion < CLUSTER_VERSION_MIN;
}

/**
 * Raises an older cluster to {@link CLUSTER_VERSION_MIN}. Any member may call it, also concurrently.
 *
 * The `version` entry requires that every member has announced the version, which a dead member never does.
 * So this function announces it for them: a member can return only with that version or a later one. A new
 * kind of entry cannot replace this, because brokers at the minimum version apply the same log.
 * @throws {Fault} if the control group has no quorum. The next call continues.
 */
export async function migrateCluster(control: MigratedControl): Promise<void> {
  if (!needsMigration(control.state)) return;
  // A stale state may list a member that was removed, which a `join` entry would add again.
  await control.group.readIndex();
  // The members change while the entries are applied.
  for (const id of control.state.members.keys().toArray()) {
    const known = control.state.members.get(id);
    if (known === undefined || known.version >= CLUSTER_VERSION_MIN) continue;
    const { name, addresses, zone, weight, isMigrating, state } = known;
    const member = { id, name, addresses, zone, weight, isMigrating, version: CLUSTER_VERSION_MIN };
    await control.propose({ kind: 'join', member });
    // A `join` entry makes its member active.
    if (state === 'down') await control.propose({ kind: 'state', id, state });
  }
  if (needsMigration(control.state)) await control.propose({ kind: 'version', version: CLUSTER_VERSION_MIN });
}

/** Returns whether the leader should raise the version to {@link CLUSTER_VERSION}. */
export function isRaiseDue({ clusterVersion, members }: VersionState): boolean {
  if (clusterVersion >= CLUSTER_VERSION) return false;
  return members.values().every(({ version, holdsVersion }) => version >= CLUSTER_VERSION && !holdsVersion);
}

/**
 * Returns whether a member should announce a hold. Every member adopts a recorded hold, so that it outlasts
 * a restart without the flag and the removal of a member. It ends with the raise, and holds no later upgrade.
 */
export function keepsHold({ clusterVersion, members }: VersionState, member: MemberProfile): boolean {
  if (clusterVersion >= member.version) return false;
  return member.holdsVersion === true || members.values().some(({ holdsVersion }) => holdsVersion);
}
