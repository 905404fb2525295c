/** Restores the quorum of one Raft group by removing its lost members without their consent. */
import { Fault, sleep, toFault, type Clock } from '@ringwatch/kernel';
import type { NodeId } from '@ringwatch/raft';
import { changesWithout, type ThreadGroup } from '@ringwatch/raft-node';

export type IsLost = (node: NodeId) => boolean;

export interface LocalNode {
  /** This broker's Raft node id. */
  readonly nodeId: NodeId;
  readonly clock: Clock;
}

const ELECTION_WAIT_MS = 10_000;
const POLL_EVERY_MS = 50;
/** No node has this id. A campaign changes the membership only if it names a lost node. */
const NO_NODE = 0;

/** Returns true if at least half of the voters are lost. */
export function hasLostQuorum(voters: readonly NodeId[], isLost: IsLost): boolean {
  return voters.length > 0 && voters.filter(isLost).length >= voters.length / 2;
}

/**
 * Makes the surviving members, including this node, the only voters, and this node the leader. A group
 * without members starts with this node alone.
 * @throws {Fault} `unavailable` if this node is not elected, because another survivor has a longer log.
 */
export async function forceQuorum(group: ThreadGroup, isLost: IsLost, local: LocalNode): Promise<void> {
  const { clock, nodeId } = local;
  const members = await appliedMembers(group, clock);
  // Lost learners are named too, or they would be promoted with the surviving ones.
  const lost = [...members.voters, ...members.learners].filter(isLost);
  const changes = changesWithout(members, nodeId, lost);
  await group.campaign([NO_NODE, ...lost]);
  const untilMs = clock.monotonicMs() + ELECTION_WAIT_MS;
  for (; ; await sleep(clock, POLL_EVERY_MS)) {
    try {
      // Commit the change to the log too, so that it is replicated and survives a restart.
      for (const change of changes) await group.changeMembers(change);
      await group.readIndex();
      await group.takeSnapshot();
      return;
    } catch (error) {
      // This broker must first become the leader and apply any pending membership change.
      if (clock.monotonicMs() <= untilMs) continue;
      const detail = `this broker was not elected: ${toFault(error).detail}`;
      throw new Fault('unavailable', detail, { reason: 'not_recovered', cause: error });
    }
  }
}

/** Returns the membership once the committed log is applied. A group that has just opened is replaying it. */
export async function appliedMembers(
  group: ThreadGroup,
  clock: Clock,
): Promise<NonNullable<ThreadGroup['members']>> {
  const { commit } = (await group.status()).hardState;
  for (; ; await sleep(clock, POLL_EVERY_MS)) {
    const { applied, confState } = await group.status();
    if (applied >= commit) return confState;
  }
}
