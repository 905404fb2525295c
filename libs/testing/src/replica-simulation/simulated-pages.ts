/** The samples of a simulated store. Its pages are JSON, because a replica never decodes a page. */
import type { LogPosition } from '@ringwatch/replica';
import type { HostSeries, PageRange, SampleCounts, SampleSeries, StoredPages } from '@ringwatch/samples';

/** A sample with its value as text, so that NaN, -0 and staleness markers compare exactly. */
export interface TextSample {
  readonly key: string;
  readonly timeMs: number;
  readonly value: string;
}

/** Changes a map in a way that a failover can undo. */
type Put = <T>(map: Map<string, T>, key: string, value: T | undefined) => void;

/** The time that one response covers, short enough that queries need several. */
const RESPONSE_SECONDS = 400;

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

export function readSimulatedPage(bytes: Uint8Array): TextSample[] {
  return JSON.parse(Buffer.from(bytes).toString()) as TextSample[];
}

export class SimulatedPages {
  /** By host and {@link idOf}. */
  readonly hosts = new Map<string, Map<string, TextSample>>();
  /** The id of every sample ever written, including lost and deleted ones. Keys name their host. */
  readonly taken = new Set<string>();
  /** The log indexes of each host's last deletion and last write. */
  readonly #deleted = new Map<string, number>();
  readonly #written = new Map<string, number>();

  constructor(private readonly put: Put) {}

  write(hosts: readonly HostSeries[], logged: LogPosition | undefined): SampleCounts {
    const counts = { written: 0, duplicates: 0, conflicts: 0, expired: 0 };
    for (const { hostId, series } of hosts) {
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

  pages(hostId: string, { start, end }: PageRange): StoredPages {
    const until = Math.min(end, start + RESPONSE_SECONDS);
    const samples = [...(this.hosts.get(hostId)?.values() ?? [])].filter(
      ({ timeMs }) => timeMs / 1_000 >= start && timeMs / 1_000 < until,
    );
    const schema = { hash: '', keys: [...new Set(samples.map(({ key }) => key))] };
    const bytes = Buffer.from(JSON.stringify(samples));
    const page = { schema, firstMs: start * 1_000, lastMs: until * 1_000, bytes };
    return { pages: [page], unreadable: [], nextStart: until < end ? until : undefined };
  }

  clear(): void {
    for (const map of [this.hosts, this.#deleted, this.#written]) map.clear();
  }
}
