/**
 * Reads stored reports from the brokers, one host at a time and oldest first.
 *
 * 1. Memory does not grow with the range: it holds all host ids, and one page each for a few hosts.
 * 2. A failed query is retried for about a minute.
 * 3. Gaps in the responses are reported once per host and reason.
 */
import type { BrokerQueries } from '@ringwatch/broker-client';
import { HostStatus, type GetMetricsReply, type ListHostsReply, type Range } from '@ringwatch/contracts';
import type { RangeSeconds } from '@ringwatch/history-blocks';
import { compileGlob, toFault } from '@ringwatch/kernel';
import { unpackResponse, type Report } from '@ringwatch/metrics';
import { HostExport, type ExportSelection } from './host-export.ts';

/** The number of hosts whose first page is prefetched. */
const PREFETCH_HOSTS = 4;

export class StoredReports extends HostExport {
  hosts = 0;

  constructor(
    private readonly queries: Pick<BrokerQueries, 'getMetrics' | 'listHosts'>,
    private readonly wanted: ExportSelection,
    log: (line: string) => void,
  ) {
    super('report', log);
  }

  get reports(): number {
    return this.count;
  }

  /** @throws {Fault} the last attempt's error, if no broker responds. */
  async *pages(): AsyncGenerator<readonly Report[]> {
    const hostIds = await this.#hostIds();
    this.hosts = hostIds.length;
    yield* this.readHosts(hostIds, {
      pagesOf: (hostId) => this.#pagesOf(hostId),
      sizeOf: (reports) => reports.length,
      prefetchHosts: PREFETCH_HOSTS,
    });
  }

  async #hostIds(): Promise<readonly string[]> {
    const hostIds: string[] = [];
    for (let after: string | undefined = ''; after !== undefined;) {
      const request = { after, limit: 0, labels: {}, status: HostStatus.UNSPECIFIED, includeUnlisted: true };
      const reply: ListHostsReply = await this.runQuery('the list of hosts', () =>
        this.queries.listHosts(request),
      );
      hostIds.push(...reply.hosts.map(({ hostId }) => hostId));
      after = reply.nextAfter || undefined;
    }
    return hostIds.filter(compileGlob(this.wanted.hosts));
  }

  async *#pagesOf(hostId: string): AsyncGenerator<readonly Report[]> {
    const { from, to, rangesOf } = this.wanted;
    for (const range of rangesOf?.(hostId) ?? [{ start: from, end: to }]) yield* this.#pagesIn(hostId, range);
  }

  async *#pagesIn(hostId: string, { start: from, end }: RangeSeconds): AsyncGenerator<readonly Report[]> {
    const { metrics } = this.wanted;
    for (let start: number | undefined = from; start !== undefined;) {
      const reply = await this.#page(hostId, { start, end });
      if (reply === undefined) return;
      // The `late` flag describes delivery to these brokers, so it is not exported.
      const reports = unpackResponse(hostId, reply).map((report) => ({ ...report, late: false }));
      yield metrics.length === 0 ? reports : reports.filter(({ schema }) => schema.keys.length > 0);
      start = reply.nextStart;
    }
  }

  /** Returns undefined if the host has been deleted since the listing. */
  async #page(hostId: string, value: Range): Promise<GetMetricsReply | undefined> {
    const metrics = [...this.wanted.metrics];
    const request = { hostId, when: { $case: 'range', value }, metrics, limit: 0, packed: true } as const;
    try {
      return await this.runQuery(hostId, () => this.queries.getMetrics(request));
    } catch (error) {
      if (toFault(error).code === 'not_found') return undefined;
      throw error;
    }
  }
}
