/** The export loop of reports and samples: it reads one host at a time, and logs progress and gaps. */
import type { Completeness } from '@ringwatch/contracts';
import type { RangeSeconds } from '@ringwatch/history-blocks';
import { plural, retryRead, throttleProgress } from '@ringwatch/operator-client';
import { GapList } from './gap-list.ts';

export interface ExportSelection {
  /** Glob of host ids. */
  readonly hosts: string;
  /** Half-open: from <= timestamp < to, Unix seconds. */
  readonly from: number;
  readonly to: number;
  /** Series keys or metric names. An empty list selects all. */
  readonly metrics: readonly string[];
  /** Narrows the range of a host to ascending, disjoint parts. */
  readonly rangesOf?: ((hostId: string) => readonly RangeSeconds[]) | undefined;
}

interface PageSource<Host, Page> {
  readonly pagesOf: (host: Host) => AsyncGenerator<Page>;
  /** Returns the number of reports or samples in a page. */
  readonly sizeOf: (page: Page) => number;
  /** The number of later hosts whose first page is requested early. */
  readonly prefetchHosts: number;
}

interface Prefetch<Page> {
  readonly pages: AsyncGenerator<Page>;
  readonly first: Promise<IteratorResult<Page>>;
}

export abstract class HostExport {
  hostsDone = 0;
  readonly gaps: GapList;
  /** The reports or samples that have been read. */
  protected count = 0;
  readonly #progress: (line: () => string) => void;

  /** @param log receives gaps, and a progress line every second. */
  constructor(
    private readonly noun: 'report' | 'sample',
    log: (line: string) => void,
  ) {
    this.gaps = new GapList(log);
    this.#progress = throttleProgress(log);
  }

  /** Yields all pages of each host, in the order of `hosts`. */
  protected async *readHosts<Host, Page>(
    hosts: readonly Host[],
    { pagesOf, sizeOf, prefetchHosts }: PageSource<Host, Page>,
  ): AsyncGenerator<Page> {
    const started = hosts.slice(0, prefetchHosts).map((host) => prefetch(pagesOf(host)));
    for (this.hostsDone = 0; this.hostsDone < hosts.length; this.hostsDone++) {
      const next = hosts[this.hostsDone + prefetchHosts];
      if (next !== undefined) started.push(prefetch(pagesOf(next)));
      const { pages, first } = started.shift() as Prefetch<Page>;
      for (let page = await first; page.done !== true; page = await pages.next()) {
        this.count += sizeOf(page.value);
        this.#progress(
          () => `${this.hostsDone} of ${plural(hosts.length, 'host')}, ${plural(this.count, this.noun)}`,
        );
        yield page.value;
      }
    }
  }

  /** Runs a query with retries, and records the gaps of its response under `subject`. */
  protected async runQuery<Reply extends { readonly completeness?: Completeness | undefined }>(
    subject: string,
    query: () => Promise<Reply>,
  ): Promise<Reply> {
    const reply = await retryRead(query);
    this.gaps.add(subject, reply.completeness);
    return reply;
  }
}

function prefetch<Page>(pages: AsyncGenerator<Page>): Prefetch<Page> {
  const first = pages.next();
  first.catch(() => undefined); // The rejection is handled when this host is read.
  return { pages, first };
}
