/**
 * Admits new series on the leader, before they are proposed. Each limit has a reserve for the senders that
 * did not fill it. Samples of active series are never refused.
 */
import { Fault } from '@ringwatch/kernel';
import { Holdings, Shares } from '@ringwatch/kernel/internal/shares';
import type { Limits } from '@ringwatch/metrics';
import type { PartitionState } from '@ringwatch/partition';
import { isMachineKey, KEY_BYTES_MAX, type SampleSlice } from '@ringwatch/partition/internal';
import type { HostAdmission } from './host-owners.ts';
import { HostShares } from './host-shares.ts';
import { estimateSeriesBytes, explainBudget, type SeriesBudget } from './series-budget.ts';
import { SeriesOwners } from './series-owners.ts';

export type SeriesLimits = Required<Pick<Limits, 'seriesPerHostMax' | 'seriesPerPartitionMax'>>;

/** The total length of a partition's active keys. */
const KEYS_LENGTH_MAX = 512 * 2 ** 20;
const QUOTED_LENGTH_MAX = 200;

type Excess = keyof SeriesLimits | 'keys' | 'key' | 'budget';

export interface SeriesOrigin {
  readonly hostId: string;
  readonly sender: string;
  readonly isDerived: boolean;
}

interface SenderShares {
  readonly count: Shares;
  readonly keyLength: Shares;
  readonly budget: Shares | undefined;
}

export class SeriesQuota {
  readonly owners: SeriesOwners;
  /** Opened by the first new series of each entry. */
  #shares: SenderShares | undefined;
  /** The hosts at their limit. Counting their series is costly, so it is repeated only after a change. */
  readonly #fullHosts = new Map<string, HostShares>();
  #settledIndex = 0;

  constructor(
    private readonly state: PartitionState,
    private readonly limits: () => SeriesLimits,
    private readonly budget: SeriesBudget | undefined,
  ) {
    this.owners = new SeriesOwners(state);
    budget?.track(state, this.owners);
  }

  /** Call it before the series of each entry are reserved. */
  beginEntry(): void {
    this.#shares = undefined;
    for (const [hostId, { limit }] of this.#fullHosts)
      if (this.#countOf(hostId) < limit) this.#fullHosts.delete(hostId);
  }

  /** Returns false if the slice would create a host beyond the sender's share of the hourly quota. */
  admitsHost(slice: SampleSlice, sender: string): boolean {
    if (this.state.hosts.get(slice.samples.hostId) !== undefined) return true;
    return this.budget?.hostOwnersOf(this.state).fitsQuota(describeHost(slice, sender)) ?? true;
  }

  /** Counts the host of a slice that has new series, unless the host is already active. */
  chargeHost(slice: SampleSlice, sender: string): void {
    const hosts = this.budget?.hostOwnersOf(this.state);
    const growth = hosts?.claim(slice.samples.hostId, 0) ?? 0;
    if (growth === 0) return;
    hosts?.admit(describeHost(slice, sender), growth);
    this.#shares?.budget?.charge(sender, growth);
  }

  /** Whether the series is active, or a proposed entry has it. */
  isCounted(hostId: string, key: string): boolean {
    const isActive = this.owners.tableOf(hostId)?.numberOf(key) !== undefined;
    const isProposed = this.owners.pendingOf(hostId)?.has(key) ?? false;
    return isActive || isProposed;
  }

  /** Counts a series until {@link owners} settles it. Returns the limit that it would exceed, if any. */
  reserve(origin: SeriesOrigin, key: string): Excess | undefined {
    const { hostId, sender } = origin;
    if (this.isCounted(hostId, key)) return undefined;
    this.#shares ??= this.#openShares();
    const excess = this.#findExcess(this.#shares, origin, key);
    if (excess !== undefined) return excess;
    this.owners.propose(hostId, key, sender);
    this.#shares.count.charge(sender, 1);
    this.#shares.keyLength.charge(sender, key.length);
    this.#shares.budget?.charge(sender, estimateSeriesBytes(1, key.length));
    this.#fullHosts.get(hostId)?.charge(key);
    return undefined;
  }

  /** Returns the fault for a series that {@link reserve} refused. */
  faultOf(excess: Excess, { hostId, sender }: SeriesOrigin, key: string): Fault {
    const series = cannotAdd(hostId, key);
    if (excess === 'key')
      return new Fault('invalid_argument', `${series}: its key exceeds ${KEY_BYTES_MAX} bytes; shorten it`);
    if (excess === 'budget') {
      const why = explainBudget(this.budget as SeriesBudget, sender);
      return new Fault('resource_exhausted', `${series}: ${why}`, { reason: 'series_budget' });
    }
    const owner = excess === 'seriesPerHostMax' ? 'the host' : 'its partition';
    const why =
      excess === 'keys'
        ? `the keys of its partition's active series exceed ${KEYS_LENGTH_MAX / 2 ** 20} MiB; drop labels`
        : `${owner} has reached the limit of ${this.limits()[excess]} active series; ` +
          `drop series at the sender or raise limits.${excess}`;
    return new Fault('resource_exhausted', `${series}: ${why}`, { reason: 'series_limit' });
  }

  #findExcess(shares: SenderShares, origin: SeriesOrigin, key: string): Excess | undefined {
    if (key.length * 3 > KEY_BYTES_MAX && Buffer.byteLength(key) > KEY_BYTES_MAX) return 'key';
    if (!this.#hostAdmits(origin, key)) return 'seriesPerHostMax';
    if (!shares.count.admits(origin.sender)) return 'seriesPerPartitionMax';
    if (!shares.keyLength.admits(origin.sender)) return 'keys';
    const isInBudget = shares.budget?.admits(origin.sender) ?? true;
    return isInBudget ? undefined : 'budget';
  }

  #openShares(): SenderShares {
    const { owners, state } = this;
    if (this.#settledIndex !== state.appliedIndex) owners.settleApplied();
    this.#settledIndex = state.appliedIndex;
    const count = state.series.size + owners.pendingCount;
    const keyLength = state.series.keyLength + owners.pendingKeyLength;
    const readCounts = (): Holdings => new Holdings(owners.counts).fillTo(count);
    const readKeyLengths = (): Holdings => new Holdings(owners.keyLengths).fillTo(keyLength);
    return {
      count: new Shares(this.limits().seriesPerPartitionMax, count, readCounts),
      keyLength: new Shares(KEYS_LENGTH_MAX, keyLength, readKeyLengths),
      budget: this.budget?.openShares(),
    };
  }

  #hostAdmits({ hostId, isDerived }: SeriesOrigin, key: string): boolean {
    const limit = this.limits().seriesPerHostMax;
    const count = this.#countOf(hostId);
    if (count < limit) return true;
    let shares = this.#fullHosts.get(hostId);
    if (shares?.size !== count || shares.limit !== limit) {
      const proposed = this.owners.pendingOf(hostId)?.keys() ?? [];
      shares = new HostShares(limit, [...this.state.series.keysOf(hostId), ...proposed]);
      this.#fullHosts.set(hostId, shares);
    }
    return shares.admits(key, isDerived);
  }

  #countOf(hostId: string): number {
    return this.state.series.countOf(hostId) + (this.owners.pendingOf(hostId)?.size ?? 0);
  }
}

function describeHost({ samples, from, to }: SampleSlice, sender: string): HostAdmission {
  const kind = samples.keys.slice(from, to).some(isMachineKey) ? 'machine' : 'other';
  return { hostId: samples.hostId, sender, kind, columns: 0 };
}

/** The start of the message about a refused series. */
export function cannotAdd(hostId: string, key: string): string {
  return `cannot add series ${key.slice(0, QUOTED_LENGTH_MAX)} of host ${JSON.stringify(hostId)}`;
}
