/**
 * Admits new series on the leader, before they are proposed. Each limit has a reserve for the senders that
 * did not fill it. Samples of active series are never refused. The series of histograms do not count here.
 */
import { Fault, Holdings, Shares } from '@ringwatch/kernel';
import { isMachineKey, KEY_BYTES_MAX, type PartitionState, type SampleSlice } from '@ringwatch/partition';
import { isPartKey, selectFloatKeys } from '@ringwatch/samples';
import { HistogramQuota } from './histogram-quota.ts';
import type { HostAdmission } from './host-owners.ts';
import { HostShares } from './host-shares.ts';
import { estimateSeriesBytes, explainBudget, type SeriesBudget } from './series-budget.ts';
import { cannotAdd, explainLimit, KEYS_LENGTH_MAX, type SeriesLimits } from './series-limits.ts';
import { SeriesOwners } from './series-owners.ts';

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
  readonly histograms: HistogramQuota;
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
    this.histograms = new HistogramQuota(state, limits, this.owners, budget);
    budget?.track(state, this.owners);
  }

  /** Call it before the series of each entry are reserved. */
  beginEntry(): void {
    this.#shares = undefined;
    this.histograms.beginEntry();
    for (const [hostId, { limit }] of this.#fullHosts)
      if (this.#countOf(hostId) < limit) this.#fullHosts.delete(hostId);
  }

  /** Call it before series are counted: an applied series counts twice until it is settled. */
  settleApplied(): void {
    if (this.#settledIndex !== this.state.appliedIndex) this.owners.settleApplied();
    this.#settledIndex = this.state.appliedIndex;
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
    if (isPartKey(key)) return this.histograms.reservePart(hostId, key);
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
    if (isPartKey(key)) return this.histograms.faultOf(excess, hostId, key);
    if (excess === 'budget') {
      const why = explainBudget(this.budget as SeriesBudget, sender);
      return new Fault('resource_exhausted', `${series}: ${why}`, { reason: 'series_budget' });
    }
    const why = explainLimit(excess, this.limits());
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
    this.settleApplied();
    const { histograms } = state.series;
    const { pendingCount, pendingKeyLength, pendingHistograms } = owners;
    const count = state.series.size + pendingCount - histograms.count - pendingHistograms.count;
    const keyLength =
      state.series.keyLength + pendingKeyLength - histograms.keyLength - pendingHistograms.keyLength;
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
      shares = new HostShares(
        limit,
        selectFloatKeys([...this.state.series.keysOf(hostId), ...proposed]),
        count,
      );
      this.#fullHosts.set(hostId, shares);
    }
    return shares.admits(key, isDerived);
  }

  #countOf(hostId: string): number {
    const all = this.state.series.countOf(hostId) + (this.owners.pendingOf(hostId)?.size ?? 0);
    return all - this.owners.countHistogramsOf(hostId);
  }
}

function describeHost({ samples, from, to }: SampleSlice, sender: string): HostAdmission {
  const kind = samples.keys.slice(from, to).some(isMachineKey) ? 'machine' : 'other';
  return { hostId: samples.hostId, sender, kind, columns: 0 };
}
