/**
 * Per-window summaries of all hosts in a partition, computed from the stored reports. A fleet query reads one
 * value for hundreds of hosts. The six windows of an hour are combined into an hourly rollup per host, which
 * outlives the reports.
 *
 * 1. A window's directory exists only while it covers every acknowledged report. A writer removes it after
 * writing reports and before acknowledging them, and a new directory is published only if no removal happened
 * while it was built.
 * 2. The same holds for the marker which states that an hour's rollups cover all its windows. It is removed
 * after the directories and computed from them.
 * 3. Any process can rebuild a missing summary, so no process needs to remember anything.
 * 4. A directory records the log index that the store had reached. Its rows do not apply to a host that was
 * created after that index.
 * 5. A builder replaces only the parts that it read while its marker was current, so a slow builder cannot
 * corrupt the summary of a later builder.
 *
 * Tested by summaries.spec.ts and summaries.contract.spec.ts.
 */
import { randomUUID } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { Fault, TimeSlices, type Clock } from '@ringwatch/kernel';
import {
  countersOf,
  decodeDay,
  decodeDirectory,
  encodeDay,
  encodeWindow,
  joinSummaries,
  STATS,
  summaryHead,
  summaryOf,
  type Hours,
  type HostSummary,
  type Directory,
  type HostTable,
  type MetricSelection,
  type Report,
  type Schema,
  type SeriesLocation,
  type SummarisedHosts,
  type SummarisedHour,
  type Summary,
} from '@ringwatch/metrics';
import {
  DEFAULT_RETENTION,
  lifetimeMsOf,
  rollupPeriodStart,
  type SummaryPart,
} from '@ringwatch/redis-keyspace';
import { mergeRollups, readableHoursIn, readHourSchemas, readRollups } from './copy-rollups.ts';
import type { MetricsStore } from '../metrics-store.ts';
import { readHosts } from '../read-hosts.ts';
import type { SummaryWrite, SummaryKey, SummaryValues } from './summary-values.ts';

const HOUR_SECONDS = 3_600;
const DAY_SECONDS = 86_400;
const ROLLUP_MS = lifetimeMsOf('rollup', DEFAULT_RETENTION) as number;
/** The first byte of an in-progress marker. A finished value starts with its format version. */
const BEING_MADE = 0;
/** The TTL of an in-progress marker. By then, the process that wrote it has finished or died. */
const MAKING_MS = 10 * 60_000;
/** Reports per page, and hosts to prefetch. */
const PAGE_REPORTS = 1_000;
const HOSTS_AHEAD = 8;

export interface SummariesOptions {
  readonly partition: number;
  /** Identifies the partition's log and the partition count. If it changes, all summaries are rebuilt. */
  readonly log: string;
  readonly values: SummaryValues;
  readonly store: Pick<MetricsStore, 'range'>;
  readonly windowSeconds: number;
  readonly clock: Clock;
}

/** A window that is to be summarised. */
export interface WindowSummaryRequest {
  /** The window's start, in Unix seconds. */
  readonly window: number;
  /** Returns all hosts that may have reported in the window. */
  readonly hostIds: () => readonly string[];
  /**
   * The rows belong to the hosts that existed at this log index: the store has applied every deletion up to
   * it. It is read together with {@link hostIds}, so it may be a getter.
   */
  readonly index: number;
  /** The retention of the summary, in milliseconds from the end of the window. */
  readonly lifetimeMs: number;
}

/** An hour whose windows all have summaries; see {@link WindowSummaryRequest}. */
export interface HourRollupRequest extends Pick<WindowSummaryRequest, 'lifetimeMs'> {
  /** The hour's start, in Unix seconds. */
  readonly hour: number;
  /** True if the host existed at log index `index` and has not been deleted since. */
  readonly isKnown: (hostId: string, index: number) => boolean;
}

export class Summaries {
  /** The prefix of every finished value that belongs to this log. */
  readonly #head: Buffer;

  constructor(readonly options: SummariesOptions) {
    this.#head = summaryHead(crc32(options.log));
  }

  get windowSeconds(): number {
    return this.options.windowSeconds;
  }

  /** Invalidates the summaries of the windows and hours to which `reports` were written. */
  changed(reports: readonly Report[]): Promise<void> {
    return this.changedAt(reports.map(({ timestamp }) => timestamp));
  }

  /** Invalidates the summaries of the windows and hours that contain these times, in Unix seconds. */
  async changedAt(timestamps: readonly number[]): Promise<void> {
    const startsOf = (seconds: number): number[] => {
      const starts = new Set<number>();
      let start = Number.NaN;
      for (const timestamp of timestamps) {
        if (timestamp >= start && timestamp < start + seconds) continue;
        start = Math.floor(timestamp / seconds) * seconds;
        starts.add(start);
      }
      return [...starts];
    };
    const { values } = this.options;
    await values.remove(startsOf(this.windowSeconds).map((window) => this.#keyOf(window)));
    await values.remove(startsOf(HOUR_SECONDS).map((hour) => this.#keyOf(hour, '1h')));
  }

  /** Returns the windows in `windows` that have no summary. */
  missing(windows: readonly number[]): Promise<number[]> {
    return this.#missing(windows, (window) => this.#keyOf(window));
  }

  /** Returns the hours in `hours` whose rollups may not cover all their windows. */
  missingHours(hours: readonly number[]): Promise<number[]> {
    return this.#missing(hours, (hour) => this.#keyOf(hour, '1h'));
  }

  /** Builds the summary of an ended window. Returns false if a concurrent write invalidated it. */
  async make(made: WindowSummaryRequest): Promise<boolean> {
    const { values } = this.options;
    const { window, lifetimeMs } = made;
    const place = this.#keyOf(window);
    const token = await this.#begin(place);
    const { index } = made;
    const hosts = await this.#summarise(made);
    const { directory, bodies } = encodeWindow(hosts, this.#head, index);
    await values.keepSchemas(new Set(hosts.map(({ summary }) => summary.schema)), lifetimeMs);
    const leftMs = (window + this.windowSeconds) * 1_000 + lifetimeMs - this.options.clock.nowMs();
    const parts = bodies.map((bytes, i) => ({ place: { ...place, part: i + 1 }, bytes, leftMs }));
    if (!(await this.#writeParts(parts, place, token))) return false;
    const [isMade] = await values.write([{ place, bytes: directory, leftMs, known: { value: token } }]);
    return isMade === true;
  }

  /** Builds the rollups of an hour of whole windows. Returns false if invalidated or a summary is missing. */
  async makeHour({ hour, isKnown, lifetimeMs }: HourRollupRequest): Promise<boolean> {
    const place = this.#keyOf(hour, '1h');
    const token = await this.#begin(place);
    const { windowSeconds } = this;
    const windows = Array.from({ length: HOUR_SECONDS / windowSeconds }, (_, i) => hour + i * windowSeconds);
    const rows = new Map<string, Summary>();
    const indexOf = new Map<string, number>();
    const slices = new TimeSlices(this.options.clock);
    for (const window of windows) {
      const hosts = await this.#hostsIn(window);
      if (hosts === undefined) return false;
      for (const { hostId, summary, index } of hosts) {
        if (!isKnown(hostId, index)) continue;
        indexOf.set(hostId, index);
        const before = rows.get(hostId);
        rows.set(hostId, before === undefined ? summary : joinSummaries(before, summary));
        await slices.pause();
      }
    }
    if (!(await this.#writeHour(hour, rows))) return false;
    // Remove the rollups of hosts that were deleted meanwhile, which may have been written after the
    // deletion.
    const gone = [...rows.keys()].filter((hostId) => !isKnown(hostId, indexOf.get(hostId) as number));
    await this.options.values.remove(gone.map((hostId) => ({ hostId, day: rollupPeriodStart(hour) })));
    const leftMs = (hour + HOUR_SECONDS) * 1_000 + lifetimeMs - this.options.clock.nowMs();
    const [isMade] = await this.options.values.write([
      { place, bytes: this.#head, leftMs, known: { value: token } },
    ]);
    return isMade === true;
  }

  /**
   * Reads the selected series for each of `windows`, with undefined for a window that has no summary.
   * @throws {Fault} if the store is unavailable.
   */
  async read(
    windows: readonly number[],
    select: MetricSelection,
  ): Promise<(readonly SummarisedHosts[] | undefined)[]> {
    const directories = await this.#directories(windows);
    const asked = await Promise.all(
      directories.flatMap((directory, i) =>
        (directory?.tables ?? []).map(async (table, part) => {
          const { schema, columns } = select.of(await this.options.values.schema(table.head.schemaHash));
          const places = table.head.locationsOf(columns);
          const at = places[0]?.at ?? 0;
          const bytes = (places.at(-1)?.at ?? 0) + (places.at(-1)?.bytes ?? 0) - at;
          const place = this.#keyOf(windows[i] as number, part + 1);
          return { table, schema, places, place, span: { at, bytes } };
        }),
      ),
    );
    const spans = await this.options.values.read(asked.filter(({ span }) => span.bytes > 0));
    const tables = asked.map(({ table, schema, places, span }) => {
      const bytes = span.bytes === 0 ? undefined : spans.shift();
      return () => readSeries(table, schema, places, bytes, span.at);
    });
    return directories.map((directory) => {
      const own = tables.splice(0, directory?.tables.length ?? 0);
      if (directory === undefined) return undefined;
      try {
        return own.map((read) => ({ ...read(), index: directory.index }));
      } catch (error) {
        // The summary was rebuilt meanwhile, so the parts belong to a different directory.
        if (error instanceof Fault && error.code === 'data_loss') return undefined;
        throw error;
      }
    });
  }

  /** Reads the selected series of a host for the hours that start in [start, end), ascending. */
  async hours(
    hostId: string,
    start: number,
    end: number,
    select: MetricSelection,
  ): Promise<SummarisedHour[]> {
    const days: number[] = [];
    for (let day = rollupPeriodStart(start); day < end; day += DAY_SECONDS) days.push(day);
    const found = await this.options.values.read(days.map((day) => ({ place: { hostId, day } })));
    const hours: SummarisedHour[] = [];
    for (const [i, bytes] of found.entries()) {
      if (bytes === undefined) continue;
      for (const { hours: some, head, body } of decodeDay(bytes)) {
        const { schema, columns } = select.of(await this.options.values.schema(head.schemaHash));
        const table = { hostIds: some.map(() => hostId), head };
        const { stats } = readSeries(table, schema, head.locationsOf(columns), body, 0);
        for (const [row, hour] of some.entries()) {
          const at = (days[i] as number) + hour * HOUR_SECONDS;
          if (at < start || at >= end) continue;
          const own = new Float64Array(stats.length * STATS);
          for (const [key, series] of stats.entries())
            own.set(series.subarray(row * STATS, (row + 1) * STATS), key * STATS);
          hours.push({ start: at, schema, reports: head.reports[row] as number, stats: own });
        }
      }
    }
    return hours.sort((a, b) => a.start - b.start);
  }

  /** Returns the schemas of the rollups that {@link hours} would read. */
  hourSchemas(hostId: string, start: number, end: number): Promise<Schema[]> {
    return readHourSchemas(this.options.values, hostId, start, end);
  }

  /** See {@link readRollups}. */
  readRollups(hostId: string, days: readonly number[]): Promise<ReadonlyMap<number, Hours | undefined>> {
    return readRollups(this.options.values, hostId, days);
  }

  /** See {@link mergeRollups}. */
  mergeRollups(hostId: string, day: number, hours: Hours): Promise<void> {
    return mergeRollups(this.options.values, { hostId, day }, hours, this.options.clock.nowMs());
  }

  async #directories(windows: readonly number[]): Promise<(Directory | undefined)[]> {
    const stored = await this.options.values.read(windows.map((window) => ({ place: this.#keyOf(window) })));
    const directories: (Directory | undefined)[] = [];
    for (const bytes of stored)
      directories.push(bytes && this.#isOurs(bytes) ? decoded(bytes, directories.at(-1)) : undefined);
    return directories;
  }

  /** Summarises the stored reports of each host in a window. */
  async #summarise({ window, hostIds }: WindowSummaryRequest): Promise<HostSummary[]> {
    const hosts: HostSummary[] = [];
    const span = { start: window, end: window + this.windowSeconds };
    let reports: Report[] = [];
    const take = (): void => {
      const summary = summaryOf(reports);
      if (summary !== undefined) hosts.push({ hostId: (reports[0] as Report).hostId, summary });
      reports = [];
    };
    const slices = new TimeSlices(this.options.clock);
    const pages = { hostIds: hostIds(), ...span, pageReports: PAGE_REPORTS, ahead: HOSTS_AHEAD };
    for await (const page of readHosts(this.options.store, pages)) {
      if (page.hostId !== reports[0]?.hostId) take();
      for (const report of page.reports) reports.push(report);
      await slices.pause();
    }
    take();
    return hosts;
  }

  async #missing(starts: readonly number[], placeAt: (start: number) => SummaryKey): Promise<number[]> {
    const span = { at: 0, bytes: this.#head.length };
    const found = await this.options.values.read(starts.map((start) => ({ place: placeAt(start), span })));
    return starts.filter((_, i) => !this.#isOurs(found[i] ?? Buffer.of()));
  }

  #keyOf(window: number, part: SummaryPart = 0): { partition: number; window: number; part: SummaryPart } {
    return { partition: this.options.partition, window, part };
  }

  /** True if the value is finished and belongs to this log. */
  #isOurs(bytes: Uint8Array): boolean {
    return this.#head.equals(bytes.subarray(0, this.#head.length));
  }

  /** Invariant 5. Returns false if `token` is no longer the marker, or another builder has written a part. */
  async #writeParts(parts: readonly SummaryWrite[], place: SummaryKey, token: Buffer): Promise<boolean> {
    const { values } = this.options;
    const known = await values.read(parts.map((part) => ({ place: part.place })));
    const [marker] = await values.read([{ place }]);
    if (marker === undefined || !token.equals(marker)) return false;
    const written = await values.write(parts.map((part, i) => ({ ...part, known: { value: known[i] } })));
    return written.every(Boolean);
  }

  /** Writes an in-progress marker. Removing the marker prevents the result from being published. */
  async #begin(place: SummaryKey): Promise<Buffer> {
    const bytes = Buffer.from(`${String.fromCharCode(BEING_MADE)}${randomUUID()}`);
    await this.options.values.write([{ place, bytes, leftMs: MAKING_MS }]);
    return bytes;
  }

  /**
   * Returns all rows of a window's summary with their log index, or undefined if it is missing. A corrupt
   * summary is removed, so that it is rebuilt.
   */
  async #hostsIn(window: number): Promise<(HostSummary & { readonly index: number })[] | undefined> {
    const { values } = this.options;
    const place = this.#keyOf(window);
    const [stored] = await values.read([{ place }]);
    if (stored === undefined || !this.#isOurs(stored)) return undefined;
    try {
      const { index, tables } = decodeDirectory(stored);
      const bodies = await values.read(tables.map((_, i) => ({ place: { ...place, part: i + 1 } })));
      const hosts: (HostSummary & { readonly index: number })[] = [];
      for (const [i, { hostIds, head }] of tables.entries()) {
        const summaries = head.readAll(bodies[i] ?? new Uint8Array(), await values.schema(head.schemaHash));
        for (const [row, hostId] of hostIds.entries())
          hosts.push({ hostId, summary: summaries[row] as Summary, index });
      }
      return hosts;
    } catch (error) {
      if (!(error instanceof Fault) || error.code !== 'data_loss') throw error;
      await values.remove([place]);
      return undefined;
    }
  }

  async #writeHour(start: number, rows: ReadonlyMap<string, Summary>): Promise<boolean> {
    const { values, clock } = this.options;
    const day = rollupPeriodStart(start);
    const hour = (start - day) / HOUR_SECONDS;
    const places = Array.from(rows.keys(), (hostId) => ({ hostId, day }));
    await values.keepSchemas(new Set(Array.from(rows.values(), ({ schema }) => schema)), ROLLUP_MS);
    const known = await values.read(places.map((place) => ({ place })));
    const leftMs = (start + HOUR_SECONDS) * 1_000 + ROLLUP_MS - clock.nowMs();
    const written: SummaryWrite[] = [];
    const slices = new TimeSlices(clock);
    for (const [i, place] of places.entries()) {
      const before = known[i];
      // A corrupt day is replaced.
      const hours = new Map(before && (await readableHoursIn(before, values)));
      const row = rows.get(place.hostId) as Summary;
      // Keep a stored rollup that covers more reports: some of them may have expired since.
      if ((hours.get(hour)?.reports ?? 0) <= row.reports) hours.set(hour, row);
      written.push({ place, bytes: encodeDay(hours), leftMs, known: { value: before } });
      await slices.pause();
    }
    return (await values.write(written)).every(Boolean);
  }
}

/** An unreadable directory counts as missing, so it is rebuilt. */
function decoded(bytes: Uint8Array, like: Directory | undefined): Directory | undefined {
  try {
    return decodeDirectory(bytes, like);
  } catch {
    return undefined;
  }
}

/**
 * @param bytes the table body from offset `at`. @throws {Fault} `data_loss` if it does not match the head.
 */
function readSeries(
  { hostIds, head }: HostTable,
  schema: Schema,
  places: readonly SeriesLocation[],
  bytes: Uint8Array | undefined,
  at: number,
): Omit<SummarisedHosts, 'index'> {
  const areCounters = countersOf(schema);
  const stats = places.map((place, key) => {
    const own = (bytes ?? new Uint8Array()).subarray(place.at - at, place.at - at + place.bytes);
    return head.readSeries(own, place, areCounters[key] === true);
  });
  return { hostIds, keys: schema.keys, stats };
}
