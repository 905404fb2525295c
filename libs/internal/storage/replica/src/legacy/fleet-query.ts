/**
 * Aggregates series across the hosts of a partition. It reads window summaries, and falls back to reports
 * from the log and the stores for windows without one.
 *
 * 1. A host counts once: through the summaries of the store that has its entire history, or else through its
 * reports.
 * 2. Data from before a host's deletion does not count.
 *
 * Tested by fleet-query.spec.ts.
 */
import {
  SeriesTotals,
  STATS,
  summaryOf,
  type MetricSelection,
  type Report,
  type SeriesSpan,
  type SeriesTotalsOptions,
  type StepTotal,
  type SummarisedHosts,
} from '@ringwatch/metrics';
import type { HostRecord } from '@ringwatch/partition';
import type { LoggedSpans } from '../log/logged-spans.ts';
import { MissingParts, type Missing } from '../read/missing.ts';
import type { RecentQuery } from '../read/recent-query.ts';
import type { StorageTarget } from './storage-target.ts';
import type { History } from '../target.ts';
import { adaptHistory, adaptPlaces } from './adapt-target.ts';
import { SummaryQuery } from '../read/summary-query.ts';

/** The number of hosts read concurrently, and of reports per page. */
const HOSTS_TOGETHER = 16;
const PAGE_REPORTS = 5_000;
/** Windows per read. */
const WINDOWS_TOGETHER = 36;
/** The assumed retention of a host whose history is split across targets. */
const RETENTION_MS = 400 * 86_400_000;
/** An upper bound on how far a host's clock may be ahead. */
const AHEAD_SECONDS = 3_600;

export interface FleetRange extends SeriesTotalsOptions {
  readonly hosts: readonly HostRecord[];
  readonly select: MetricSelection;
  /** Unix seconds. Both bounds must be multiples of `windowSeconds`. */
  readonly start: number;
  readonly end: number;
  readonly windowSeconds: number;
  /** The number of reports that may be read in place of missing summaries, shared by all partitions. */
  readonly budget: { reports: number };
}

export interface FleetTotals {
  /** Keyed by the start of each step. */
  readonly totals: ReadonlyMap<number, StepTotal>;
  readonly missing: readonly Missing[];
}

export interface FleetQueryOptions {
  readonly query: Pick<RecentQuery, 'range'>;
  /** Returns the target that holds a host's entire history, if there is one. */
  readonly placeOf: (hostId: string) => History<StorageTarget> | undefined;
  readonly logged: Pick<LoggedSpans, 'neededFor'>;
  /** Unix milliseconds. */
  readonly nowMs: () => number;
  /** See `ReplicaOptions.defer`. */
  readonly defer: (run: () => void) => void;
}

/** The hosts whose entire history is in `place`. If that is undefined, their history is split. */
interface Group {
  readonly place: History<StorageTarget> | undefined;
  readonly hosts: Map<string, HostRecord>;
}

type Add = (span: SeriesSpan) => void;

/** @deprecated No route uses this class. Query `/api/v1/aggregate` or `/api/v1/top`. */
export class FleetQuery {
  readonly #summaries: SummaryQuery;

  constructor(private readonly options: FleetQueryOptions) {
    this.#summaries = new SummaryQuery({ logged: options.logged, placeOf: adaptPlaces(options.placeOf) });
  }

  /** The width of summarised windows. With several targets, it is that of the default route. */
  get windowSeconds(): number {
    return this.#summaries.windowSeconds;
  }

  async totals(range: FleetRange): Promise<FleetTotals> {
    const { start, windowSeconds, stepSeconds, aggregation } = range;
    const groups = this.#groupsOf(range.hosts);
    const totals = new SeriesTotals(range);
    const missing = new MissingParts();
    const { from, end } = this.#reachOf(range);
    // An increase needs the preceding counter values as its baseline.
    const first = aggregation === 'increase' ? from - Math.max(stepSeconds, windowSeconds) : from;
    for (let at = first; at < end; at += WINDOWS_TOGETHER * windowSeconds) {
      const count = Math.min(WINDOWS_TOGETHER, (end - at) / windowSeconds);
      const windows = Array.from({ length: count }, (_, i) => at + i * windowSeconds);
      const found = await Promise.all(groups.map((group) => this.#read(group, windows, range, missing)));
      for (const [i, window] of windows.entries())
        for (const adders of found) adders[i]?.((span) => totals.add(window, span));
      // Yield to the event loop.
      await new Promise<void>((resolve) => this.options.defer(resolve));
    }
    return { totals: totals.totals(start), missing: missing.all };
  }

  /**
   * The summaries of `windows` in one storage target; undefined for a window whose summary is missing or may
   * lack reports. Never rejects.
   */
  async summaries(
    place: History<StorageTarget> | History | undefined,
    windows: readonly number[],
    windowSeconds: number,
    select: MetricSelection,
  ): Promise<(readonly SummarisedHosts[] | undefined)[]> {
    const history = place && adaptHistory(place as History<StorageTarget>);
    return this.#summaries.summaries(history, windows, windowSeconds, select);
  }

  /** Clamps the range to the times at which reports can exist. */
  #reachOf({ start, end, windowSeconds, hosts }: FleetRange): {
    readonly from: number;
    readonly end: number;
  } {
    const { placeOf, nowMs } = this.options;
    const keptMs = hosts.map(({ hostId }) => placeOf(hostId)?.target.retentionMs(hostId) ?? RETENTION_MS);
    const oldest = (nowMs() - keptMs.reduce((most, ms) => Math.max(most, ms), 0)) / 1_000;
    const newest = nowMs() / 1_000 + AHEAD_SECONDS;
    return {
      from: Math.max(start, Math.floor(oldest / windowSeconds) * windowSeconds),
      end: Math.min(end, Math.ceil(newest / windowSeconds) * windowSeconds),
    };
  }

  #groupsOf(hosts: readonly HostRecord[]): Group[] {
    const groups = new Map<StorageTarget | undefined, Group>();
    for (const host of hosts) {
      const place = this.options.placeOf(host.hostId);
      let group = groups.get(place?.target);
      if (group === undefined) groups.set(place?.target, (group = { place, hosts: new Map() }));
      group.hosts.set(host.hostId, host);
    }
    return [...groups.values()];
  }

  /** Reads consecutive `windows` from their summaries, or else from reports. */
  async #read(
    { place, hosts }: Group,
    windows: readonly number[],
    range: FleetRange,
    missing: MissingParts,
  ): Promise<((add: Add) => void)[]> {
    const tables = await this.summaries(place, windows, range.windowSeconds, range.select);
    const found: ((add: Add) => void)[] = [];
    for (let at = 0; at < windows.length;) {
      const table = tables[at];
      if (table !== undefined) {
        found.push((add) => addTables(table, hosts, add));
        at++;
        continue;
      }
      const first = at++;
      while (at < windows.length && tables[at] === undefined) at++;
      found.push(...(await this.#readReports(hosts, windows.slice(first, at), range, missing)));
    }
    return found;
  }

  /** Summarises the hosts' reports for each of the consecutive `windows`. */
  async #readReports(
    hosts: ReadonlyMap<string, HostRecord>,
    windows: readonly number[],
    range: FleetRange,
    missing: MissingParts,
  ): Promise<((add: Add) => void)[]> {
    const hostIds = [...hosts.keys()];
    const read = windows.map((): SeriesSpan[] => []);
    for (let at = 0; at < hostIds.length; at += HOSTS_TOGETHER) {
      const some = hostIds.slice(at, at + HOSTS_TOGETHER);
      await Promise.all(some.map((hostId) => this.#readHost(hostId, windows, range, missing, read)));
    }
    return read.map((series) => (add) => {
      for (const one of series) add(one);
    });
  }

  async #readHost(
    hostId: string,
    windows: readonly number[],
    { windowSeconds, select, budget }: FleetRange,
    missing: MissingParts,
    read: readonly SeriesSpan[][],
  ): Promise<void> {
    const start = windows[0] as number;
    const end = (windows.at(-1) as number) + windowSeconds;
    const byWindow = windows.map((): Report[] => []);
    for (let from: number | undefined = start; from !== undefined;) {
      if (budget.reports <= 0) {
        const why = 'the range has no summaries yet, and too many reports to read instead';
        missing.add([{ what: 'history', from, to: end, why, cause: 'limit' }]);
        break;
      }
      const page = await this.options.query.range(hostId, from, end, PAGE_REPORTS, select);
      budget.reports -= page.reports.length;
      missing.add(page.missing);
      for (const report of page.reports)
        byWindow[Math.floor((report.timestamp - start) / windowSeconds)]?.push(select.apply(report));
      from = page.nextStart;
    }
    for (const [i, reports] of byWindow.entries()) {
      const summary = summaryOf(reports);
      if (summary === undefined) continue;
      const { schema, stats } = summary;
      for (const [at, key] of schema.keys.entries()) read[i]?.push({ hostId, key, stats, at: at * STATS });
    }
  }
}

function addTables(
  tables: readonly SummarisedHosts[],
  hosts: ReadonlyMap<string, HostRecord>,
  add: Add,
): void {
  for (const { hostIds, index, keys, stats } of tables)
    for (const [row, hostId] of hostIds.entries()) {
      const host = hosts.get(hostId);
      if (host === undefined || host.sinceIndex > index) continue;
      for (const [i, key] of keys.entries())
        add({ hostId, key, stats: stats[i] as Float64Array, at: row * STATS });
    }
}
