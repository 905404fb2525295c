/**
 * Reads stored reports from the brokers, one host at a time and oldest first.
 *
 * 1. Memory does not grow with the range: it holds all host ids, and one page each for a few hosts.
 * 2. A failed query is retried for about a minute.
 * 3. Gaps in the responses are reported once per host and reason.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { BrokerQueries } from '@ringwatch/broker-client';
import {
  HostStatus,
  type Completeness,
  type GetMetricsReply,
  type ListHostsReply,
  type Missing,
  type Range,
} from '@ringwatch/contracts';
import { backoffMs, compileGlob, toFault } from '@ringwatch/kernel';
import { systemRandom } from '@ringwatch/kernel/system';
import { unpackResponse, type Report } from '@ringwatch/metrics';
import { throttleProgress } from './progress.ts';
import { plural } from './plural.ts';

export interface ReportSelection {
  /** Glob of host ids. */
  readonly hosts: string;
  /** Half-open: from <= timestamp < to, Unix seconds. */
  readonly from: number;
  readonly to: number;
  /** Series keys or metric names. An empty list selects all. */
  readonly metrics: readonly string[];
}

/** The number of hosts whose first page is prefetched. */
const PREFETCH_HOSTS = 4;
/** Maximum gaps that are listed individually. */
const LACKS_MAX = 20;
const ATTEMPTS_MAX = 15;
const BACKOFF_BASE_MS = 500;
const BACKOFF_MAX_MS = 10_000;

interface Prefetch {
  readonly pages: AsyncGenerator<readonly Report[]>;
  readonly first: Promise<IteratorResult<readonly Report[]>>;
}

export class StoredReports {
  hosts = 0;
  hostsDone = 0;
  reports = 0;
  readonly gaps: GapList;
  readonly #queries: Pick<BrokerQueries, 'getMetrics' | 'listHosts'>;
  readonly #wanted: ReportSelection;
  readonly #progress: (line: () => string) => void;

  /** @param log receives gaps, and a progress line every second. */
  constructor(
    queries: Pick<BrokerQueries, 'getMetrics' | 'listHosts'>,
    wanted: ReportSelection,
    log: (line: string) => void,
  ) {
    this.#queries = queries;
    this.#wanted = wanted;
    this.gaps = new GapList(log);
    this.#progress = throttleProgress(log);
  }

  /** @throws {Fault} the last attempt's error, if no broker responds. */
  async *pages(): AsyncGenerator<readonly Report[]> {
    const hostIds = await this.#hostIds();
    this.hosts = hostIds.length;
    const prefetches: Prefetch[] = [];
    for (let next = 0; this.hostsDone < hostIds.length; this.hostsDone++) {
      while (prefetches.length <= PREFETCH_HOSTS && next < hostIds.length)
        prefetches.push(this.#prefetch(hostIds[next++] as string));
      const { pages, first } = prefetches.shift() as Prefetch;
      for (let page = await first; page.done !== true; page = await pages.next()) {
        this.reports += page.value.length;
        this.#progress(
          () => `${this.hostsDone} of ${plural(this.hosts, 'host')}, ${plural(this.reports, 'report')}`,
        );
        yield page.value;
      }
    }
  }

  #prefetch(hostId: string): Prefetch {
    const pages = this.#pagesOf(hostId);
    const first = pages.next();
    first.catch(() => undefined); // The rejection is handled when this host is read.
    return { pages, first };
  }

  async #hostIds(): Promise<readonly string[]> {
    const hostIds: string[] = [];
    for (let after: string | undefined = ''; after !== undefined;) {
      const request = { after, limit: 0, labels: {}, status: HostStatus.UNSPECIFIED, includeUnlisted: true };
      const reply: ListHostsReply = await retryQuery(() => this.#queries.listHosts(request));
      this.gaps.add('the list of hosts', reply.completeness);
      hostIds.push(...reply.hosts.map(({ hostId }) => hostId));
      after = reply.nextAfter || undefined;
    }
    return hostIds.filter(compileGlob(this.#wanted.hosts));
  }

  async *#pagesOf(hostId: string): AsyncGenerator<readonly Report[]> {
    const { from, to: end, metrics } = this.#wanted;
    for (let start: number | undefined = from; start !== undefined;) {
      const reply = await this.#page(hostId, { start, end });
      if (reply === undefined) return;
      this.gaps.add(hostId, reply.completeness);
      // The `late` flag describes delivery to these brokers, so it is not exported.
      const reports = unpackResponse(hostId, reply).map((report) => ({ ...report, late: false }));
      yield metrics.length === 0 ? reports : reports.filter(({ schema }) => schema.keys.length > 0);
      start = reply.nextStart;
    }
  }

  /** Returns undefined if the host has been deleted since the listing. */
  async #page(hostId: string, value: Range): Promise<GetMetricsReply | undefined> {
    const metrics = [...this.#wanted.metrics];
    const request = { hostId, when: { $case: 'range', value }, metrics, limit: 0, packed: true } as const;
    try {
      return await retryQuery(() => this.#queries.getMetrics(request));
    } catch (error) {
      if (toFault(error).code === 'not_found') return undefined;
      throw error;
    }
  }
}

/** Logs and collects the gaps of responses, once per subject and reason. */
export class GapList {
  /** Describes the first gaps. */
  readonly listed: string[] = [];
  readonly #seen = new Set<string>();

  constructor(private readonly log: (line: string) => void) {}

  get count(): number {
    return this.#seen.size;
  }

  add(subject: string, completeness: Completeness | undefined): void {
    for (const missing of completeness?.missing ?? []) {
      const before = this.count;
      if (this.#seen.add(`${subject}\n${missing.why}`).size === before) continue;
      if (before === LACKS_MAX) this.log('further gaps are only counted');
      if (before >= LACKS_MAX) continue;
      const lack = `${subject} lacks ${lackText(missing)}`;
      this.listed.push(lack);
      this.log(lack);
    }
  }
}

function lackText({ what, from, to, why }: Missing): string {
  const time = (seconds: number): string => new Date(seconds * 1_000).toISOString();
  const since = from === undefined ? '' : ` from ${time(from)}`;
  const until = to === undefined ? '' : ` up to ${time(to)}`;
  return `${what}${since}${until}: ${why}`;
}

/** Retries a query with backoff, because brokers may restart or elect a leader. */
export async function retryQuery<R>(query: () => Promise<R>): Promise<R> {
  for (let attempt = 0; ; attempt++) {
    try {
      return await query();
    } catch (error) {
      const { code, retryable } = toFault(error);
      const isTransient = retryable || code === 'deadline_exceeded';
      if (!isTransient || attempt === ATTEMPTS_MAX) throw error;
      await delay(backoffMs(systemRandom, attempt, BACKOFF_BASE_MS, BACKOFF_MAX_MS));
    }
  }
}
