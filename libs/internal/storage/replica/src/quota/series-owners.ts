/**
 * Attributes the active series of a partition to their senders, during one term of a leader. The log does not
 * name senders, so an inherited series has no owner until its next sample arrives.
 *
 * A new series counts from the moment it is proposed, so concurrent entries cannot exceed a limit together.
 * The series of histograms count for no sender, so that they do not reduce a sender's share of floats.
 */
import { Holdings } from '@ringwatch/kernel';
import type { PartitionState, SampleSlice, SeriesTable } from '@ringwatch/partition';
import { HistogramSeries, isPartKey } from '@ringwatch/samples';

export type SeriesState = Pick<PartitionState, 'series' | 'hosts'>;

/** The owner of all series that store histograms. */
export const HISTOGRAMS = '(histograms)';

interface HostOwners {
  readonly hostId: string;
  /** By series number. */
  readonly senders: (string | undefined)[];
  ownedCount: number;
}

export class SeriesOwners {
  /** The number of proposed series, and the total length of their keys. */
  pendingCount = 0;
  pendingKeyLength = 0;
  /** The proposed series that store histograms. */
  readonly pendingHistograms = new HistogramSeries();
  readonly #pendingHistogramsByHost = new Map<string, HistogramSeries>();
  readonly #counts = new Holdings();
  readonly #keyLengths = new Holdings();
  readonly #hosts = new Map<SeriesTable, HostOwners>();
  /** The senders of the proposed series, by host and key. */
  readonly #pending = new Map<string, Map<string, string>>();
  #countedFrees = 0;

  constructor(private readonly state: SeriesState) {}

  /** The number of active and proposed series of each sender. */
  get counts(): ReadonlyMap<string, number> {
    this.#dropFreed();
    return this.#counts;
  }

  /** The total length of each sender's keys. */
  get keyLengths(): ReadonlyMap<string, number> {
    this.#dropFreed();
    return this.#keyLengths;
  }

  tableOf(hostId: string): SeriesTable | undefined {
    return this.state.series.tableOf(this.state.hosts.get(hostId));
  }

  /** The senders of a host's proposed series, by key. */
  pendingOf(hostId: string): ReadonlyMap<string, string> | undefined {
    return this.#pending.get(hostId);
  }

  /** The number of a host's active and proposed series that store histograms. */
  countHistogramsOf(hostId: string): number {
    const active = this.tableOf(hostId)?.histograms.count ?? 0;
    return active + (this.#pendingHistogramsByHost.get(hostId)?.count ?? 0);
  }

  /** Counts a new series until it is settled. */
  propose(hostId: string, key: string, sender: string): void {
    if (sender === HISTOGRAMS) this.#countPendingHistogram(hostId, key, 1);
    this.#pending.getOrInsertComputed(hostId, () => new Map<string, string>()).set(key, sender);
    this.pendingCount++;
    this.pendingKeyLength += key.length;
    this.#count(sender, key, 1);
  }

  /** Ends the proposal of series whose entry was applied or has failed. */
  settle(hostId: string, keys: Iterable<string>): void {
    const pending = this.#pending.get(hostId);
    if (pending === undefined) return;
    this.#dropFreed();
    const table = this.tableOf(hostId);
    let guess = 0;
    for (const key of keys) {
      const sender = pending.get(key);
      if (sender === undefined) continue;
      pending.delete(key);
      if (sender === HISTOGRAMS) this.#countPendingHistogram(hostId, key, -1);
      this.pendingCount--;
      this.pendingKeyLength -= key.length;
      this.#count(sender, key, -1);
      const number = table?.numberOf(key, guess);
      if (table === undefined || number === undefined) continue;
      this.#assign(this.#ownersOf(hostId, table), number, key, sender);
      guess = number + 1;
    }
    if (pending.size === 0) this.#pending.delete(hostId);
  }

  /** Settles the applied series, which would count twice until their proposal resolves. */
  settleApplied(): void {
    for (const [hostId, pending] of this.#pending) {
      const table = this.tableOf(hostId);
      const applied = [...pending.keys()].filter((key) => table?.numberOf(key) !== undefined);
      this.settle(hostId, applied);
    }
  }

  /** Assigns the series of a slice that have no owner. It skips a host whose series all have an owner. */
  claim(table: SeriesTable, { samples, from, to }: SampleSlice, sender: string): void {
    this.#dropFreed();
    const owners = this.#ownersOf(samples.hostId, table);
    let guess = 0;
    for (let i = from; i < to && owners.ownedCount < table.size; i++) {
      const key = samples.keys[i] as string;
      const number = table.numberOf(key, guess);
      if (number === undefined) continue;
      if (owners.senders[number] === undefined)
        this.#assign(owners, number, key, isPartKey(key) ? HISTOGRAMS : sender);
      guess = number + 1;
    }
  }

  #ownersOf(hostId: string, table: SeriesTable): HostOwners {
    let owners = this.#hosts.get(table);
    if (owners === undefined) {
      owners = { hostId, senders: [], ownedCount: 0 };
      this.#hosts.set(table, owners);
    }
    // An array with large holes would become a hash table.
    while (owners.senders.length < table.capacity) owners.senders.push(undefined);
    return owners;
  }

  #assign(owners: HostOwners, number: number, key: string, sender: string): void {
    // A number that was freed and reused before the recount still has its previous owner.
    const previous = owners.senders[number];
    if (previous === undefined) owners.ownedCount++;
    else this.#count(previous, key, -1);
    owners.senders[number] = sender;
    this.#count(sender, key, 1);
  }

  #countPendingHistogram(hostId: string, key: string, sign: 1 | -1): void {
    const ofHost = this.#pendingHistogramsByHost.get(hostId) ?? new HistogramSeries();
    ofHost.update(key, sign);
    this.pendingHistograms.update(key, sign);
    if (ofHost.count === 0) this.#pendingHistogramsByHost.delete(hostId);
    else this.#pendingHistogramsByHost.set(hostId, ofHost);
  }

  #count(sender: string, key: string, sign: 1 | -1): void {
    if (sender === HISTOGRAMS) return;
    this.#counts.add(sender, sign);
    this.#keyLengths.add(sender, sign * key.length);
  }

  /** Counts all series again after a trim or a deletion, because the freed keys are no longer known. */
  #dropFreed(): void {
    if (this.#countedFrees === this.state.series.frees) return;
    this.#countedFrees = this.state.series.frees;
    this.#counts.clear();
    this.#keyLengths.clear();
    for (const pending of this.#pending.values())
      for (const [key, sender] of pending) this.#count(sender, key, 1);
    for (const [table, owners] of this.#hosts) {
      if (table.size > 0 && this.tableOf(owners.hostId) === table) this.#recount(table, owners);
      else this.#hosts.delete(table);
    }
  }

  #recount(table: SeriesTable, owners: HostOwners): void {
    const { senders } = owners;
    senders.length = Math.min(senders.length, table.capacity);
    owners.ownedCount = 0;
    for (let number = 0; number < senders.length; number++) {
      const sender = senders[number];
      const key = table.keyOf(number);
      senders[number] = undefined;
      if (sender !== undefined && key !== undefined && table.isActive(number))
        this.#assign(owners, number, key, sender);
    }
  }
}
