/**
 * The reports that brokers have, host after host, each host's oldest first.
 *
 * 1. What is in memory does not grow with the range: it is a page of a few hosts, and the ids of all.
 * 2. A broker that does not answer is asked again for about a minute.
 * 3. What answers lack is told, each reason once a host.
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
import { unpackAnswer, type Report } from '@ringwatch/metrics';
import { eachSecond } from './each-second.ts';

export interface Wanted {
  /** Glob of host ids. */
  readonly hosts: string;
  /** Half-open: from <= timestamp < to, Unix seconds. */
  readonly from: number;
  readonly to: number;
  /** Series keys or metric names; none: all. */
  readonly metrics: readonly string[];
}

/** Hosts whose first page is asked for while another one is written. */
const AHEAD = 4;
/** Lines about what is missing. */
const LACKS_MAX = 20;
const ATTEMPTS_MAX = 15;
const BACKOFF_BASE_MS = 500;
const BACKOFF_MAX_MS = 10_000;

interface Begun {
  readonly pages: AsyncGenerator<readonly Report[]>;
  readonly first: Promise<IteratorResult<readonly Report[]>>;
}

export class StoredReports {
  hosts = 0;
  hostsDone = 0;
  reports = 0;
  /** What is missing, in words: the first of it, and how much there is. */
  readonly lacks: string[] = [];
  lacking = 0;
  readonly #queries: Pick<BrokerQueries, 'getMetrics' | 'listHosts'>;
  readonly #wanted: Wanted;
  readonly #tell: (line: string) => void;
  readonly #progress: (line: () => string) => void;

  /** @param tell takes what is missing, and once a second how far it is. */
  constructor(
    queries: Pick<BrokerQueries, 'getMetrics' | 'listHosts'>,
    wanted: Wanted,
    tell: (line: string) => void,
  ) {
    this.#queries = queries;
    this.#wanted = wanted;
    this.#tell = tell;
    this.#progress = eachSecond(tell);
  }

  /** @throws {Fault} of the last attempt, when no broker answers. */
  async *pages(): AsyncGenerator<readonly Report[]> {
    const hostIds = await this.#hostIds();
    this.hosts = hostIds.length;
    const begun: Begun[] = [];
    for (let next = 0; this.hostsDone < hostIds.length; this.hostsDone++) {
      while (begun.length <= AHEAD && next < hostIds.length)
        begun.push(this.#begin(hostIds[next++] as string));
      const { pages, first } = begun.shift() as Begun;
      for (let page = await first; page.done !== true; page = await pages.next()) {
        this.reports += page.value.length;
        this.#progress(() => `${this.hostsDone} of ${this.hosts} hosts, ${this.reports} reports`);
        yield page.value;
      }
    }
  }

  #begin(hostId: string): Begun {
    const pages = this.#pagesOf(hostId);
    const first = pages.next();
    first.catch(() => undefined); // It is told when it is this host's turn.
    return { pages, first };
  }

  async #hostIds(): Promise<readonly string[]> {
    const hostIds: string[] = [];
    const lacks = this.#lacksOf('the list of hosts');
    for (let after: string | undefined = ''; after !== undefined;) {
      const request = { after, limit: 0, labels: {}, status: HostStatus.UNSPECIFIED };
      const reply: ListHostsReply = await patiently(() => this.#queries.listHosts(request));
      lacks(reply.completeness);
      hostIds.push(...reply.hosts.map(({ hostId }) => hostId));
      after = reply.nextAfter || undefined;
    }
    return hostIds.filter(compileGlob(this.#wanted.hosts));
  }

  async *#pagesOf(hostId: string): AsyncGenerator<readonly Report[]> {
    const { from, to: end, metrics } = this.#wanted;
    const lacks = this.#lacksOf(hostId);
    for (let start: number | undefined = from; start !== undefined;) {
      const reply = await this.#page(hostId, { start, end });
      if (reply === undefined) return;
      lacks(reply.completeness);
      // That one came late says something of the brokers it is from.
      const reports = unpackAnswer(hostId, reply).map((report) => ({ ...report, late: false }));
      yield metrics.length === 0 ? reports : reports.filter(({ schema }) => schema.keys.length > 0);
      start = reply.nextStart;
    }
  }

  /** Undefined: the host was deleted meanwhile. */
  async #page(hostId: string, value: Range): Promise<GetMetricsReply | undefined> {
    const metrics = [...this.#wanted.metrics];
    const request = { hostId, when: { $case: 'range', value }, metrics, limit: 0, packed: true } as const;
    try {
      return await patiently(() => this.#queries.getMetrics(request));
    } catch (error) {
      if (toFault(error).code === 'not_found') return undefined;
      throw error;
    }
  }

  #lacksOf(whose: string): (completeness: Completeness | undefined) => void {
    const told = new Set<string>();
    return (completeness) => {
      for (const missing of completeness?.missing ?? []) {
        if (told.has(missing.why)) continue;
        told.add(missing.why);
        if (this.lacking++ === LACKS_MAX) this.#tell('and more, which is only counted');
        if (this.lacking > LACKS_MAX) continue;
        const lack = `${whose} lacks ${lackText(missing)}`;
        this.lacks.push(lack);
        this.#tell(lack);
      }
    };
  }
}

function lackText({ what, from, to, why }: Missing): string {
  const time = (seconds: number): string => new Date(seconds * 1_000).toISOString();
  const since = from === undefined ? '' : ` from ${time(from)}`;
  const until = to === undefined ? '' : ` up to ${time(to)}`;
  return `${what}${since}${until}: ${why}`;
}

/** Brokers may restart, or elect a leader. */
export async function patiently<R>(ask: () => Promise<R>): Promise<R> {
  for (let attempt = 0; ; attempt++) {
    try {
      return await ask();
    } catch (error) {
      const { code, retryable } = toFault(error);
      const isPassing = retryable || code === 'deadline_exceeded';
      if (!isPassing || attempt === ATTEMPTS_MAX) throw error;
      await delay(backoffMs(systemRandom, attempt, BACKOFF_BASE_MS, BACKOFF_MAX_MS));
    }
  }
}
