/** Finds the series of one selector in the blocks of one partition. */
import {
  BlockScan,
  REPORTS_KEY,
  type BlockReader,
  type Condensing,
  type FoundSeries,
  type LiveBlock,
  type PageQuery,
  type ScannedSeries,
  type ScanOptions,
  type SeriesId,
} from '@ringwatch/history-blocks';
import type { SeriesKey } from '@ringwatch/metrics';
import { METRIC_NAME, type Labels } from '@ringwatch/promql';
import { rolledHours, rolledRanges, type RolledRange, type TimeRange } from '../../model/expiry.ts';
import { HOUR_SECONDS } from '../../model/hours.ts';
import { parseStoredKey, seriesLabels, targetLabels } from '../../model/host-labels.ts';
import { labelsOfKey } from '../../model/key-labels.ts';
import { KeySelection } from '../../model/key-selection.ts';
import { listedValues, SeriesFilter } from '../../model/series-filter.ts';
import { UP_KEY } from '../../model/up.ts';
import type { ExpiredHost, ReportingHost, SealedPartition, SealedView } from '../../port/blocks-batch.ts';
import { isTouchedBy } from '../../port/scan-batch.ts';
import type { SourceContext } from '../source-context.ts';
import type { RegexMatchers } from '../regex-matchers.ts';
import { followsCursor } from '../series-cursor.ts';
import { stepsInSeconds, type Feedback, type SeriesRequest } from '../source.ts';

/** The estimated size of a series in the result of a search, with its labels. */
const FOUND_BYTES = 1_000;

interface BlockRead extends Pick<SealedView, 'nowMs' | 'sealedUntil' | 'evictedUntil'> {
  readonly context: SourceContext;
  readonly request: SeriesRequest;
  readonly feedback: Feedback;
  readonly range: TimeRange;
  readonly regexes: RegexMatchers;
  readonly reader: BlockReader;
}

/** The part of a read that all partitions share. */
interface PreparedRead extends BlockRead, Required<Pick<PageQuery, 'labels'>> {
  readonly filter: SeriesFilter;
  readonly keys: KeySelection;
  readonly options: ScanOptions;
}

export interface RolledHost extends ExpiredHost {
  /** The ranges that rollups serve. At least one. */
  readonly rolled: readonly RolledRange[];
}

export class PartitionBlocks {
  /** By id. */
  readonly reporting: ReadonlyMap<string, ReportingHost & { readonly target: Labels }>;
  readonly importing: readonly string[];
  readonly rolledHosts: readonly RolledHost[];
  readonly #options: ScanOptions;
  /** The hosts of a fleet have the same keys. */
  readonly #keys = new Map<string, SeriesKey>();

  constructor(
    readonly read: PreparedRead,
    { importing, reporting, expired, pendingTombstones }: SealedPartition,
    readonly blocks: readonly LiveBlock[],
  ) {
    this.rolledHosts = expired
      .map((host) => ({ ...host, rolled: rolledRanges(host.expiry, read.evictedUntil, read.range) }))
      .filter(({ rolled }) => rolled.length > 0);
    this.#options = { ...read.options, pendingTombstones };
    this.importing = importing;
    this.reporting = new Map(
      reporting.map((host) => [host.hostId, { ...host, target: targetLabels(host.hostId, host.labels) }]),
    );
  }

  static prepare(read: BlockRead): PreparedRead {
    const { context, request, range, regexes, nowMs } = read;
    const steps = stepsInSeconds(request);
    const options: ScanOptions = {
      ...range,
      nowMs,
      skipsTexts: true,
      wants: steps && isTouchedBy(steps),
      signal: context.signal,
      pause: (work) => context.checkpoint(work),
      onFault: ({ name, startMs, endMs }, { code, detail }) => {
        const cause = code === 'data_loss' ? 'corrupt' : 'unavailable';
        // Gaps with the same text merge, so an outage gives one warning instead of one per block.
        const why = cause === 'corrupt' ? detail : detail.replace(name, 'history blocks');
        context.addGaps([{ what: 'history', from: startMs / 1_000, to: endMs / 1_000, why, cause }]);
      },
    };
    const labels = regexes.plain.flatMap(({ name }) => {
      const values = name === METRIC_NAME ? undefined : listedValues(regexes.plain, name);
      return values === undefined || values.includes('') ? [] : [[name, values] as const];
    });
    return {
      ...read,
      options,
      labels,
      filter: new SeriesFilter(regexes.plain),
      keys: new KeySelection(request),
    };
  }

  /** A scan holds decoded timestamps, so it must not outlive its partition's turn. */
  openScan(): BlockScan {
    const raw = this.blocks.filter(({ resolution }) => resolution === 'raw');
    return new BlockScan(this.read.reader, raw, { ...this.#options, condensing: this.#createCondensing() });
  }

  /** Rollups have the time of expired samples, and later sources may have data from `sealedUntil` on. */
  #createCondensing(): Condensing | undefined {
    const { request, feedback, range, nowMs, sealedUntil } = this.read;
    const { condenserOf } = feedback;
    // A choice between a key and its fallbacks needs the times of all rows.
    if (condenserOf === undefined || (request.metrics?.length ?? 0) > 0) return undefined;
    const rolledUntil = new Map(
      this.rolledHosts.map(({ origin, hostId, rolled }) => [
        origin + hostId,
        rolledHours(rolled, range, nowMs).end,
      ]),
    );
    const isOnlySource: Condensing['isOnlySource'] = ({ origin, hostId }, { firstMs, lastMs }) => {
      const from = rolledUntil.size === 0 ? 0 : (rolledUntil.get(origin + hostId) ?? 0);
      return from * 1_000 <= firstMs && lastMs < sealedUntil * 1_000;
    };
    return { condenserOf, isOnlySource, isTyped: request.exactRange !== undefined };
  }

  /** Scans the rollups of all {@link rolledHosts}. @param hoursBefore widens the range. */
  openHourlyScan(hoursBefore = 0): BlockScan {
    const { reader, range, nowMs } = this.read;
    const hourly = this.blocks.filter(({ resolution }) => resolution === 'hourly');
    const end = this.rolledHosts.reduce(
      (latest, { rolled }) => Math.max(latest, rolledHours(rolled, range, nowMs).end),
      0,
    );
    const start = rolledHours([], range, nowMs).start - hoursBefore * HOUR_SECONDS;
    return new BlockScan(reader, hourly, { ...this.#options, start, end, wants: undefined });
  }

  /** The series `REPORTS_KEY` has the labels of the host's `up`. */
  labelsOf({ origin, hostId, key }: Pick<SeriesId, 'origin' | 'hostId' | 'key'>): Labels {
    if (origin === 'imported') return labelsOfKey(key);
    return seriesLabels(
      this.reporting.get(hostId)?.target as Labels,
      key === REPORTS_KEY ? UP_KEY : this.#parse(key),
    );
  }

  #parse(key: string): SeriesKey {
    const parsed = this.#keys.getOrInsertComputed(key, () => parseStoredKey(key));
    return parsed;
  }

  /** Returns the matching series, and the series `REPORTS_KEY` of the hosts `timed`. */
  async find(
    scan: BlockScan,
    timed: ReadonlySet<string>,
    onSeries?: () => void,
  ): Promise<readonly FoundSeries[]> {
    const { context, filter, regexes, labels } = this.read;
    let count = 0;
    const accepts = (id: SeriesId): boolean => {
      if (id.key === REPORTS_KEY ? !timed.has(id.hostId) : !this.#matches(id)) return false;
      onSeries?.();
      count++;
      context.checkMemory(count * FOUND_BYTES);
      return true;
    };
    const names = timed.size > 0 && filter.names ? [REPORTS_KEY, ...filter.names] : filter.names;
    const hostIds = { imported: this.importing, reported: [...this.reporting.keys()] };
    const found = await scan.find({ hostIds, names, labels, accepts });
    if (regexes.names.length === 0) return found;
    const matching = new Set(await regexes.filter(found, ({ id }) => this.labelsOf(id)));
    return found.filter((series) => series.id.key === REPORTS_KEY || matching.has(series));
  }

  /** Decodes the series that follow the request's cursor. */
  async *decode(scan: BlockScan, found: readonly FoundSeries[]): AsyncGenerator<ScannedSeries[]> {
    const { context, request } = this.read;
    try {
      yield* scan.read(found.filter(({ id }) => followsCursor(context, id, request.after)));
    } finally {
      context.profile?.addBlocks(scan.blocks.length, scan.bytesRead, scan.minuteRollupsRead);
    }
  }

  #matches(id: SeriesId): boolean {
    const { filter, keys, feedback } = this.read;
    if (id.origin === 'imported') return filter.matchesFullKey(id.key);
    if (!filter.matchesName(id.name) || !keys.maySelect(id.key)) return false;
    // An exact key decides the rows of its fallbacks, even if the consumer ignores it.
    const isWanted = (feedback.wants?.(id.hostId, id.key) ?? true) || keys.isExact(id.key);
    return isWanted && (!filter.hasLabelMatchers || filter.matches(this.labelsOf(id)));
  }
}
