/** Reads the reports that the legacy broker flushed to its store. */
import type { Logger } from '@ringwatch/kernel';
import { justAfter, type Labels, type Report } from '@ringwatch/metrics';
import type { MetricsStore } from '@ringwatch/metrics-store';
import type { Retry } from './report-importer.ts';

export type SourceStore = Pick<MetricsStore, 'hostIds' | 'range'>;

export interface StoredReportsOptions {
  readonly store: SourceStore;
  readonly retry: Retry;
  readonly logger: Logger;
}

const PAGE_REPORTS = 1_000;
/** Hosts are listed in one request, because concurrent writes change their order between pages. */
const HOSTS_MAX = 2 ** 31 - 1;

export function storedHostIds({ store, retry }: StoredReportsOptions): Promise<string[]> {
  return retry(() => store.hostIds(0, HOSTS_MAX));
}

/**
 * The stored reports of one host in pages, oldest first.
 * @param labels added to the newest report if no report has labels. A host keeps its labels after the report
 *   that stated them has expired, and only a report can carry them into the cluster.
 */
export async function* storedReports(
  { store, retry, logger }: StoredReportsOptions,
  hostId: string,
  labels: Labels | undefined,
): AsyncGenerator<readonly Report[], void, undefined> {
  let needsLabels = labels !== undefined;
  for (let start = 0; ;) {
    const from = start;
    // One more report than the page holds shows whether this is the last page.
    const { reports, unreadable } = await retry(() => store.range(hostId, from, Infinity, PAGE_REPORTS + 1));
    if (unreadable.length > 0)
      logger.warn({ hostId, count: unreadable.length, first: unreadable[0] }, 'skipping corrupt reports');
    needsLabels &&= reports.every((report) => report.labels === undefined);
    if (reports.length <= PAGE_REPORTS) {
      yield reports.map((report) =>
        needsLabels && report === reports.at(-1) ? { ...report, labels } : report,
      );
      return;
    }
    yield reports.slice(0, PAGE_REPORTS);
    start = justAfter((reports[PAGE_REPORTS - 1] as Report).timestamp);
  }
}
