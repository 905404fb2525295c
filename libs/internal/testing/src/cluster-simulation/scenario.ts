/** The shape of a simulated cluster, and of the operations on it. */
import type { InitialCluster, MemberProfile } from '@ringwatch/cluster';
import { profileOf } from '@ringwatch/cluster/fake';
import { emptyMap, nextMap } from '@ringwatch/hash-ring';
import { FEATURE_VERSIONS, randomBelow, type Random } from '@ringwatch/kernel';

export interface Scenario {
  /** The number of brokers that bootstrap the cluster. */
  readonly founders: number;
  readonly partitions: number;
  /** The operator adds brokers up to this number before it does anything else. */
  readonly growsTo: number;
  readonly membersMax: number;
  /** The number of zones; 0 if brokers have no zone. */
  readonly zones: number;
  /** If true, every broker starts with every partition, until the operator finalises the cluster. */
  readonly isOld: boolean;
  /** If true, an old cluster must converge after the faults before the operator finalises it. */
  readonly isFinalisedLast: boolean;
  /** If true, the operator replaces every machine instead of acting at random. */
  readonly isReplacing: boolean;
  /** The mean time between two writes to the cluster. */
  readonly writeEveryMs: number;
  /** The duration of faults and operations. */
  readonly failingMs: number;
  readonly settlingMsMax: number;
}

const REPLACING_EVERY = 3;
const OLD_EVERY = 4;
const FINALISED_LAST_EVERY = 2 * OLD_EVERY;

/** A cluster of three to seven brokers. */
export function smallScenario(seed: number, random: Random): Scenario {
  const isReplacing = seed % REPLACING_EVERY === 0;
  const founders = isReplacing ? 3 : 3 + randomBelow(random, 3);
  return {
    founders,
    partitions: 1 + randomBelow(random, 4),
    growsTo: founders,
    membersMax: 7,
    zones: [0, 2, 3, 4][randomBelow(random, 4)] as number,
    isOld: seed % OLD_EVERY === 1,
    isFinalisedLast: seed % FINALISED_LAST_EVERY === OLD_EVERY + 1,
    isReplacing,
    writeEveryMs: 600,
    failingMs: 180_000,
    settlingMsMax: 240_000,
  };
}

export const LARGE_SCENARIO: Scenario = {
  founders: 44,
  partitions: 256,
  growsTo: 50,
  membersMax: 50,
  zones: 3,
  isOld: false,
  isFinalisedLast: false,
  isReplacing: false,
  writeEveryMs: 30,
  failingMs: 60_000,
  settlingMsMax: 600_000,
};

export function profileFor(nodeId: number, { zones }: Scenario): MemberProfile {
  return profileOf(`b${nodeId}`, zones === 0 ? '' : `zone-${nodeId % zones}`);
}

/** Returns the bootstrap record. The brokers of an old cluster have been upgraded since they wrote it. */
export function foundingOf(scenario: Scenario): InitialCluster {
  const { founders, partitions, isOld } = scenario;
  const current = Array.from({ length: founders }, (_, i) => profileFor(i + 1, scenario));
  const members = isOld
    ? current.map((one) => ({ ...one, version: FEATURE_VERSIONS.partialPlacement - 1 }))
    : current;
  const { replicas } = nextMap(emptyMap(partitions), members).map;
  return { clusterId: 'simulated', partitions, members, replicas };
}
