/** The samples of a simulated store. It encodes them as pages for each response. */
import { Mask, type Tombstone } from '@ringwatch/partition';
import type { LogPosition } from '@ringwatch/replica';
import {
  encodePage,
  layOutPages,
  type HostSeries,
  type PageRange,
  type SampleCounts,
  type SampleSeries,
  type StoredPages,
} from '@ringwatch/samples';
import { SeriesFences, type Put } from './series-fences.ts';

/** A sample with its value as text, so that NaN, -0 and staleness markers compare exactly. */
export interface TextSample {
  readonly key: string;
  readonly timeMs: number;
  readonly value: string;
}

/** The time that one response covers, short enough that queries need several. */
const RESPONSE_SECONDS = 400;
const LIFETIME_SECONDS = 7_200;

export function idOf({ key, timeMs }: Omit<TextSample, 'value'>): string {
  return `${key} ${timeMs}`;
}

export function textOf(value: number, isStale: boolean): string {
  if (isStale) return 'stale';
  return Object.is(value, -0) ? '-0' : String(value);
}

export function textSamplesOf(series: readonly SampleSeries[]): TextSample[] {
  return series.flatMap(({ key, timestamps, values, stale }) =>
    Array.from(timestamps, (timeMs, i) => ({
      key,
      timeMs,
      value: textOf(values[i] as number, stale?.[i] === 1),
    })),
  );
}

function toSeries(samples: readonly TextSample[]): SampleSeries[] {
  const byKey = new Map(samples.map(({ key }): [string, TextSample[]] => [key, []]));
  for (const sample of samples.toSorted((a, b) => a.timeMs - b.timeMs)) byKey.get(sample.key)?.push(sample);
  return Array.from(byKey, ([key, own]) => ({
    key,
    timestamps: Float64Array.from(own, ({ timeMs }) => timeMs),
    values: Float64Array.from(own, ({ value }) => Number(value)),
    stale: Uint8Array.from(own, ({ value }) => Number(value === 'stale')),
  }));
}

export class SimulatedPages {
  /** By host and {@link idOf}. */
  readonly hosts = new Map<string, Map<string, TextSample>>();
  /** The id of every sample ever written, including lost and deleted ones. Keys name their host. */
  readonly taken = new Set<string>();
  /** The log indexes of each host's last deletion and last write. */
  readonly #deleted = new Map<string, number>();
  readonly #written = new Map<string, number>();

  readonly #fences: SeriesFences;

  constructor(private readonly put: Put) {
    this.#fences = new SeriesFences(put);
  }

  write(hosts: readonly HostSeries[], logged: LogPosition | undefined): SampleCounts {
    const counts = { written: 0, duplicates: 0, conflicts: 0, expired: 0 };
    for (const { hostId, series } of hosts) {
      this.#fences.check(hostId, logged);
      const samples = textSamplesOf(series);
      for (const sample of samples) this.taken.add(idOf(sample));
      if (logged !== undefined && logged.index <= (this.#deleted.get(hostId) ?? 0)) {
        counts.expired += samples.length;
        continue;
      }
      if (logged !== undefined && logged.index > (this.#written.get(hostId) ?? 0))
        this.put(this.#written, hostId, logged.index);
      if (!this.hosts.has(hostId)) this.put(this.hosts, hostId, new Map());
      const stored = this.hosts.get(hostId) as Map<string, TextSample>;
      for (const sample of samples) {
        const known = stored.get(idOf(sample));
        if (known === undefined) this.put(stored, idOf(sample), sample);
        counts[known === undefined ? 'written' : known.value === sample.value ? 'duplicates' : 'conflicts']++;
      }
    }
    return counts;
  }

  /** @param position undefined for a local store, which receives no delayed commands. */
  forget(hostIds: readonly string[], position: LogPosition | undefined): void {
    for (const hostId of hostIds) {
      if (position !== undefined) {
        const last = Math.max(this.#deleted.get(hostId) ?? 0, this.#written.get(hostId) ?? 0);
        if (position.index < last) continue;
        this.put(this.#deleted, hostId, position.index);
      }
      this.put(this.hosts, hostId, undefined);
    }
  }

  /** @param step undefined for a local store. */
  deleteSeries(tombstones: readonly Tombstone[], step: LogPosition | undefined): void {
    for (const hostId of this.#fences.raise(tombstones, step)) {
      const mask = Mask.of(tombstones, hostId, 'imported');
      const stored = this.hosts.get(hostId) ?? new Map<string, TextSample>();
      for (const [id, { key, timeMs }] of stored)
        if (mask?.deletedTimesOf(key)?.(timeMs)) this.put(stored, id, undefined);
    }
  }

  pages(hostId: string, { start, end }: PageRange): StoredPages {
    const until = Math.min(end, start + RESPONSE_SECONDS);
    const samples = [...(this.hosts.get(hostId)?.values() ?? [])].filter(
      ({ timeMs }) => timeMs / 1_000 >= start && timeMs / 1_000 < until,
    );
    const tables = samples.length === 0 ? [] : layOutPages(toSeries(samples));
    const pages = Array.from(tables, (table) => encodePage(table, LIFETIME_SECONDS));
    return { pages, unreadable: [], nextStart: until < end ? until : undefined };
  }

  clear(): void {
    for (const map of [this.hosts, this.#deleted, this.#written, this.#fences]) map.clear();
  }
}
