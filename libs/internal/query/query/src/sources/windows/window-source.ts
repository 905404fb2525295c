/**
 * The stored windows with their rollups, and the log. It scans them through the read port, at this broker or
 * at a peer, and so covers every slice.
 */
import type { Matcher } from '@ringwatch/promql';
import { guessPast, isNeeded } from '../../model/past.ts';
import type { KeyedSeries } from '../../model/rolled-series.ts';
import { unionOf } from '../../model/selector-hosts.ts';
import { toScanSources, type ScanRequest } from '../../port/scan-batch.ts';
import { countSeriesIn, createBatch, type Batch } from '../batch.ts';
import { collectValues } from '../listings.ts';
import {
  rangeOfSlice,
  stepsInSeconds,
  type BatchStream,
  type SeriesRequest,
  type Slice,
  type Source,
  type SourceRead,
} from '../source.ts';
import { LabelScan } from './label-scan.ts';
import { RegexMatchers } from '../regex-matchers.ts';
import type { ColumnScan } from './scan-selection.ts';
import { scanTables } from './scan-tables.ts';
import { TableBatch } from './table-batch.ts';

export const WINDOW_SOURCE: Source = {
  async select(read) {
    const regexes = new RegexMatchers(read.context, read.request.matchers);
    const matchers = await narrowMatchers(read, regexes);
    return { streams: read.slices.map((slice) => scanSlice(read, slice, matchers, regexes)), remaining: [] };
  },

  async list({ context, request, slices }, listing) {
    for (const slice of slices) await new LabelScan(context, { ...request, ...slice }, listing).run();
    return [];
  },

  async pasts({ context, request, slices }, found) {
    const { scope, startMs, endMs, needs } = request;
    const pasts = { startMs, endMs, needs };
    for (const { hostIds, partitions } of slices) {
      const scan: ScanRequest = { start: 0, end: 0, content: 'latest', matchers: [], scope, hostIds, pasts };
      for await (const { hosts } of context.read('scan', scan, hostIds, partitions))
        found.push(
          ...hosts
            .map((host) => host.past ?? guessPast(host, context.nowMs()))
            .filter((one) => isNeeded(one, pasts)),
        );
    }
    return [];
  },

  hosts: (context, request) => context.read('cohorts', request, request.hostIds),

  revisions: (context, request) =>
    context.probe('revisions', request, request.addsSampleHosts === true ? undefined : request.hostIds),
};

async function* scanSlice(
  { context, request, feedback }: SourceRead<SeriesRequest>,
  slice: Slice,
  matchers: readonly Matcher[],
  regexes: RegexMatchers,
): BatchStream {
  const hasRegexes = regexes.names.length > 0;
  const scan = { ...toScan(request, slice, matchers), wants: feedback.wants };
  // The merge copies the series that continue in the head. Only the blocks' own source can rule out an
  // overlap.
  const mayCondense = slice.endMs < request.endMs && slice.skipsBlocks === undefined;
  const condenserOf = mayCondense && request.metrics === undefined ? feedback.condenserOf : undefined;
  for await (const scanned of scanTables(context, scan)) {
    const { hostId, skipsReports = false } = scanned.host;
    // A host without reports in this slice may have some in the blocks.
    const batch = skipsReports && slice.skipsBlocks ? { ...scanned, host: { hostId } } : scanned;
    const matching = hasRegexes ? await applyRegexes(batch, regexes) : batch;
    const isCondensed = condenserOf !== undefined && matching instanceof TableBatch;
    yield [isCondensed ? matching.condense(condenserOf) : matching];
  }
}

function toScan(request: SeriesRequest, slice: Slice, matchers: readonly Matcher[]): ColumnScan {
  const { scope, rollups, metrics, exactRange, reportTimes, ignoresExpiry = false } = request;
  return {
    ...rangeOfSlice(request, slice),
    partitions: slice.partitions,
    hostIds: slice.hostIds,
    skipsBlocks: slice.skipsBlocks,
    content: reportTimes === undefined ? 'samples' : 'reports',
    unit: exactRange === undefined && reportTimes === undefined ? 'ms' : 's',
    sources: toScanSources(request.origin),
    steps: stepsInSeconds(request),
    sortsHosts: true,
    matchers,
    scope,
    rollups,
    keys: { metrics },
    ignoresExpiry,
  };
}

/**
 * Narrows a scan without sending it a regular expression: the query thread tests the label values that are
 * cheap to find, and the scan skips the rejected values. A value that is not found only costs time.
 */
async function narrowMatchers(
  read: SourceRead<SeriesRequest>,
  regexes: RegexMatchers,
): Promise<readonly Matcher[]> {
  const { names, plain } = regexes;
  if (names.length === 0) return plain;
  const hostIds = unionOf(read.slices.map((slice) => slice.hostIds));
  const request = { ...read.request, matchers: plain, hostIds, isActiveOnly: true };
  const known = new Map(names.map((name) => [name, new Set([''])]));
  for (const [name, values] of known) await read.listStored(request, collectValues(name, values));
  return [...plain, ...(await regexes.exclusions(known))];
}

/** A table stays in the kernel's memory if all of its series match. */
async function applyRegexes(batch: Batch, regexes: RegexMatchers): Promise<Batch> {
  const all = Array.from({ length: countSeriesIn(batch) }, (_, i) => i);
  const seriesAt = (i: number): KeyedSeries => batch.series[i] as KeyedSeries;
  const kept = await regexes.filter(all, (i) => batch.table?.labels(i) ?? seriesAt(i).labels);
  return kept.length === all.length ? batch : createBatch(batch, kept.map(seriesAt));
}
