/**
 * Bounds the memory of a broker's active series, report schemas and hosts. Only admission consults the
 * budget: a committed entry is always applied, so replicas with different budgets stay equal.
 *
 * A follower cannot refuse series, and a leader knows only the senders of its own partitions. Brokers
 * therefore exchange their {@link SeriesUsage}, and all apply the budget of the fullest broker.
 *
 * The shares of senders ignore the series of histograms, which histogram-quota.ts admits.
 */
import { Holdings, Shares, type Clock } from '@ringwatch/kernel';
import type { PartitionState } from '@ringwatch/partition';
import { HostOwners, type HostState } from './host-owners.ts';
import { SchemaOwners, type SchemaState } from './schema-owners.ts';
import type { SeriesOwners } from './series-owners.ts';

/** Resident memory, including garbage and the buffers of flushes and snapshots, but not the head. */
const BYTES_PER_SERIES = 500;
const BYTES_PER_KEY_CHARACTER = 5;
/** Per byte of a schema's keys. Flushes, summaries and queries also hold the keys of an active schema. */
const SCHEMA_FACTOR = { active: 12, dormant: 2 };
/** The number of senders that a broker reports to its peers. */
export const REPORTED_SENDERS_MAX = 10;

/** All sizes are estimates, in bytes. */
export interface SeriesUsage {
  readonly budgetBytes: number;
  /** The series of all replicas on the broker. */
  readonly usedBytes: number;
  /** The part of `usedBytes` that stores native histograms. */
  readonly histogramBytes?: number | undefined;
  /** The led floats minus the admitted floats. Its sum over all brokers has no known sender. */
  readonly unownedBytes: number;
  /** The largest senders of the series that the broker admitted, largest first. */
  readonly senders: readonly (readonly [sender: string, bytes: number])[];
}

export type BrokerUsage = Pick<SeriesUsage, 'budgetBytes' | 'usedBytes' | 'histogramBytes'>;

export interface SeriesBudgetOptions {
  readonly clock: Pick<Clock, 'nowMs' | 'monotonicMs'>;
  readonly budgetBytes: number;
  readonly replicas: () => Iterable<{ readonly state: PartitionState; readonly isLeading: boolean }>;
  /** The latest usage of each running peer. */
  readonly peers: () => readonly SeriesUsage[];
}

export function estimateSeriesBytes(count: number, keyLength: number): number {
  return count * BYTES_PER_SERIES + keyLength * BYTES_PER_KEY_CHARACTER;
}

export function estimateSchemaBytes(keyBytes: number): number {
  return keyBytes * SCHEMA_FACTOR.active;
}

export class SeriesBudget {
  readonly #owners = new WeakMap<PartitionState, SeriesOwners>();
  readonly #schemaOwners = new WeakMap<SchemaState, SchemaOwners>();
  readonly #hostOwners = new WeakMap<HostState, HostOwners>();

  constructor(private readonly options: SeriesBudgetOptions) {}

  get usage(): SeriesUsage {
    const holdings = this.#readOwnHoldings();
    const unownedBytes = this.#measureLed() - holdings.total;
    const senders = [...holdings].sort(([, a], [, b]) => b - a).slice(0, REPORTED_SENDERS_MAX);
    const { budgetBytes, usedBytes, histogramBytes } = this.#measureAll();
    return { budgetBytes, usedBytes, histogramBytes, unownedBytes, senders };
  }

  /** The usage of this broker and of its peers. */
  get brokers(): readonly BrokerUsage[] {
    return [this.#measureAll(), ...this.options.peers()];
  }

  /** The broker that uses the largest fraction of its budget, without histograms. */
  get fullest(): Pick<SeriesUsage, 'budgetBytes' | 'usedBytes'> {
    return this.brokers
      .map(({ budgetBytes, usedBytes, histogramBytes = 0 }) => ({
        budgetBytes,
        usedBytes: usedBytes - histogramBytes,
      }))
      .reduce((a, b) => (b.usedBytes / b.budgetBytes > a.usedBytes / a.budgetBytes ? b : a));
  }

  /** Registers the attribution of a new leader. */
  track(state: PartitionState, owners: SeriesOwners): void {
    this.#owners.set(state, owners);
  }

  schemaOwnersOf(state: SchemaState): SchemaOwners {
    const owners = this.#schemaOwners.getOrInsertComputed(state, () => new SchemaOwners(state));
    return owners;
  }

  hostOwnersOf(state: HostState): HostOwners {
    let owners = this.#hostOwners.get(state);
    if (owners === undefined) {
      owners = new HostOwners(state, this.options.clock);
      this.#hostOwners.set(state, owners);
    }
    return owners;
  }

  /** Whether every replica on this broker would admit a new machine of the sender in this hour. */
  hasHostQuota(sender: string): boolean {
    for (const { state } of this.options.replicas())
      if (!this.hostOwnersOf(state).hasQuota(sender, 'machine')) return false;
    return true;
  }

  openShares(): Shares {
    const { budgetBytes, usedBytes } = this.fullest;
    return new Shares(budgetBytes, usedBytes, () => this.readHoldings());
  }

  /** The bytes of each sender in the whole cluster. */
  readHoldings(): Holdings {
    const holdings = this.#readOwnHoldings();
    let unownedBytes = this.#measureLed() - holdings.total;
    for (const peer of this.options.peers()) {
      holdings.addAll(peer.senders);
      unownedBytes += peer.unownedBytes;
    }
    return holdings.fillTo(holdings.total + unownedBytes);
  }

  #readOwnHoldings(): Holdings {
    const holdings = new Holdings();
    for (const { state, isLeading } of this.options.replicas()) {
      holdings.addAll(this.hostOwnersOf(state).holdings);
      for (const [sender, bytes] of this.schemaOwnersOf(state).bytes)
        holdings.add(sender, estimateSchemaBytes(bytes));
      const owners = this.#owners.get(state);
      if (!isLeading || owners === undefined) continue;
      for (const [sender, count] of owners.counts)
        holdings.add(sender, estimateSeriesBytes(count, owners.keyLengths.get(sender) ?? 0));
    }
    return holdings;
  }

  #measureAll(): BrokerUsage {
    let usedBytes = 0;
    let histogramBytes = 0;
    for (const { state } of this.options.replicas()) {
      usedBytes += this.#measure(state);
      histogramBytes += this.#measureHistograms(state);
    }
    return { budgetBytes: this.options.budgetBytes, usedBytes, histogramBytes };
  }

  /** Without histograms. */
  #measureLed(): number {
    let bytes = 0;
    for (const { state, isLeading } of this.options.replicas())
      if (isLeading) bytes += this.#measure(state) - this.#measureHistograms(state);
    return bytes;
  }

  #measureHistograms(state: PartitionState): number {
    const active = state.series.histograms;
    const { count = 0, keyLength = 0 } = this.#owners.get(state)?.pendingHistograms ?? {};
    return estimateSeriesBytes(active.count + count, active.keyLength + keyLength);
  }

  #measure(state: PartitionState): number {
    const { series, schemas } = state;
    const { pendingCount = 0, pendingKeyLength = 0 } = this.#owners.get(state) ?? {};
    const activeKeyBytes = schemas.bytes - schemas.dormantBytes + this.schemaOwnersOf(state).pendingBytes;
    const schemaBytes = estimateSchemaBytes(activeKeyBytes) + schemas.dormantBytes * SCHEMA_FACTOR.dormant;
    const seriesBytes = estimateSeriesBytes(series.size + pendingCount, series.keyLength + pendingKeyLength);
    return schemaBytes + seriesBytes + this.hostOwnersOf(state).bytes;
  }
}

/** The cause and the remedy of a refusal by the budget. */
export function explainBudget(budget: SeriesBudget, sender: string): string {
  const mebibytes = Math.ceil(budget.fullest.budgetBytes / 2 ** 20);
  return (
    `series and hosts fill a broker's budget of ${mebibytes} MiB, and sender ${sender} exceeds its share; ` +
    'drop series at the sender, or give the brokers more memory with --memory-bytes (RINGWATCH_MEMORY_BYTES)'
  );
}
