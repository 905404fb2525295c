/**
 * Selects the cumulative points that get a sample of 0 at their start time, so that their first increment
 * counts.
 *
 * 1. A broker writes the zero of a series and start time once. Repeating it is harmless, because its
 *    timestamp and value are the same, so brokers share nothing and may clear their record.
 * 2. A zero counts as written only after its request has succeeded, so a retry writes it again.
 * 3. A zero that the write path would refuse is omitted.
 * 4. A zero is omitted if the series has a sample between the start and the point. That sample may come from
 *    the process' predecessor, whose whole total would count again after a zero.
 */
import { formatSeriesKey, parseSeriesKey } from '@ringwatch/metrics';
import type { SampleLine } from '@ringwatch/samples';
import { toMs, type Total } from './point-samples.ts';

/** The record holds about 150,000 series. */
const RECORD_CHARS_MAX = 32_000_000;
/** Stands for the memory of an entry besides its text. */
const ENTRY_CHARS = 50;
/** A predecessor that outlives a start exports within PromQL's lookback. */
const OVERLAP_MS = 300_000;
/** Further hosts get their zeros without a read. */
const READS_IN_FLIGHT_MAX = 16;

/** Returns whether the write path accepts a sample of a host at this time. */
export type AcceptsTime = (hostId: string, timeMs: number) => boolean;

/** Both ends are inclusive. */
export interface SampleSelection {
  readonly hostId: string;
  readonly selector: string;
  readonly startMs: number;
  readonly endMs: number;
}

/** Returns stored samples. It returns none if they cannot be read quickly. */
export type ReadSamples = (selection: SampleSelection) => Promise<readonly SampleLine[]>;

export function formatStart({ startNs, key }: Total): string {
  return `${startNs} ${key}`;
}

export class StartZeros {
  readonly #written = new Set<string>();
  #chars = 0;
  #reads = 0;

  constructor(
    private readonly acceptsTime: AcceptsTime,
    private readonly readSamples: ReadSamples,
  ) {}

  isDue(total: Total): boolean {
    const { hostId, startNs, timeMs } = total;
    if (this.#written.has(formatStart(total))) return false;
    return this.acceptsTime(hostId, toMs(startNs)) && this.acceptsTime(hostId, timeMs);
  }

  /** Returns the starts of rule 4, as {@link formatStart} spells them. */
  async findPreceded(starts: readonly Total[]): Promise<Set<string>> {
    const byHost = Map.groupBy(starts, ({ hostId }) => hostId);
    const found = await Promise.all(Array.from(byHost, ([hostId, own]) => this.#findInHost(hostId, own)));
    return new Set(found.flat().map(formatStart));
  }

  /** Records that all samples of a request are stored. */
  commit(starts: readonly Total[]): void {
    for (const id of starts.map(formatStart)) {
      if (this.#chars > RECORD_CHARS_MAX) {
        this.#written.clear();
        this.#chars = 0;
      }
      this.#written.add(id);
      this.#chars += id.length + ENTRY_CHARS;
    }
  }

  async #findInHost(hostId: string, starts: readonly Total[]): Promise<Total[]> {
    const startMs = starts.reduce((least, { startNs }) => Math.min(least, toMs(startNs)), Infinity);
    const endMs = starts.reduce((most, start) => Math.max(most, overlapEndMs(start)), 0);
    if (endMs < startMs || this.#reads >= READS_IN_FLIGHT_MAX) return [];
    this.#reads++;
    const selection = { hostId, selector: toSelector(starts), startMs, endMs };
    const lines = await this.readSamples(selection).finally(() => this.#reads--);
    const byKey = Map.groupBy(lines, ({ series }) => series);
    return starts.filter((start) => {
      const fromMs = toMs(start.startNs);
      const untilMs = overlapEndMs(start);
      const own = byKey.get(start.key) ?? [];
      return own.some(({ timestampsMs }) => timestampsMs.some((ms) => ms >= fromMs && ms <= untilMs));
    });
  }
}

function overlapEndMs({ startNs, timeMs }: Total): number {
  return Math.min(timeMs - 1, toMs(startNs) + OVERLAP_MS);
}

/** Selects the names of the series, and the labels that all of them share. */
function toSelector(totals: readonly Total[]): string {
  const names = new Set<string>();
  let shared: (readonly [string, string])[] | undefined;
  for (const { key } of totals) {
    const { name, labels } = parseSeriesKey(key);
    const own = new Map(labels);
    names.add(name);
    shared = (shared ?? [...own]).filter(([label, value]) => own.get(label) === value);
  }
  const matchers = formatSeriesKey('x', Object.fromEntries(shared ?? [])).slice('x{'.length, -1);
  return `{__name__=~"${[...names].join('|')}",${matchers}}`;
}
