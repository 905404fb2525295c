/**
 * Chooses the replica that serves a partition in one read: the local replica, then the others in the order of
 * the directory, then those that have timed out, and last the degraded replica that lacks the least.
 */
import type { Degradation } from '../replica-source.ts';

export interface ReplicaAddress {
  /** The member id. */
  readonly id: string;
  /** The gRPC `host:port`. */
  readonly address: string;
  readonly isLocal: boolean;
}

export interface ReplicaDirectory {
  /** It is called for each choice, because a partition may move during a read. */
  readonly replicasOf: (partition: number) => readonly ReplicaAddress[];
  /** Whether a recent call to the replica has timed out. */
  readonly isSuspect: (replica: ReplicaAddress) => boolean;
}

export interface Choice {
  readonly replica: ReplicaAddress;
  /** Set if the replica has refused the read before, and is the last resort. */
  readonly degraded?: Degradation;
}

export class ReplicaChoice {
  /** By partition and member id. Undefined: the replica is of no use to this read. */
  readonly #tried = new Map<number, Map<string, Required<Choice> | undefined>>();
  /** The members that are preferred because they serve another partition of this read. */
  readonly #reused = new Set<string>();
  /** The `partition:member` pairs that have timed out in this read. */
  readonly #timedOut = new Set<string>();

  constructor(
    private readonly directory: ReplicaDirectory,
    private readonly reusesBrokers = false,
  ) {}

  /** Returns undefined if no replica is left. */
  choose(partition: number): Choice | undefined {
    const tried = this.#tried.get(partition);
    const untried = this.directory.replicasOf(partition).filter(({ id }) => tried?.has(id) !== true);
    const responsive = untried.filter((one) => !this.directory.isSuspect(one));
    const replica =
      untried.find(({ isLocal }) => isLocal) ??
      responsive.find(({ id }) => this.#reused.has(id)) ??
      responsive[0] ??
      untried[0];
    if (replica !== undefined && this.reusesBrokers) this.#reused.add(replica.id);
    if (replica !== undefined) return { replica };
    const degraded = [...(tried?.values() ?? [])].filter((choice) => choice !== undefined);
    return degraded.sort((a, b) => compareDegradations(a.degraded, b.degraded))[0];
  }

  /** A replica that may only have paused gets one more call. */
  recordTimeout(partition: number, replica: ReplicaAddress): void {
    const key = `${partition}:${replica.id}`;
    if (this.#timedOut.has(key)) this.reject(partition, replica);
    this.#timedOut.add(key);
  }

  /** Records a refusal or a failure. With `degraded`, the replica remains as a last resort. */
  reject(partition: number, replica: ReplicaAddress, degraded?: Degradation): void {
    const tried = this.#tried.get(partition) ?? new Map<string, Required<Choice> | undefined>();
    this.#tried.set(partition, tried.set(replica.id, degraded && { replica, degraded }));
  }
}

/** A replica that is up to date goes first, and then the replica with the oldest history gap. */
function compareDegradations(a: Degradation, b: Degradation): number {
  return Number(a.gaps.length > 0) - Number(b.gaps.length > 0) || a.lostUntil - b.lostUntil;
}
