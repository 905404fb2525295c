/**
 * What hosts of a partition did together: from the summaries of their windows, and where there is none from
 * their reports, in the log and in the stores.
 *
 * 1. A host counts once: by the summaries of the store that has all its history, or else by its reports.
 * 2. What a host did before it was deleted does not count.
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
import { MissingParts, type Missing } from './missing.ts';
import type { History, StorageTarget } from '../ports.ts';
import type { RecentQuery } from './recent-query.ts';

/** Hosts whose reports are read at once, and reports at a time. */
const HOSTS_TOGETHER = 16;
const PAGE_REPORTS = 5_000;
/** Windows that are read at once. */
const WINDOWS_TOGETHER = 36;
/** Of hosts whose history is in several places. */
const RETENTION_MS = 400 * 86_400_000;
/** Hosts may be ahead by so much. */
const AHEAD_SECONDS = 3_600;
/** Where there are no summaries. */
const WINDOW_SECONDS = 600;

export interface FleetRange extends SeriesTotalsOptions {
  readonly hosts: readonly HostRecord[];
  readonly select: MetricSelection;
  /** Unix seconds, both at the start of a window, which are so wide. */
  readonly start: number;
  readonly end: number;
  readonly windowSeconds: number;
  /** Reports that may be read where summaries are missing: all partitions of a question share it. */
  readonly budget: { reports: number };
}

export interface FleetTotals {
  /** By the start of each step. */
  readonly totals: ReadonlyMap<number, StepTotal>;
  readonly missing: readonly Missing[];
}

export interface FleetQueryOptions {
  readonly query: Pick<RecentQuery, 'range'>;
  /** Where the whole history of a host is, if one place has it. */
  readonly placeOf: (hostId: string) => History | undefined;
  readonly logged: Pick<LoggedSpans, 'neededFor'>;
  /** Unix milliseconds. */
  readonly nowMs: () => number;
  /** See `ReplicaOptions.defer`. */
  readonly defer: (run: () => void) => void;
}

/** Hosts whose whole history is in one place; undefined: in several. */
interface Group {
  readonly place: History | undefined;
  readonly hosts: Map<string, HostRecord>;
}

type Add = (span: SeriesSpan) => void;

export class FleetQuery {
  constructor(private readonly options: FleetQueryOptions) {}

  /** Width of the windows that have summaries; that of a host without any where there are several. */
  get windowSeconds(): number {
    return this.options.placeOf('')?.target.summaries?.windowSeconds ?? WINDOW_SECONDS;
  }

  async totals(range: FleetRange): Promise<FleetTotals> {
    const { start, windowSeconds, stepSeconds, aggregation } = range;
    const groups = this.#groupsOf(range.hosts);
    const totals = new SeriesTotals(range);
    const missing = new MissingParts();
    const { from, end } = this.#reachOf(range);
    // What counters go on from.
    const first = aggregation === 'increase' ? from - Math.max(stepSeconds, windowSeconds) : from;
    for (let at = first; at < end; at += WINDOWS_TOGETHER * windowSeconds) {
      const count = Math.min(WINDOWS_TOGETHER, (end - at) / windowSeconds);
      const windows = Array.from({ length: count }, (_, i) => at + i * windowSeconds);
      const found = await Promise.all(groups.map((group) => this.#read(group, windows, range, missing)));
      for (const [i, window] of windows.entries())
        for (const adders of found) adders[i]?.((span) => totals.add(window, span));
      // Others have their turn.
      await new Promise<void>((resolve) => this.options.defer(resolve));
    }
    return { totals: totals.totals(start), missing: missing.all };
  }

  /** Only so far back, and ahead, may there be any reports. */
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

  /** For each of `windows`, which follow each other, what hosts did: by summaries, or else by reports. */
  async #read(
    { place, hosts }: Group,
    windows: readonly number[],
    range: FleetRange,
    missing: MissingParts,
  ): Promise<((add: Add) => void)[]> {
    const { flushed = 0, lostUntil = Number.NEGATIVE_INFINITY } = place?.mark() ?? {};
    const isWritten = (window: number): boolean =>
      window > lostUntil && this.options.logged.neededFor(window, window + range.windowSeconds) <= flushed;
    const tables = await readSummaries(place?.target, windows, range.select);
    const found: ((add: Add) => void)[] = [];
    for (let at = 0; at < windows.length;) {
      const table = isWritten(windows[at] as number) ? tables[at] : undefined;
      if (table !== undefined) {
        found.push((add) => addTables(table, hosts, add));
        at++;
        continue;
      }
      const first = at++;
      while (at < windows.length && !(tables[at] !== undefined && isWritten(windows[at] as number))) at++;
      found.push(...(await this.#readReports(hosts, windows.slice(first, at), range, missing)));
    }
    return found;
  }

  /** For each of `windows`, which follow each other, what the reports of hosts come to. */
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
        const why = 'there are no summaries of it yet, and too many reports to be read';
        missing.add([{ what: 'history', from, to: end, why }]);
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

async function readSummaries(
  place: StorageTarget | undefined,
  windows: readonly number[],
  select: MetricSelection,
): Promise<readonly (readonly SummarisedHosts[] | undefined)[]> {
  try {
    return (await place?.summaries?.read(windows, select)) ?? [];
  } catch {
    // Reading the reports tells why it fails.
    return [];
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
