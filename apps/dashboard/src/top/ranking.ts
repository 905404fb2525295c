/** Loads a ranking from `/api/v1/top`, and compares it with the ranking of an earlier range. */
import type { GatewayResponses } from '@ringwatch/contracts/internal/http';
import { rankingRequests } from '@ringwatch/dashboards';
import { PARTIAL } from '../chart/prometheus-api.ts';
import { getJson } from '../live/rest.ts';
import { untilPresent } from '../live/server-clock.ts';
import type { TimeSpan } from '../route.ts';
import type { TopQuery } from './top-query.ts';

export type TopResponse = Pick<GatewayResponses['topHosts'], 'hosts' | 'total' | 'missing' | 'warnings'>;

export interface RankedHost {
  readonly hostId: string;
  readonly value: number;
  /** The places gained since the earlier ranking. `new` if the host was not in it, undefined if unknown. */
  readonly gained: number | 'new' | undefined;
}

export interface Ranking {
  readonly query: TopQuery;
  readonly hosts: readonly RankedHost[];
  readonly total: number;
  /** The earlier ranking covers the same range, moved back by this many seconds. */
  readonly shiftSeconds: number;
  readonly warnings: readonly string[];
}

/** @throws {Problem} if the current ranking fails. Without the earlier one, only the changes are unknown. */
export async function loadRanking(
  query: TopQuery,
  k: number,
  shown: TimeSpan,
  signal: AbortSignal,
): Promise<Ranking> {
  const requests = rankingRequests(query, k, untilPresent(shown));
  const { shiftSeconds } = requests;
  const [now, earlier] = await Promise.all([
    getJson<TopResponse>(requests.current, signal),
    getJson<TopResponse>(requests.earlier, signal).catch(() => undefined),
  ]);
  const warnings = [...now.missing.map((gap) => PARTIAL + gap), ...(now.warnings ?? [])];
  return { query, hosts: withChanges(now, earlier), total: now.total, shiftSeconds, warnings };
}

/** An empty or partial earlier ranking gives no changes, because its ranks are not comparable. */
export function withChanges(now: TopResponse, earlier: TopResponse | undefined): RankedHost[] {
  const ranks = new Map(
    earlier?.missing.length === 0 ? earlier.hosts.map(({ hostId }, rank) => [hostId, rank]) : [],
  );
  return now.hosts.map(({ hostId, value }, rank) => {
    const before = ranks.get(hostId);
    return {
      hostId,
      value,
      gained: ranks.size === 0 ? undefined : before === undefined ? 'new' : before - rank,
    };
  });
}
