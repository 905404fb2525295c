/** The shape of a simulated cluster, and of the operations on it. */
import {
  CLUSTER_VERSION_MIN,
  SINCE_VERSION,
  type InitialCluster,
  type MemberProfile,
} from '@ringwatch/cluster';
import { profileOf } from '@ringwatch/cluster/fake';
import { emptyMap, nextMap } from '@ringwatch/hash-ring';
import { randomBelow, type Random } from '@ringwatch/kernel';

export interface Scenario {
  /** The number of brokers that bootstrap the cluster. */
  readonly founders: number;
  readonly partitions: number;
  /** The operator adds brokers up to this number before it does anything else. */
  readonly growsTo: number;
  readonly membersMax: number;
  /** The number of zones; 0 if brokers have no zone. */
  readonly zones: number;
  /** If true, the cluster migrates from the oldest version, in which every broker has every partition. */
  readonly isOld: boolean;
  /** If true, the last bootstrap member never starts, so it never announces an upgrade. */
  readonly hasDeadFounder: boolean;
  /** If true, the first broker holds the previous version until the operator finalises the cluster. */
  readonly isHeld: boolean;
  /** If true, the operator replaces every machine instead of acting at random. */
  readonly isReplacing: boolean;
  /** The mean time between two writes to the cluster. */
  readonly writeEveryMs: number;
  /** The duration of faults and operations. */
  readonly failingMs: number;
  readonly settlingMsMax: number;
}

const REPLACING_EVERY = 3;
const UPGRADED_EVERY = 4;

/** A cluster of three to seven brokers. */
export function smallScenario(seed: number, random: Random): Scenario {
  const isReplacing = seed % REPLACING_EVERY === 0;
  const founders = isReplacing ? 3 : 3 + randomBelow(random, 3);
  const isOld = seed % UPGRADED_EVERY === 1;
  return {
    founders,
    partitions: 1 + randomBelow(random, 4),
    growsTo: founders,
    membersMax: 7,
    zones: [0, 2, 3, 4][randomBelow(random, 4)] as number,
    isOld,
    hasDeadFounder: isOld && founders > 3,
    isHeld: seed % UPGRADED_EVERY === 2,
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
  hasDeadFounder: false,
  isHeld: false,
  isReplacing: false,
  writeEveryMs: 30,
  failingMs: 60_000,
  settlingMsMax: 600_000,
};

export function profileFor(nodeId: number, { zones }: Scenario): MemberProfile {
  return profileOf(`b${nodeId}`, zones === 0 ? '' : `zone-${nodeId % zones}`);
}

/** Returns the bootstrap record. The brokers of an old or held cluster have been upgraded since. */
export function foundingOf(scenario: Scenario): InitialCluster {
  const { founders, partitions, isOld, isHeld } = scenario;
  const current = Array.from({ length: founders }, (_, i) => profileFor(i + 1, scenario));
  const version = isOld ? SINCE_VERSION.copies - 1 : CLUSTER_VERSION_MIN;
  const members = isOld || isHeld ? current.map((member) => ({ ...member, version })) : current;
  const { replicas } = nextMap(emptyMap(partitions), members).map;
  return { clusterId: 'simulated', partitions, members, replicas };
}
