/** Opens the broker's log and its control group. */
import { toFault } from '@ringwatch/kernel';
import type { RaftThread } from '@ringwatch/raft-node';
import { openRaft } from '../hosting/open-raft.ts';
import { ControlGroup } from '../membership/control-group.ts';
import { takeOverControlGroup } from '../recovery/remove-members.ts';
import { withPeerNames } from '../membership/peer-logger.ts';
import type { StorageOptions } from './storage-options.ts';

/** The control group supplies the names of peers for Raft's log lines. */
export async function openControlLog(
  options: StorageOptions,
): Promise<{ readonly raft: RaftThread; readonly control: ControlGroup }> {
  let control: ControlGroup | undefined = undefined;
  const logger = withPeerNames(options.logger, () => control?.state);
  const raft = await openLog({ ...options, logger });
  control = await openControl(raft, options);
  return { raft, control };
}

async function openLog(options: StorageOptions): Promise<RaftThread> {
  const { config, membership, logger, onBroken } = options;
  const { founding, nodeId, others } = membership;
  const raft = await openRaft({
    ...options.raftOptions,
    nodeId,
    clusterId: founding.clusterId,
    dataDir: config.dataDir,
    logBytesMax: config.logBytesMax,
    logger,
    onBroken,
  });
  // Set the peers first: a node rejects unknown peers, which then back off before they reconnect.
  await raft.setPeers(others.raftAddresses);
  // The call fails if Raft has stopped or an address is invalid.
  others.watch((addresses) => {
    raft
      .setPeers(addresses)
      .catch((error: unknown) => logger.debug({ fault: toFault(error).message }, 'cannot update Raft peers'));
  });
  return raft;
}

async function openControl(raft: RaftThread, options: StorageOptions): Promise<ControlGroup> {
  try {
    const control = await ControlGroup.open(raft, options);
    const { before, member, nodeId } = options.membership;
    if (before !== undefined)
      await takeOverControlGroup(control, member.id, { nodeId, clock: options.clock });
    // Partitions open afterwards, so they never flush with the defaults or with superseded settings.
    options.settings.inForce.follow(control);
    return control;
  } catch (error) {
    await raft.close();
    throw error;
  }
}
