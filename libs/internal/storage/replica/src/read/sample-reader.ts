/**
 * Selects the imported samples of log entries for one reader of a feed.
 *
 * 1. Copied entries, rejected groups and the samples that were deleted since are omitted.
 * 2. A series number is valid only while its entry is retained, which is checked after every pause.
 * 3. The filter runs once per series. Its result takes one byte, until a trim frees numbers of the host or
 *    the host's labels change.
 * 4. Selection runs on the thread that acknowledges writes, so it pauses when its CPU budget is used up.
 */
import { isSystemHost, sleep, type Clock, type TokenBucket } from '@ringwatch/kernel';
import type { Labels } from '@ringwatch/metrics';
import {
  Mask,
  type HostRecord,
  type PartitionState,
  type SampleGroup,
  type SeriesTable,
} from '@ringwatch/partition';
import type { RetainedEntry } from '../log/retained-log.ts';
import { acceptedGroups } from '../log/sample-index.ts';

export interface SampleSelection {
  readonly matchesHost: (hostId: string) => boolean;
  readonly matchesSeries: (key: string, hostLabels: Labels | undefined) => boolean;
  /** Milliseconds of work, which all selections of a process share. */
  readonly budget: TokenBucket;
}

/** Samples of one series, in log order. */
export interface SelectedSeries {
  readonly hostId: string;
  readonly key: string;
  readonly timestampsMs: readonly number[];
  readonly values: readonly number[];
  /** The positions of the staleness markers in `values`. */
  readonly stale: readonly number[];
}

export type SampleEvent =
  | { readonly kind: 'samples'; readonly index: number; readonly series: readonly SelectedSeries[] }
  | { readonly kind: 'idle'; readonly index: number };

type GrowingSeries = SelectedSeries & Record<'timestampsMs' | 'values' | 'stale', number[]>;

interface HostMatches {
  readonly freedIndex: number;
  readonly labelText: string | undefined;
  readonly labels: Labels | undefined;
  /** A {@link Match} per series number. */
  bySeries: Uint8Array;
}

/** Work that yields wherever it may pause. */
type Steps = Generator<void, void>;

const Match = { unknown: 0, yes: 1, no: 2 } as const;
/** The work between two checks of the budget. */
const SLICE_MS = 2;
/** A longer pause is interrupted for heartbeats. */
const PAUSE_MS_MAX = 250;

export class SampleReader {
  readonly #matches = new WeakMap<HostRecord, HostMatches | 'excluded'>();

  constructor(
    private readonly selection: SampleSelection,
    private readonly state: PartitionState,
    private readonly clock: Clock,
  ) {}

  /** Yields heartbeats and the entry's samples. @returns false if a trim or `signal` ended the read. */
  async *read(entry: RetainedEntry, signal: AbortSignal): AsyncGenerator<SampleEvent, boolean> {
    if (entry.entry.kind !== 'samples' || entry.entry.block.copiedFrom > 0) return true;
    const { clock, state, selection } = this;
    const { index } = entry;
    const series: SelectedSeries[] = [];
    const steps = this.#selectEntry(entry, series);
    let isDone = false;
    while (!isDone) {
      if (signal.aborted || index < state.firstIndex) return false;
      isDone = this.#runSlice(steps);
      const debtMs = Math.ceil(selection.budget.waitMs(clock.monotonicMs()));
      for (let leftMs = debtMs; leftMs > 0; leftMs -= PAUSE_MS_MAX) {
        await sleep(clock, Math.min(leftMs, PAUSE_MS_MAX), signal);
        yield { kind: 'idle', index: index - 1 };
      }
    }
    if (series.length > 0) yield { kind: 'samples', index, series };
    return true;
  }

  /** Returns true if the last step has run. */
  #runSlice(steps: Steps): boolean {
    const startMs = this.clock.monotonicMs();
    let nowMs = startMs;
    let isDone = false;
    while (!isDone && nowMs - startMs < SLICE_MS) {
      isDone = steps.next().done === true;
      nowMs = this.clock.monotonicMs();
    }
    this.selection.budget.take(nowMs - startMs, nowMs);
    return isDone;
  }

  *#selectEntry(entry: RetainedEntry, output: SelectedSeries[]): Steps {
    for (const group of acceptedGroups(entry)) {
      const host = this.state.hosts.get(group.hostId);
      const table = this.state.series.tableOf(host);
      if (host === undefined || table === undefined || host.sinceIndex > entry.index) continue;
      const matches = this.#matchesOf(host, table);
      this.#matches.set(host, matches);
      const mask = Mask.of(this.state.seriesDeletions.tombstonesAfter(entry.index), host.hostId, 'imported');
      if (matches !== 'excluded') yield* this.#selectGroup({ group, table, mask }, matches, output);
      yield;
    }
  }

  *#selectGroup(
    { group, table, mask }: { group: SampleGroup; table: SeriesTable; mask: Mask | undefined },
    { bySeries, labels }: HostMatches,
    output: SelectedSeries[],
  ): Steps {
    const { hostId, count } = group;
    const codes = new Int32Array(count);
    table.readCodes(group, codes, 0);
    const selected = new Map<number, GrowingSeries>();
    for (let position = 0; position < count; position++) {
      const code = codes[position] as number;
      const number = code >> 1;
      if (bySeries[number] === Match.unknown) {
        const isMatch = this.selection.matchesSeries(table.keyOf(number) as string, labels);
        bySeries[number] = isMatch ? Match.yes : Match.no;
        yield;
      }
      if (bySeries[number] !== Match.yes) continue;
      if (mask?.deletedTimesOf(table.keyOf(number) as string)?.(group.timeAt(position))) continue;
      let series = selected.get(number);
      if (series === undefined) {
        series = { hostId, key: table.keyOf(number) as string, timestampsMs: [], values: [], stale: [] };
        selected.set(number, series);
        output.push(series);
      }
      if ((code & 1) === 1) series.stale.push(series.values.length);
      series.timestampsMs.push(group.timeAt(position));
      series.values.push(group.valueAt(position));
    }
  }

  #matchesOf(host: HostRecord, { freedIndex, capacity }: SeriesTable): HostMatches | 'excluded' {
    const { hostId } = host;
    const known = this.#matches.get(host);
    if (known === 'excluded') return known;
    if (known === undefined && (isSystemHost(hostId) || !this.selection.matchesHost(hostId)))
      return 'excluded';
    const labelText = host.labelBytes?.toString('latin1');
    if (known?.freedIndex !== freedIndex || known.labelText !== labelText)
      return { freedIndex, labelText, labels: host.labels, bySeries: new Uint8Array(capacity) };
    if (known.bySeries.length < capacity) {
      const grown = new Uint8Array(capacity);
      grown.set(known.bySeries);
      known.bySeries = grown;
    }
    return known;
  }
}
