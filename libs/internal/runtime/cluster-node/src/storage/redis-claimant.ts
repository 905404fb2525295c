/** Describes this broker to the ownership records of its Redis databases. */
import { SINCE_VERSION } from '@ringwatch/cluster';
import { describeLocalBroker, probeProcess, type Claimant } from '@ringwatch/metrics-store/ownership';
import type { LogGuards } from './log-guards.ts';
import type { StorageOptions } from './storage-options.ts';

export function describeClaimant({ config, membership }: StorageOptions, guards: LogGuards): Claimant {
  const { founding, member, hasBootstrapped, before } = membership;
  return {
    clusterId: founding.clusterId,
    broker: describeLocalBroker(member.id, config.dataDir),
    isNew: hasBootstrapped || before !== undefined,
    isMigrated: founding.members.some(({ isMigrating }) => isMigrating === true),
    takesOver: config.takeOverRedis,
    probe: probeProcess,
    listsAllBrokers: () => (guards.control?.state.clusterVersion ?? 0) >= SINCE_VERSION.ownership,
  };
}
