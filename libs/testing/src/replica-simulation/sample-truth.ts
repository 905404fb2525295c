/**
 * The expected samples, built from the first replica to apply each entry. The other replicas must decode the
 * same samples and keep the same active series.
 */
import { ReportStatus, type AppliedEntry, type PartitionState } from '@ringwatch/partition';
import { gatherSeries, type SeriesTable } from '@ringwatch/partition/internal';
import { deletedHosts, type FlushMark } from '@ringwatch/replica';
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

export class SampleTruth {
  /** By host and {@link idOf}. */
  readonly hosts = new Map<string, Map<string, KeptSample>>();
  /** Every value that a host has sent, as its id and value. */
  readonly sent = new Set<string>();
  /** For each host, the entry that last deleted it. */
  readonly deletedAt = new Map<string, number>();
  readonly counts = { samples: 0, outdatedGroups: 0, carriedSamples: 0, freedSeries: 0 };
  /** Increases whenever the expected samples change. */
  revision = 0;
  /** By host and key, the last entry that used the series. */
  readonly #active = new Map<string, Map<string, number>>();
  readonly #digests = new Map<number, string>();
  #retained: KeptSample[] = [];

  /** @returns the first violation, if any. */
  applied(applied: AppliedEntry, state: PartitionState): string | undefined {
    const { index, entry, statuses } = applied;
    if (entry.kind !== 'samples' && entry.kind !== 'trim' && entry.kind !== 'forget') return undefined;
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
      this.deletedAt.set(hostId, index);
    }
    if (entry.kind === 'samples') {
      this.counts.outdatedGroups += statuses.filter((status) => status === ReportStatus.schemaLost).length;
      for (const sample of samples) {
        if (!this.sent.has(`${idOf(sample)} ${sample.value}`))
          return `entry ${index} has ${idOf(sample)} = ${sample.value}, which was never sent`;
        const tier = state.routes.sampleTierAt(sample.hostId, index);
        const wrong = this.#keep(sample, index, tier, entry.block.copiedFrom > 0);
        if (wrong !== undefined) return wrong;
      }
    }
    const active = [...this.#active.values()].reduce((sum, { size }) => sum + size, 0);
    return active === state.series.size ? undefined : `${state.series.size} series are active, not ${active}`;
  }

  #keep(sample: LoggedSample, index: number, tier: string | undefined, isCopy: boolean): string | undefined {
    const { hostId, key, value } = sample;
    this.#active.set(hostId, (this.#active.get(hostId) ?? new Map<string, number>()).set(key, index));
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
      for (const id of index > flushed ? [] : (store.hosts.get(hostId)?.keys() ?? []))
        if (this.hosts.get(hostId)?.has(id) !== true) return `the store has ${id}, deleted by entry ${index}`;
    }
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

function samplesOf({ entry, statuses }: AppliedEntry, state: PartitionState): LoggedSample[] {
  if (entry.kind !== 'samples') return [];
  return entry.block.groups().flatMap((group, i) => {
    if (statuses[i] !== ReportStatus.accepted) return [];
    const { hostId } = group;
    const table = state.series.tableOf(state.hosts.get(hostId)) as SeriesTable;
    return textSamplesOf(gatherSeries([group], table)).map((sample) => ({ hostId, ...sample }));
  });
}
