/**
 * Streams a time range of many hosts as pages, one host after another. The first pages of the next few hosts
 * are prefetched, which bounds memory use however slow the consumer is.
 */
import { checkIntegers } from '@ringwatch/kernel';
import { justAfter } from '@ringwatch/metrics';
import type { MetricsStore, StoredRange } from './metrics-store.ts';

export interface ReadHostsOptions {
  readonly hostIds: readonly string[];
  /** start <= timestamp < end, Unix seconds. */
  readonly start: number;
  readonly end: number;
  /** Reports per page, 1 to 10,000. Default 1,000. */
  readonly pageReports?: number;
  /** The number of hosts to prefetch, 0 to 64. Default 4. */
  readonly ahead?: number;
}

/** A page of one host's reports, oldest first. The next page continues after the last of them. */
export interface HostPage extends StoredRange {
  readonly hostId: string;
}

const PAGE_REPORTS = 1_000;
const PAGE_REPORTS_MAX = 10_000;
const AHEAD = 4;
const AHEAD_MAX = 64;

/** @throws {Fault} `invalid_argument` for invalid options; otherwise as `MetricsStore.range`. */
export async function* readHosts(
  store: Pick<MetricsStore, 'range'>,
  { hostIds, start, end, pageReports = PAGE_REPORTS, ahead = AHEAD }: ReadHostsOptions,
): AsyncGenerator<HostPage, void, undefined> {
  checkIntegers(
    { pageReports, ahead },
    { pageReports: { min: 1, max: PAGE_REPORTS_MAX }, ahead: { min: 0, max: AHEAD_MAX } },
  );
  const read = (hostId: string, from: number): Promise<StoredRange> => {
    const page = store.range(hostId, from, end, pageReports);
    // The error is thrown when the page is consumed, which may never happen.
    page.catch(() => undefined);
    return page;
  };
  const first: Promise<StoredRange>[] = [];
  for (const [i, hostId] of hostIds.entries()) {
    while (first.length <= ahead && i + first.length < hostIds.length)
      first.push(read(hostIds[i + first.length] as string, start));
    let page = await (first.shift() as Promise<StoredRange>);
    for (;;) {
      const last = page.reports.at(-1);
      if (last !== undefined || page.unreadable.length > 0) yield { hostId, ...page };
      if (last === undefined || page.reports.length < pageReports) break;
      page = await read(hostId, justAfter(last.timestamp));
    }
  }
}
