/** Opens the broker's log and its control group. */
import { CLUSTER_VERSION } from '@ringwatch/cluster';
import { Fault, toFault } from '@ringwatch/kernel';
import type { RaftThread } from '@ringwatch/raft-node';
import { openRaft } from '../hosting/open-raft.ts';
import { ControlGroup } from '../membership/control-group.ts';
import { takeOverControlGroup } from '../recovery/remove-members.ts';
import { withPeerNames } from '../membership/peer-logger.ts';
import { awaitMigration } from '../membership/version-migration.ts';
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
    checkClusterVersion(control.state.clusterVersion, options.config.dataDir);
    const { before, member, nodeId, others } = options.membership;
    if (before !== undefined)
      await takeOverControlGroup(control, member.id, { nodeId, clock: options.clock });
    await awaitMigration(control, { ...options, others, offlineMs: options.config.offlineAfterMs });
    // Partitions open afterwards, so they never flush with the defaults or with superseded settings.
    options.settings.inForce.follow(control);
    return control;
  } catch (error) {
    await raft.close();
    throw error;
  }
}

/** A later cluster version may change the meaning of data whose format this release can still read. */
function checkClusterVersion(version: number, dataDir: string): void {
  if (version <= CLUSTER_VERSION) return;
  const detail =
    `cannot open ${dataDir}: a later release raised it to cluster version ${version}, and this release ` +
    `supports up to ${CLUSTER_VERSION}; start the later release, or restore an earlier backup`;
  throw new Fault('unimplemented', detail, { reason: 'later_cluster_version' });
}
