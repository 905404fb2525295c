/** Reads the selected series of the hourly rollups of a host's reports. */
import {
  createRowRollup,
  metricName,
  MetricSelection,
  readRow,
  STATS,
  upgradeSeriesKey,
  type BlockHint,
  type Rollup,
  type Schema,
  type SummarisedHour,
} from '@ringwatch/metrics';
import type { HostRecord } from '@ringwatch/partition';
import { METRIC_NAME } from '@ringwatch/promql';
import { isReadable, type HourSpan } from '@ringwatch/replica';
import { HOUR_MS, REPORT_JOB } from '@ringwatch/samples';
import { mayEqualAlias } from '../../model/alias-selector.ts';
import { expiredUntil, type TimeRange } from '../../model/expiry.ts';
import { targetLabels } from '../../model/host-labels.ts';
import { HOUR_SECONDS } from '../../model/hours.ts';
import { kindOfReported, supportOf, type RollupPart, type RollupUse } from '../../model/rollup-request.ts';
import { mayBeSplit } from '../../model/selector-hosts.ts';
import { listedValues } from '../../model/series-filter.ts';
import { selectedWidth } from './host-reads.ts';
import { guaranteedHours, pagesOf, uncoveredParts } from './rollup-reads.ts';
import type { ExactRollups, ExpiredHours, RollupScanOptions, RollupSource } from './rollup-scan.ts';

/** The field of a rollup that a function returns. */
const RETURNED_FIELD: Partial<Record<RollupUse, keyof Rollup>> = {
  first_over_time: 'first',
  min_over_time: 'min',
  max_over_time: 'max',
  last_over_time: 'last',
};

const decoded = createRowRollup();

export class ReportRollups implements RollupSource {
  /** The timestamp of an hour's last report may be rounded up to the next hour. */
  readonly span = { firstMs: 0, lastMs: HOUR_MS };
  #selection: MetricSelection | undefined;

  constructor(private readonly options: RollupScanOptions) {}

  async *expired(range: ExpiredHours): AsyncGenerator<RollupPart> {
    const { replica, use, request } = this.options;
    const { host, expiry, expired, addUncovered } = range;
    const kinds = supportOf(use).expired;
    const guaranteed = guaranteedHours(replica, host.hostId, range);
    // A gauge's first value is estimated from the hour before.
    const widened = { start: range.start - HOUR_SECONDS, end: range.end };
    for await (const span of this.#spans(host, widened, expiredUntil(expiry), {
      skips: request.skipsBlocks,
    })) {
      if (span.hours === undefined) {
        for (const part of uncoveredParts(span, guaranteed)) addUncovered(part);
        continue;
      }
      if (
        span.hours.some(({ schema }) =>
          this.#keysOf(schema).some((key) => !kinds.includes(kindOfReported(key))),
        )
      )
        addUncovered(span);
      yield* this.#partsOf(span.hours, expired);
    }
  }

  async *schemas({ host: { hostId }, start, end }: ExpiredHours): AsyncGenerator<Schema> {
    const { replica, read, filter, request } = this.options;
    const blocks = { names: filter.names, skips: request.skipsBlocks };
    // Unlike its values, the series of a split history need no merge.
    for (const history of replica.targets.historiesOf(hostId)) {
      if (!isReadable(hostId, history, replica.state)) continue;
      for (const page of pagesOf({ start, end }, 1, replica.nowMs / 1_000)) {
        yield* (await history.target.summaries?.hourSchemas(hostId, page.start, page.end, blocks)) ?? [];
        await read.pause();
      }
    }
  }

  async *exact(host: HostRecord, candidates: readonly number[]): AsyncGenerator<ExactRollups> {
    const { replica, use } = this.options;
    const { hostId, samples } = host;
    const summaries = replica.targets.soleHistoryOf(hostId)?.target.summaries;
    const isSupported = supportOf(use).exact.some((kind) => kind !== 'imported');
    if (summaries === undefined || !isSupported || mayBeSplit(targetLabels(hostId, host.labels))) return;
    // An imported series of the same hour may be a twin, which is joined sample by sample.
    const hasSamples = (hour: number): boolean =>
      samples !== undefined && samples.lastMs >= hour * 1_000 && samples.firstMs <= hour * 1_000 + HOUR_MS;
    const complete = new Set(candidates.filter((hour) => !hasSamples(hour)));
    // A restored rollup has no marker, and no reports.
    for (const hour of await summaries.missingHours([...complete])) complete.delete(hour);
    if (complete.size === 0) return;
    const range = { start: Math.min(...complete), end: Math.max(...complete) + HOUR_SECONDS };
    for await (const span of this.#spans(host, range, 0, { skips: 'all' })) {
      const hours = (span.hours ?? []).filter((hour) => complete.has(hour.start) && this.#isExact(hour));
      yield { hours: hours.map(({ start }) => start), parts: this.#partsOf(hours, []) };
    }
  }

  #isExact({ schema, stats }: SummarisedHour): boolean {
    const { filter, use } = this.options;
    const returned = RETURNED_FIELD[use];
    return filter.columnsOf(schema).every((column) => {
      const key = schema.keys[column] as string;
      const kind = kindOfReported(key);
      const rollup = readRow(stats, column * STATS, kind === 'counter', decoded);
      // A summary stores -0 as 0.
      if (returned !== undefined && rollup[returned] === 0) return false;
      return supportOf(use).exact.includes(kind) && !mayBeJoined(key);
    });
  }

  async *#spans(
    host: HostRecord,
    range: TimeRange,
    until: number,
    blocks?: BlockHint,
  ): AsyncGenerator<HourSpan> {
    const { replica, request, read } = this.options;
    const names = listedValues(request.matchers, METRIC_NAME) ?? [];
    // A selection would read any other name as a series key.
    this.#selection ??= new MetricSelection(names.every((name) => /^[\w:]+$/.test(name)) ? names : []);
    for (const { start, end } of pagesOf(
      range,
      selectedWidth(host, this.#selection),
      replica.nowMs / 1_000,
    )) {
      await read.pause();
      yield* await replica.hours.spans(host.hostId, start, end, this.#selection, until, blocks);
    }
  }

  #keysOf(schema: Schema): string[] {
    return this.options.filter.columnsOf(schema).map((column) => schema.keys[column] as string);
  }

  /** Returns one part, or none if no series is selected. */
  #partsOf(hours: readonly SummarisedHour[], expired: readonly TimeRange[]): RollupPart[] {
    const { filter, use } = this.options;
    const positions = new Map<string, number>();
    const cells: number[] = [];
    for (const { start, schema, stats } of hours) {
      for (const column of filter.columnsOf(schema)) {
        const key = schema.keys[column] as string;
        if (stats[column * STATS] === 0 || !supportOf(use).expired.includes(kindOfReported(key))) continue;
        if (!positions.has(key)) positions.set(key, positions.size);
        cells.push(positions.get(key) as number, start);
        for (let stat = 0; stat < STATS; stat++) cells.push(stats[column * STATS + stat] as number);
      }
    }
    const keys = Array.from(positions.keys(), (key) => upgradeSeriesKey(key));
    return keys.length === 0 ? [] : [{ isImported: false, keys, expired, cells: Float64Array.from(cells) }];
  }
}

/**
 * Whether the series may be joined with a series of another host, an alias or a key that is not canonical.
 */
function mayBeJoined(key: string): boolean {
  return (
    key.includes('host_name=') ||
    mayEqualAlias({ job: REPORT_JOB, [METRIC_NAME]: metricName(key) }) ||
    upgradeSeriesKey(key) !== key
  );
}
