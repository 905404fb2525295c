/** The rules of routing that differ between the kinds of read. */
import { REVISION_SECONDS } from '@ringwatch/replica';
import type { BatchCompleteness } from '../batch-completeness.ts';
import { packReports } from '../packed-reports.ts';
import type { ReadKind, Reads } from '../partition-reader.ts';
import {
  ReportsProgress,
  ScanProgress,
  SINGLE_BATCH,
  SummaryProgress,
  type ReadProgress,
} from './read-progress.ts';

export interface RoutedKind<K extends ReadKind> {
  /** The oldest time that the request needs from the history, in Unix seconds; Infinity if it needs none. */
  historyStart(request: Reads[K]['request']): number;
  /** True if the size of a response hardly depends on its partitions, so that fewer calls cost less. */
  readonly reusesBrokers?: boolean;
  /** The content of a batch without data. */
  empty(nowMs: number): Omit<Reads[K]['batch'], keyof BatchCompleteness>;
  progress(
    request: Reads[K]['request'],
    partitions: readonly number[],
    partitionOf: (hostId: string) => number,
  ): ReadProgress<Reads[K]['request'], Reads[K]['batch']>;
}

const HOST_TABLES = { historyStart: () => Infinity, progress: () => SINGLE_BATCH };

const SUMMARIES: RoutedKind<'summaries' | 'rollups'> = {
  historyStart: ({ start }) => start,
  empty: () => ({ pieces: [], uncovered: [] }),
  progress: (request, partitions, partitionOf) => new SummaryProgress(request, partitions, partitionOf),
};

export const ROUTED_KINDS: { readonly [K in ReadKind]: RoutedKind<K> } = {
  scan: {
    historyStart: ({ content, start }) => (content === 'latest' ? Infinity : start),
    empty: (nowMs) => ({ hosts: [], schemas: [], bytes: new Uint8Array(), cells: new Float64Array(), nowMs }),
    progress: (request, partitions) => new ScanProgress(request, partitions),
  },
  hosts: { ...HOST_TABLES, empty: () => ({ hosts: [], total: 0, latest: packReports([]) }) },
  cohorts: { ...HOST_TABLES, empty: (nowMs) => ({ cohorts: [], windowSeconds: undefined, nowMs }) },
  partitions: { ...HOST_TABLES, empty: () => ({ statuses: [] }) },
  blocks: { ...HOST_TABLES, empty: () => ({}) },
  reports: {
    historyStart: ({ ranges }) => ranges.reduce((oldest, { start }) => Math.min(oldest, start), Infinity),
    empty: () => ({ results: [] }),
    progress: (request, partitions) => new ReportsProgress(request, partitions),
  },
  revisions: {
    historyStart: ({ firstWindow }) => firstWindow * REVISION_SECONDS,
    empty: () => ({ base: '', revisions: new Float64Array(), expiredUntil: -Infinity, expiryEdges: [] }),
    progress: () => SINGLE_BATCH,
  },
  sealed: {
    historyStart: ({ startMs }) => startMs / 1_000,
    empty: () => ({}),
    progress: () => SINGLE_BATCH,
  },
  summaries: SUMMARIES,
  rollups: SUMMARIES,
  // The evaluation routes its own reads around a history gap.
  fragment: {
    reusesBrokers: true,
    historyStart: () => Infinity,
    empty: () => ({}),
    progress: () => SINGLE_BATCH,
  },
};
