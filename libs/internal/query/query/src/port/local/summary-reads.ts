/** The read `summaries`: window summaries wherever they are usable, and the remaining ranges to scan. */
import { MetricSelection, type SummarisedHosts } from '@ringwatch/metrics';
import type { HostRecord } from '@ringwatch/partition';
import type { DerivedReader, HistoryTarget } from '@ringwatch/replica';
import type { Piece, SummaryBatch, SummaryRequest, WindowPiece } from '../summary-batch.ts';
import { hostsOf, selectedWidth } from './host-reads.ts';
import type { LocalRead } from './local-read.ts';
import { mapReads } from './report-reads.ts';

type History = ReturnType<DerivedReader['targets']['soleHistoryOf']>;

/** The windows of one batch, at most. */
const SLAB_WINDOWS_MAX = 36;
/** The statistics that one store read decodes, as series times windows. This bounds its time slice. */
const SERIES_WINDOWS_MAX = 10_000;
/** A range of more windows is first probed for summaries, once every {@link SLAB_WINDOWS_MAX} windows. */
const UNPROBED_WINDOWS_MAX = 72;

export async function* readSummaries(request: SummaryRequest, read: LocalRead): AsyncGenerator<SummaryBatch> {
  const select = new MetricSelection(request.metrics);
  const groups: TargetGroup[] = [];
  for (const replica of read.replicas) {
    await read.pause();
    groups.push(...groupsOf(replica, request, select));
  }
  // The first batch describes the whole range, because another replica may have to supply the later ones.
  let whole = { uncovered: [{ start: request.start, end: request.end }], gaps: read.gaps };
  const [replica] = read.replicas;
  if (replica !== undefined) {
    const { windowSeconds } = replica.fleet;
    const { isShared } = replica.targets;
    const first = Math.ceil(Math.max(request.start, request.expiry[0].end) / windowSeconds);
    const end = Math.floor(Math.min(request.end, replica.nowMs / 1_000) / windowSeconds);
    const series = Math.max(1, ...groups.map((group) => group.series));
    const slab = Math.min(Math.ceil(SERIES_WINDOWS_MAX / series), SLAB_WINDOWS_MAX);
    if (end - first > UNPROBED_WINDOWS_MAX)
      await mapReads(groups, isShared, (group) => group.probe(first, end), read);
    for (let from = first; from < end; from += slab) {
      const due = groups.filter((group) => group.mayHaveSummaries(from, from + slab));
      const to = Math.min(from + slab, end);
      const pieces = (await mapReads(due, isShared, (group) => group.read(from, to), read)).flat();
      if (pieces.length === 0) continue;
      yield { pieces, ...whole, stalenessMs: 0 };
      whole = { uncovered: [], gaps: [] };
    }
  }
  const pieces = groups.flatMap((group) => group.rawUntil(request.end));
  yield { pieces, ...whole, stalenessMs: 0 };
}

function groupsOf(replica: DerivedReader, request: SummaryRequest, select: MetricSelection): TargetGroup[] {
  const groups = new Map<HistoryTarget | undefined, TargetGroup>();
  for (const host of hostsOf(replica, request.hostIds)) {
    const history = replica.targets.soleHistoryOf(host.hostId);
    const group = groups.get(history?.target) ?? new TargetGroup(replica, history, select, request.start);
    groups.set(history?.target, group);
    group.add(host);
  }
  return [...groups.values()];
}

/**
 * The hosts of a partition whose whole history is in one storage target, or in several if `history` is
 * undefined. Windows are addressed by number: their start divided by their width.
 */
class TargetGroup {
  series = 0;
  readonly #hosts = new Map<string, HostRecord>();
  #newestSinceIndex = 0;
  /** The masked host ids of tables that were made after all hosts of the group were created. */
  readonly #masks = new WeakMap<readonly string[], readonly string[]>();
  /** The probed windows that have a summary. Undefined if there was no probe. */
  #found: readonly number[] | undefined;

  /** @param coveredUntil the pieces returned so far end at this time, in Unix seconds. */
  constructor(
    private readonly replica: DerivedReader,
    private readonly history: History,
    private readonly select: MetricSelection,
    private coveredUntil: number,
  ) {}

  add(host: HostRecord): void {
    this.#hosts.set(host.hostId, host);
    this.series += selectedWidth(host, this.select);
    this.#newestSinceIndex = Math.max(this.#newestSinceIndex, host.sinceIndex);
  }

  /**
   * Samples the range, so that long stretches without data cost few store reads. A summary that the samples
   * miss only costs time: its window is scanned instead.
   */
  async probe(first: number, end: number): Promise<void> {
    const summaries = this.history?.target.summaries;
    if (summaries === undefined) return;
    const windows: number[] = [];
    for (let window = first; window < end; window += SLAB_WINDOWS_MAX) windows.push(window);
    const starts = windows.map((window) => window * summaries.windowSeconds);
    const missing = new Set(await summaries.missing(starts).catch(() => starts));
    this.#found = [...windows.filter((_, i) => !missing.has(starts[i] as number)), end];
  }

  mayHaveSummaries(from: number, to: number): boolean {
    if (this.history?.target.summaries === undefined) return false;
    const isNear = (window: number): boolean =>
      window > from - SLAB_WINDOWS_MAX && window < to + SLAB_WINDOWS_MAX;
    return this.#found?.some(isNear) ?? true;
  }

  async read(from: number, to: number): Promise<Piece[]> {
    const { fleet } = this.replica;
    const { windowSeconds } = fleet;
    const starts = Array.from({ length: to - from }, (_, i) => (from + i) * windowSeconds);
    const summaries = await fleet.summaries(this.history, starts, windowSeconds, this.select);
    return starts.flatMap((start, i): Piece[] => {
      const tables = summaries[i]?.filter(({ keys }) => keys.length > 0).map((table) => this.#mask(table));
      if (tables === undefined) return [];
      const raw = this.rawUntil(start);
      this.coveredUntil = start + windowSeconds;
      return tables.length === 0 ? raw : [...raw, { kind: 'window', start, end: this.coveredUntil, tables }];
    });
  }

  /** The range before `end` that no piece covers yet, if there is any. */
  rawUntil(end: number): Piece[] {
    const start = this.coveredUntil;
    return start < end ? [{ kind: 'raw', start, end, hostIds: [...this.#hosts.keys()] }] : [];
  }

  /** Blanks the rows of other hosts, and the rows of a deleted host that had the same id. */
  #mask({ hostIds, index, keys, stats }: SummarisedHosts): WindowPiece['tables'][number] {
    const isCacheable = index >= this.#newestSinceIndex;
    const masked =
      (isCacheable ? this.#masks.get(hostIds) : undefined) ??
      hostIds.map((hostId) => ((this.#hosts.get(hostId)?.sinceIndex ?? Infinity) <= index ? hostId : ''));
    if (isCacheable) this.#masks.set(hostIds, masked);
    return { hostIds: masked, keys, stats };
  }
}
