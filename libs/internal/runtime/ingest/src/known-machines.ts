/** Finds out whether host ids belong to machines, in any partition. Tested by series-claims.spec.ts. */
import type { Clock } from '@ringwatch/kernel';
import { HostSamples } from '@ringwatch/samples';
import { HOST_UNKNOWN, isMachine, LeaderCheck } from './leader-checks.ts';
import type { IngestPartitions } from './ports.ts';

/** How long the response of another broker is used. */
const CACHED_MS = 60_000;
/** Beyond this number of cached hosts, the oldest response is dropped. */
const CACHED_MAX = 50_000;
const HOSTS_PER_REQUEST = 1_000;

export class KnownMachines {
  /** For the partitions without a local replica. Oldest first. */
  readonly #cached = new Map<string, { readonly isKnown: boolean; readonly atMs: number }>();

  constructor(
    private readonly partitions: IngestPartitions,
    private readonly clock: Clock,
  ) {}

  /** Returns the ids that belong to machines. @throws {Fault} if the leader of a new id is unreachable. */
  async filter(hostIds: ReadonlySet<string>): Promise<ReadonlySet<string>> {
    const known = new Set<string>();
    const uncached = new Map<number, string[]>();
    for (const hostId of hostIds) {
      const partition = this.partitions.partitionOfBytes(Buffer.from(hostId));
      const isKnown = this.#lookUpLocally(partition, hostId);
      if (isKnown === true) known.add(hostId);
      if (isKnown !== undefined) continue;
      uncached.getOrInsert(partition, []).push(hostId);
    }
    const lookups = Array.from(uncached, async ([partition, members]) => {
      for (let from = 0; from < members.length; from += HOSTS_PER_REQUEST) {
        const page = members.slice(from, from + HOSTS_PER_REQUEST);
        const found = await this.#lookUpAtLeader(partition, page);
        for (const hostId of found) known.add(hostId);
        for (const hostId of page) this.#cache(hostId, known.has(hostId));
      }
    });
    await Promise.all(lookups);
    return known;
  }

  #lookUpLocally(partition: number, hostId: string): boolean | undefined {
    const state = this.partitions.writes.stateOf(partition);
    if (state !== undefined) return isMachine(state.hosts.get(hostId));
    const cached = this.#cached.get(hostId);
    const isFresh = cached !== undefined && this.clock.monotonicMs() - cached.atMs < CACHED_MS;
    return isFresh ? cached.isKnown : undefined;
  }

  /** Submits the hosts without samples, which makes the leader run its check and store nothing. */
  async #lookUpAtLeader(partition: number, hostIds: readonly string[]): Promise<string[]> {
    const write = { hosts: hostIds.map((hostId) => new HostSamples(hostId)), metadata: [] };
    const checks = LeaderCheck.knownHost | LeaderCheck.knownMachine;
    try {
      const { refusals } = await this.partitions.writes.submitSamples(partition, write, checks);
      const unknown = new Set(
        refusals.flatMap(({ hostId, fault }) => (fault.reason === HOST_UNKNOWN ? hostId : [])),
      );
      return hostIds.filter((hostId) => !unknown.has(hostId));
    } catch (error) {
      // The outage of one partition must not stop the established senders of the others.
      if (!hostIds.every((hostId) => this.#cached.has(hostId))) throw error;
      return hostIds.filter((hostId) => this.#cached.get(hostId)?.isKnown);
    }
  }

  #cache(hostId: string, isKnown: boolean): void {
    this.#cached.delete(hostId);
    this.#cached.set(hostId, { isKnown, atMs: this.clock.monotonicMs() });
    if (this.#cached.size <= CACHED_MAX) return;
    const [oldest = ''] = this.#cached.keys();
    this.#cached.delete(oldest);
  }
}
