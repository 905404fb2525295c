/**
 * The expected samples, built from the first replica to apply each entry. The other replicas must decode the
 * same samples and keep the same active series.
 */
import {
  dataIndexOf,
  gatherSeries,
  ReportStatus,
  type AppliedEntry,
  type DeleteSeries,
  type PartitionState,
  type SeriesTable,
} from '@ringwatch/partition';
import { deletedHosts, type FlushMark } from '@ringwatch/replica';
import { deletedPrefixOf } from './series-deletions.ts';
import { idOf, textSamplesOf, type SimulatedPages, type TextSample } from './simulated-pages.ts';

interface KeptSample extends TextSample {
  readonly hostId: string;
  /** The values that were logged later for the same series and timestamp. */
  readonly others: string[];
  /** The entry that first logged or last copied the sample, and the tier that must have it since then. */
  index: number;
  tier: string | undefined;
}

interface LoggedSample extends TextSample {
  readonly hostId: string;
}

const LOOKBACK_MS = 300_000;

export class SampleTruth {
  /** By host and {@link idOf}. */
  readonly hosts = new Map<string, Map<string, KeptSample>>();
  /** Every value that a host has sent, as its id and value. */
  readonly sent = new Set<string>();
  /** For each host, the entry that last deleted it. */
  readonly deletedAt = new Map<string, number>();
  /** The samples that series deletions have removed, in that order. */
  readonly deleted: LoggedSample[] = [];
  readonly counts = { samples: 0, outdatedGroups: 0, carriedSamples: 0, freedSeries: 0, deletedSamples: 0 };
  /** Increases whenever the expected samples change. */
  revision = 0;
  /** By host and key, the last entry that used the series. */
  readonly #active = new Map<string, Map<string, number>>();
  /** By host, the time of its newest sample. */
  readonly #lastMs = new Map<string, number>();
  /** By their index. */
  readonly #seriesDeletions = new Map<number, DeleteSeries>();
  readonly #digests = new Map<number, string>();
  #retained: KeptSample[] = [];

  /** @returns the first violation, if any. */
  applied(applied: AppliedEntry, state: PartitionState): string | undefined {
    const { index, entry, statuses } = applied;
    if (!['samples', 'trim', 'forget', 'delete-series'].includes(entry.kind)) return undefined;
    const samples = samplesOf(applied, state);
    const digest = JSON.stringify([
      samples,
      state.series.size,
      state.series.trimmedUntil,
      state.metadata.size,
    ]);
    const known = this.#digests.get(index);
    if (known !== undefined) return known === digest ? undefined : `entry ${index} has different samples`;
    this.#digests.set(index, digest);
    if (entry.kind === 'trim') this.#free(state.firstIndex);
    for (const hostId of deletedHosts(applied)) {
      this.revision++;
      this.hosts.delete(hostId);
      this.#active.delete(hostId);
      this.#lastMs.delete(hostId);
      this.deletedAt.set(hostId, index);
    }
    if (entry.kind === 'delete-series') this.#deleteSeries(index, entry.body);
    if (entry.kind === 'samples') {
      this.counts.outdatedGroups += statuses.filter((status) => status === ReportStatus.schemaLost).length;
      for (const sample of samples) {
        if (!this.sent.has(`${idOf(sample)} ${sample.value}`))
          return `entry ${index} has ${idOf(sample)} = ${sample.value}, which was never sent`;
        const tier = state.routes.sampleTierAt(sample.hostId, index);
        const isCopy = entry.block.copiedFrom > 0;
        this.#use(sample, index, isCopy);
        if (this.isDeletedSince(dataIndexOf(applied), sample)) continue;
        const wrong = this.#keep(sample, index, tier, isCopy);
        if (wrong !== undefined) return wrong;
      }
    }
    const active = [...this.#active.values()].reduce((sum, { size }) => sum + size, 0);
    return active === state.series.size ? undefined : `${state.series.size} series are active, not ${active}`;
  }

  /** Whether a series deletion after `index` covers the sample. */
  isDeletedSince(index: number, sample: Omit<LoggedSample, 'value'>): boolean {
    return [...this.#seriesDeletions].some(([at, deletion]) => at > index && covers(deletion, sample));
  }

  /** Whether a marker follows a deletion, and ends no sample that was logged up to `index`. */
  isLoneMarker(index: number, marker: Omit<LoggedSample, 'value'>): boolean {
    const { hostId, key, timeMs } = marker;
    const isDeleted = [...this.#seriesDeletions.values()].some((one) =>
      covers(one, { ...marker, timeMs: one.startMs }),
    );
    const isEnded = (kept: KeptSample): boolean =>
      kept.key === key && kept.index <= index && kept.timeMs < timeMs && kept.timeMs >= timeMs - LOOKBACK_MS;
    return (
      (isDeleted || this.deletedAt.has(hostId)) &&
      ![...(this.hosts.get(hostId)?.values() ?? [])].some(isEnded)
    );
  }

  #deleteSeries(index: number, deletion: DeleteSeries): void {
    this.revision++;
    this.#seriesDeletions.set(index, deletion);
    for (const [hostId, samples] of this.hosts) {
      for (const [id, kept] of samples)
        if (covers(deletion, kept) && samples.delete(id))
          this.counts.deletedSamples = this.deleted.push(kept);
      const timeMs = this.#lastMs.get(hostId) ?? 0;
      const active = this.#active.get(hostId);
      for (const key of active?.keys() ?? [])
        if (covers(deletion, { hostId, key, timeMs })) active?.delete(key);
    }
  }

  /** A copy keeps a series active, but does not make a deleted series active again. */
  #use({ hostId, key, timeMs }: LoggedSample, index: number, isCopy: boolean): void {
    const active = this.#active.get(hostId) ?? new Map<string, number>();
    this.#active.set(hostId, active);
    if (!isCopy || active.has(key)) active.set(key, index);
    if (!isCopy) this.#lastMs.set(hostId, Math.max(timeMs, this.#lastMs.get(hostId) ?? 0));
  }

  #keep(sample: LoggedSample, index: number, tier: string | undefined, isCopy: boolean): string | undefined {
    const { hostId, value } = sample;
    const samples = this.hosts.get(hostId) ?? new Map<string, KeptSample>();
    this.hosts.set(hostId, samples);
    const known = samples.get(idOf(sample));
    if (isCopy) {
      if (known === undefined) return `entry ${index} revives ${idOf(sample)}`;
      this.counts.carriedSamples++;
      Object.assign(known, { index, tier });
    } else if (known === undefined) {
      const kept = { ...sample, others: [], index, tier };
      samples.set(idOf(sample), kept);
      this.#retained.push(kept);
      this.counts.samples++;
    } else known.others.push(value);
    this.revision++;
    return undefined;
  }

  #free(firstIndex: number): void {
    for (const series of this.#active.values())
      for (const [key, index] of series)
        if (index < firstIndex && series.delete(key)) this.counts.freedSeries++;
  }

  /** Returns a violation if a sample before `firstIndex` was trimmed without reaching its shared tier. */
  trimmed(firstIndex: number, storeOf: (tier: string) => SimulatedPages): string | undefined {
    const gone = this.#retained.filter(({ index }) => index < firstIndex);
    this.#retained = this.#retained.filter(({ index }) => index >= firstIndex);
    for (const kept of gone) {
      const { hostId, index, tier } = kept;
      if (this.hosts.get(hostId)?.get(idOf(kept)) !== kept) continue;
      if (tier === undefined || !storeOf(tier).taken.has(idOf(kept)))
        return `entry ${index} is trimmed, and ${tier ?? 'the store'} never had ${idOf(kept)}`;
    }
    return undefined;
  }

  /**
   * Returns a violation if a store lacks a sample that `mark` counts as flushed, or has one whose deletion it
   * counts as flushed. `tier` is undefined for a local store, which holds all samples.
   */
  compareStore(store: SimulatedPages, tier: string | undefined, mark: FlushMark): string | undefined {
    const { flushed, lostUntil = -Infinity } = mark;
    for (const [hostId, samples] of this.hosts) {
      for (const [id, kept] of samples) {
        const isDue = kept.index <= flushed && kept.timeMs / 1_000 > lostUntil;
        if (isDue && (tier ?? kept.tier) === kept.tier && store.hosts.get(hostId)?.has(id) !== true)
          return `the store lacks ${id}, entry ${kept.index} of ${flushed}`;
      }
    }
    for (const [hostId, index] of this.deletedAt) {
      for (const [id, sample] of index > flushed ? [] : (store.hosts.get(hostId) ?? []))
        if (this.hosts.get(hostId)?.has(id) !== true && !this.isDeletedSince(index, { hostId, ...sample }))
          return `the store has ${id}, deleted by entry ${index}`;
    }
    return undefined;
  }

  /** Returns a violation if a store that has applied all series deletions has a deleted sample. */
  undeleted(store: SimulatedPages, { flushed }: FlushMark): string | undefined {
    for (const [hostId, samples] of store.hosts)
      for (const [id, sample] of (this.deletedAt.get(hostId) ?? 0) > flushed ? [] : samples)
        if (this.hosts.get(hostId)?.has(id) !== true && this.isDeletedSince(0, { hostId, ...sample }))
          return `the store has the deleted sample ${id}`;
    return undefined;
  }

  /**
   * Checks the result of a query, given by {@link idOf}.
   * @param isOrdered false if copies or route changes may have let a later value of a timestamp win.
   */
  compare(
    hostId: string,
    isWanted: (sample: TextSample) => boolean,
    result: ReadonlyMap<string, string>,
    isOrdered: boolean,
  ): string | undefined {
    const wanted = [...(this.hosts.get(hostId) ?? [])].filter(([, sample]) => isWanted(sample));
    for (const [id, { value, others, index }] of wanted) {
      const found = result.get(id);
      if (found === undefined) return `${id}, entry ${index}, is missing`;
      if (found !== value && (isOrdered || !others.includes(found))) return `${id} is ${found}, not ${value}`;
    }
    return result.size > wanted.length
      ? `${hostId} has ${result.size} samples, not ${wanted.length}`
      : undefined;
  }
}

function covers(deletion: DeleteSeries, { hostId, key, timeMs }: Omit<LoggedSample, 'value'>): boolean {
  const prefix = deletedPrefixOf(deletion, 'imported', hostId, timeMs);
  return prefix !== undefined && key.startsWith(prefix);
}

function samplesOf({ entry, statuses }: AppliedEntry, state: PartitionState): LoggedSample[] {
  if (entry.kind !== 'samples') return [];
  return entry.block.groups().flatMap((group, i) => {
    if (statuses[i] !== ReportStatus.accepted) return [];
    const { hostId } = group;
    const table = state.series.tableOf(state.hosts.get(hostId)) as SeriesTable;
    return textSamplesOf(gatherSeries([group], table)).map((sample) => ({ hostId, ...sample }));
  });
}
