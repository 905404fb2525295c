/**
 * Enforces the limits on active series on the leader. New series count from the moment they are proposed, so
 * concurrent entries cannot exceed a limit together. Samples of active series are never refused.
 */
import { Fault } from '@ringwatch/kernel';
import type { Limits } from '@ringwatch/metrics';
import type { PartitionState } from '@ringwatch/partition';
import { KEY_BYTES_MAX } from '@ringwatch/partition/internal';

export type SeriesLimits = Required<Pick<Limits, 'seriesPerHostMax' | 'seriesPerPartitionMax'>>;

/** The total length of a partition's active keys, which bounds their memory. */
const KEYS_LENGTH_MAX = 512 * 2 ** 20;
const QUOTED_LENGTH_MAX = 200;

type Excess = keyof SeriesLimits | 'keys' | 'key';

export class SeriesQuota {
  /** By host, the new series of the entries in flight. */
  readonly #pending = new Map<string, Set<string>>();
  #pendingCount = 0;
  /** The applied index at which {@link #pending} last had no series that the state has too. */
  #prunedIndex = 0;

  constructor(
    private readonly state: Pick<PartitionState, 'series' | 'hosts' | 'appliedIndex'>,
    private readonly limits: () => SeriesLimits,
  ) {}

  /** Counts a series until {@link release}. Returns the limit that it would exceed, if any. */
  reserve(hostId: string, key: string): Excess | undefined {
    if (this.#isActive(hostId, key) || this.#pending.get(hostId)?.has(key) === true) return undefined;
    if (this.#excessOf(hostId, key) !== undefined) {
      this.#prune();
      const excess = this.#excessOf(hostId, key);
      if (excess !== undefined) return excess;
    }
    const pending = this.#pending.get(hostId) ?? new Set();
    this.#pending.set(hostId, pending.add(key));
    this.#pendingCount++;
    return undefined;
  }

  /** Call when the entry with these series was applied or has failed. */
  release(hostId: string, keys: Iterable<string>): void {
    const pending = this.#pending.get(hostId);
    if (pending === undefined) return;
    for (const key of keys) if (pending.delete(key)) this.#pendingCount--;
    if (pending.size === 0) this.#pending.delete(hostId);
  }

  /** Returns the fault for a series that {@link reserve} refused. */
  faultOf(excess: Excess, hostId: string, key: string): Fault {
    const series = cannotAdd(hostId, key);
    if (excess === 'key')
      return new Fault('invalid_argument', `${series}: its key exceeds ${KEY_BYTES_MAX} bytes; shorten it`);
    const owner = excess === 'seriesPerHostMax' ? 'the host' : 'its partition';
    const why =
      excess === 'keys'
        ? `the keys of its partition's active series exceed ${KEYS_LENGTH_MAX / 2 ** 20} MiB; drop labels`
        : `${owner} has reached the limit of ${this.limits()[excess]} active series; ` +
          `drop series at the sender or raise limits.${excess}`;
    return new Fault('resource_exhausted', `${series}: ${why}`, { reason: 'series_limit' });
  }

  #isActive(hostId: string, key: string): boolean {
    const { series, hosts } = this.state;
    return series.tableOf(hosts.get(hostId))?.numberOf(key) !== undefined;
  }

  #excessOf(hostId: string, key: string): Excess | undefined {
    const { series } = this.state;
    const { seriesPerHostMax, seriesPerPartitionMax } = this.limits();
    if (key.length * 3 > KEY_BYTES_MAX && Buffer.byteLength(key) > KEY_BYTES_MAX) return 'key';
    if (series.countOf(hostId) + (this.#pending.get(hostId)?.size ?? 0) >= seriesPerHostMax)
      return 'seriesPerHostMax';
    if (series.size + this.#pendingCount >= seriesPerPartitionMax) return 'seriesPerPartitionMax';
    return series.keyLength >= KEYS_LENGTH_MAX ? 'keys' : undefined;
  }

  /** An entry is applied before its proposal resolves. Meanwhile its series would count twice. */
  #prune(): void {
    if (this.#prunedIndex === this.state.appliedIndex) return;
    this.#prunedIndex = this.state.appliedIndex;
    for (const [hostId, keys] of this.#pending) {
      const applied = [...keys].filter((key) => this.#isActive(hostId, key));
      this.release(hostId, applied);
    }
  }
}

/** The start of the message about a refused series. */
export function cannotAdd(hostId: string, key: string): string {
  return `cannot add series ${key.slice(0, QUOTED_LENGTH_MAX)} of host ${JSON.stringify(hostId)}`;
}
