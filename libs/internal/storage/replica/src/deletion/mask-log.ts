/** Removes deleted series from the data of log entries. Every reader of the retained log uses it. */
import { Block, encodeBlock, type Report } from '@ringwatch/metrics';
import {
  dataIndexOf,
  gatherSeries,
  Mask,
  ReportStatus,
  type HostRecord,
  type PartitionState,
  type SampleGroup,
  type SeriesDeletions,
  type SeriesTable,
} from '@ringwatch/partition';
import { mergeSeries, type SampleSeries } from '@ringwatch/samples';
import { reportsOf, type RetainedEntry } from '../log/retained-log.ts';

/** The states of some tests and of other packages' fakes have no deletions. */
export type DeletionState = Partial<Pick<PartitionState, 'seriesDeletions'>>;

/** A group of samples, and the `dataIndexOf` its entry. */
export interface LoggedGroup {
  readonly group: SampleGroup;
  readonly dataIndex: number;
}

type SampleFilter = Parameters<typeof gatherSeries>[2];

const NO_SAMPLES = new Float64Array(0);

/** Masks the reports of many entries. It builds one mask per host and set of deletions. */
export class ReportMasks {
  /** The reports from which {@link apply} has removed values. */
  readonly changed = new WeakSet<Report>();
  readonly #masks = new Map<string, Mask | undefined>();

  constructor(private readonly state: DeletionState) {}

  /** Whether a deletion follows the entry. */
  concerns(entry: RetainedEntry): boolean {
    return dataIndexOf(entry) < (this.state.seriesDeletions?.lastIndex ?? 0);
  }

  /** Returns the report itself if nothing is deleted, and undefined if it is deleted as a whole. */
  apply(entry: RetainedEntry, report: Report): Report | undefined {
    if (!this.concerns(entry)) return report;
    const deletions = this.state.seriesDeletions as SeriesDeletions;
    const dataIndex = dataIndexOf(entry);
    const id = `${deletions.neighboursOf(dataIndex).next} ${deletions.lastIndex} ${report.hostId}`;
    if (!this.#masks.has(id))
      this.#masks.set(id, Mask.of(deletions.tombstonesAfter(dataIndex), report.hostId, 'reported'));
    const mask = this.#masks.get(id);
    const masked = mask === undefined ? report : mask.report(report);
    if (masked !== undefined && masked !== report) this.changed.add(masked);
    return masked;
  }
}

/** Returns an entry that has only the accepted and late reports of `retained`, without deleted series. */
export function maskReportsEntry(state: DeletionState, retained: RetainedEntry): RetainedEntry {
  const { entry } = retained;
  const masks = new ReportMasks(state);
  if (entry.kind !== 'reports' || !masks.concerns(retained)) return retained;
  const reports = reportsOf(retained).flatMap((report) => masks.apply(retained, report) ?? []);
  return {
    index: retained.index,
    entry: { ...entry, block: new Block(encodeBlock(reports.map((report) => ({ ...report, late: false })))) },
    statuses: Uint8Array.from(reports, ({ late }) => (late ? ReportStatus.late : ReportStatus.accepted)),
    schemas: [...new Map(reports.map(({ schema }) => [schema.hash, schema])).values()],
  };
}

/** As `gatherSeries`, without deleted samples. A deleted sample does not win its timestamp. */
export function gatherUndeleted(
  { seriesDeletions: deletions }: DeletionState,
  { hostId }: HostRecord,
  { table, groups }: { readonly table: SeriesTable; readonly groups: readonly LoggedGroup[] },
  filter?: SampleFilter,
): SampleSeries[] {
  const gather = (some: readonly LoggedGroup[], own: SampleFilter): SampleSeries[] =>
    gatherSeries(
      some.map(({ group }) => group),
      table,
      own,
    );
  if (deletions === undefined || groups.every(({ dataIndex }) => dataIndex >= deletions.lastIndex))
    return gather(groups, filter);
  const byKey = new Map<string, SampleSeries[]>();
  for (const run of splitByDeletions(deletions, groups, ({ dataIndex }) => dataIndex)) {
    const mask = Mask.of(deletions.tombstonesAfter((run[0] as LoggedGroup).dataIndex), hostId, 'imported');
    for (const series of gather(run, filter && { ...filter, isKeysOnly: false })) {
      const masked = mask === undefined ? series : mask.series(series);
      if (masked !== undefined) byKey.set(series.key, [...(byKey.get(series.key) ?? []), masked]);
    }
  }
  if (filter?.isKeysOnly ?? false)
    return Array.from(byKey.keys(), (key) => ({ key, timestamps: NO_SAMPLES, values: NO_SAMPLES }));
  return Array.from(byKey.values(), mergeSeries);
}

/** Splits items into runs of neighbours that the same deletions cover. */
export function splitByDeletions<T>(
  deletions: SeriesDeletions | undefined,
  items: readonly T[],
  dataIndexOfItem: (item: T) => number,
): T[][] {
  const runs: T[][] = [];
  let bounds = { previous: Infinity, next: Infinity };
  for (const item of items) {
    const dataIndex = dataIndexOfItem(item);
    if (dataIndex < bounds.previous || dataIndex >= bounds.next) {
      bounds = deletions?.neighboursOf(dataIndex) ?? { previous: 0, next: Infinity };
      runs.push([]);
    }
    runs.at(-1)?.push(item);
  }
  return runs;
}
