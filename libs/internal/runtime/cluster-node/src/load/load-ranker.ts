/**
 * Ranks the senders, hosts and queries of the whole cluster.
 *
 * 1. Each broker proposes its heaviest rows. If any broker has more, a second round asks all brokers for the
 *    best proposals, so a ranked row includes the brokers on which it is light.
 * 2. The ranking warns of each broker that it lacks.
 * 3. Equal views share one ranking for {@link CACHE_MS}, so the number of viewers does not affect the peers.
 *
 * Tested by load-ranker.spec.ts.
 */
import { isReplaced } from '@ringwatch/cluster';
import type { ClusterMember } from '@ringwatch/contracts';
import type {
  CountLoadRequest,
  HostLoad,
  LoadCounts,
  LoadRanking,
  LoadView,
} from '@ringwatch/contracts/internal/load';
import type { Clock } from '@ringwatch/kernel';
import { CANDIDATES_MAX } from './load-counter.ts';
import { mergeRows, NO_ROWS, selectHeaviest, selectHeaviestRows } from './load-rows.ts';

/** The rows of each kind in a ranking. */
export const RANKED_MAX = 20;
const CACHE_MS = 2_000;
/** Further views are ranked without the cache. */
const CACHED_VIEWS_MAX = 32;
const PEER_TIMEOUT_MS = 1_000;
const EVICTED =
  'a broker had more senders, hosts or queries than it can count, so light rows are missing or too low';

export type RankedMember = Pick<ClusterMember, 'id' | 'state' | 'version' | 'name' | 'addresses'>;

export interface LoadRankerOptions {
  /** This broker's member id. */
  readonly self: string;
  readonly clock: Clock;
  readonly members: () => readonly RankedMember[];
  readonly countOwn: (request: CountLoadRequest) => LoadCounts;
  /** Must reject after `timeoutMs`. */
  readonly countPeer: (
    member: RankedMember,
    request: CountLoadRequest,
    timeoutMs: number,
  ) => Promise<LoadCounts>;
}

type Response =
  | { readonly kind: 'counted'; readonly member: RankedMember; readonly counts: LoadCounts }
  | { readonly kind: 'missing'; readonly member: RankedMember; readonly cause: string };

export class LoadRanker {
  readonly #cache = new Map<string, Promise<LoadRanking>>();

  constructor(private readonly options: LoadRankerOptions) {}

  rank(view: LoadView): Promise<LoadRanking> {
    const key = JSON.stringify([view.hosts, view.showsClients]);
    const cached = this.#cache.get(key);
    if (cached !== undefined) return cached;
    if (this.#cache.size >= CACHED_VIEWS_MAX) return this.#rank(view);
    const ranking = this.#rank(view).finally(() => {
      this.options.clock.after(CACHE_MS, () => void this.#cache.delete(key));
    });
    this.#cache.set(key, ranking);
    return ranking;
  }

  async #rank(view: LoadView): Promise<LoadRanking> {
    const responses = await this.#collect(view);
    const counts = listCounts(responses);
    const rows = mergeRows(counts.map((count) => count.rows ?? NO_ROWS));
    const { senders, queries } = selectHeaviestRows(rows, RANKED_MAX);
    const samplesPerSecond = counts.reduce((sum, count) => sum + count.samplesPerSecond, 0);
    const series = sumSeries(counts);
    const largerShare = (host: HostLoad): number =>
      Math.max(host.series / (series || 1), host.samplesPerSecond / (samplesPerSecond || 1));
    const seesCluster = view.hosts.includes('*');
    const warnings = responses.flatMap((response) => describeMissing(response, seesCluster));
    if (counts.some(({ hasEvicted }) => hasEvicted)) warnings.push(EVICTED);
    return {
      windowMs: Math.round(Math.max(0, ...counts.map(({ windowMs }) => windowMs))),
      samplesPerSecond,
      series,
      senders,
      hosts: selectHeaviest(rows.hosts, RANKED_MAX, largerShare),
      queries,
      showsClients: view.showsClients && seesCluster,
      warnings,
    };
  }

  async #collect(view: LoadView): Promise<Response[]> {
    const listed = this.options.members();
    const members = listed.filter((member) => !isReplaced(member, listed));
    const first = await Promise.all(members.map((member) => this.#ask(member, { view })));
    const proposals = listCounts(first);
    if (!proposals.some(({ isTruncated }) => isTruncated)) return first;
    const proposed = mergeRows(proposals.map(({ rows }) => rows ?? NO_ROWS));
    const request = { view, candidates: selectHeaviestRows(proposed, CANDIDATES_MAX) };
    const second = first.map(async (response) =>
      response.kind === 'counted' ? this.#ask(response.member, request) : response,
    );
    return Promise.all(second);
  }

  async #ask(member: RankedMember, request: CountLoadRequest): Promise<Response> {
    const { self, countOwn, countPeer } = this.options;
    const missing = (cause: string): Response => ({ kind: 'missing', member, cause });
    if (member.id === self) return { kind: 'counted', member, counts: countOwn(request) };
    if (member.state === 'down') return missing('is down');
    const counts = await countPeer(member, request, PEER_TIMEOUT_MS).catch(() => undefined);
    // A replacement may have taken over the member's address.
    return counts?.id === member.id ? { kind: 'counted', member, counts } : missing('did not respond');
  }
}

function listCounts(responses: readonly Response[]): LoadCounts[] {
  return responses.flatMap((response) => (response.kind === 'counted' ? [response.counts] : []));
}

/** Counts each partition once, by its most complete replica. */
function sumSeries(counts: readonly LoadCounts[]): number {
  const byPartition = new Map<string, number>();
  for (const { seriesByPartition } of counts)
    for (const [partition, series] of Object.entries(seriesByPartition))
      byPartition.set(partition, Math.max(series, byPartition.get(partition) ?? 0));
  return [...byPartition.values()].reduce((sum, series) => sum + series, 0);
}

/** @param isNamed false for a viewer with a host scope, who may not list the brokers. */
function describeMissing(response: Response, isNamed: boolean): string[] {
  if (response.kind === 'counted') return [];
  const { name, id, addresses } = response.member;
  const broker = isNamed ? `broker ${name ?? id} (${addresses['http']})` : 'a broker';
  return [`${broker} ${response.cause}, so the ranking lacks the writes and queries that it received`];
}
