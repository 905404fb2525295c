/**
 * Cluster bootstrap. Empty brokers exchange the lists of peers that they see, and each computes the same
 * initial configuration independently.
 *
 * 1. Bootstrap needs `expect` empty brokers that all see each other and report so. The configuration depends
 *    only on their profiles and on their options, which must be equal.
 * 2. A broker that discovers an existing cluster never bootstraps another.
 *
 * Tested by bootstrap.spec.ts.
 */
import { emptyMap, nextMap } from '@ringwatch/hash-ring';
import { createHash } from 'node:crypto';
import type { MemberProfile } from './control-entry.ts';
import type { InitialCluster } from './control-state.ts';
import { REPLICAS } from './duties.ts';

/** A broker's response to a discovery request. */
export interface Greeting {
  readonly member: MemberProfile;
  /** Ids of the empty brokers that it sees, its own included. */
  readonly sees: readonly string[];
  /** Present for an empty broker: the options with which it would bootstrap. */
  readonly options?: BootstrapOptions;
  /** The initial configuration of the broker's cluster, if it has one. */
  readonly founding?: InitialCluster;
  /** The broker's Raft node id in that cluster. */
  readonly nodeId?: number;
  /** The requester's node id: 0 if it was removed, undefined if it is new. */
  readonly yours?: number | undefined;
  /** The highest generation of its data directory that the requester has reported to the responder. */
  readonly yourGeneration?: number | undefined;
  /** The responder's time, Unix milliseconds. */
  readonly timeMs?: number;
  /** The time by which the sender deletes data. Absent while it starts. */
  readonly guardedMs?: number | undefined;
  /** Whether the sender reads its embedded store. Absent while it starts. */
  readonly readsEmbedded?: boolean | undefined;
}

export interface BootstrapOptions {
  /** The number of brokers needed to bootstrap. */
  readonly expect: number;
  readonly partitions: number;
}

/** The bootstrap protocol, as run by one empty broker. */
export class Bootstrapper {
  /** The latest greeting of each peer, by address. */
  readonly #greetings = new Map<string, Greeting>();

  constructor(
    private readonly member: MemberProfile,
    private readonly options: BootstrapOptions,
  ) {}

  /** This broker's current response to discovery requests. */
  get greeting(): Greeting {
    return { member: this.member, sees: this.#visibleIds(), options: this.options };
  }

  /** Addresses of empty brokers with conflicting options. Bootstrap waits until there are none. */
  get differing(): readonly string[] {
    const { expect, partitions } = this.options;
    return Array.from(this.#greetings).flatMap(([address, { options }]) => {
      if (options === undefined) return [];
      return options.expect === expect && options.partitions === partitions ? [] : [address];
    });
  }

  /**
   * Processes one round of responses by address; undefined marks a peer that did not respond.
   * @returns the cluster that this broker belongs to or should join, or undefined while that is undecided.
   */
  heard(answers: ReadonlyMap<string, Greeting | undefined>): InitialCluster | undefined {
    for (const [address, greeting] of answers)
      if (greeting !== undefined) this.#greetings.set(address, greeting);
    const others = [...this.#greetings.values()];
    const known = others.find(({ founding }) => founding !== undefined);
    if (known !== undefined) return known.founding;
    // A known peer that is now silent may already have bootstrapped a cluster that includes this broker.
    const isSilent = Array.from(this.#greetings.keys()).some((address) => answers.get(address) === undefined);
    const ids = this.#visibleIds();
    const agree = this.differing.length === 0 && others.every(({ sees }) => sees.join() === ids.join());
    if (isSilent || !agree || ids.length < this.options.expect) return undefined;
    return initialConfiguration([this.greeting, ...others], ids.slice(0, this.options.expect), this.options);
  }

  /** Returns the sorted ids of this broker and all known peers. */
  #visibleIds(): readonly string[] {
    const ids = Array.from(this.#greetings.values(), ({ member }) => member.id);
    return [...new Set([this.member.id, ...ids])].sort();
  }
}

/**
 * Returns the cluster that the `expect` lowest broker ids would bootstrap, or undefined if too few brokers
 * have matching options. For callers that let an external arbiter choose among proposals.
 */
export function proposeInitialCluster(
  greetings: readonly Greeting[],
  options: BootstrapOptions,
): InitialCluster | undefined {
  const isAlike = ({ options: theirs }: Greeting): boolean =>
    theirs?.expect === options.expect && theirs.partitions === options.partitions;
  const alike = greetings.filter(isAlike);
  const ids = alike.map(({ member }) => member.id).sort();
  return ids.length < options.expect
    ? undefined
    : initialConfiguration(alike, ids.slice(0, options.expect), options);
}

/** Computes the initial configuration. The result is the same on every broker. */
function initialConfiguration(
  greetings: readonly Greeting[],
  ids: readonly string[],
  options: BootstrapOptions,
): InitialCluster {
  const { partitions } = options;
  const members = ids.map((id) => greetings.find(({ member }) => member.id === id)?.member as MemberProfile);
  const { map } = nextMap(emptyMap(partitions), members, { replicas: REPLICAS });
  const clusterId = createHash('sha256').update(ids.join('\n')).digest('hex').slice(0, 32);
  return { clusterId, partitions, members, replicas: map.replicas };
}
