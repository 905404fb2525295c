/** Loads a ranking from `/api/v1/top`, and compares it with the ranking of an earlier range. */
import type { GatewayResponses } from '@ringwatch/contracts/internal/http';
import { PARTIAL } from '../chart/prometheus-api.ts';
import { stepFor } from '../chart/query-steps.ts';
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
  readonly span: TimeSpan;
  readonly hosts: readonly RankedHost[];
  readonly total: number;
  /** The earlier ranking covers the same range, moved back by this many seconds. */
  readonly shiftSeconds: number;
  readonly warnings: readonly string[];
}

/** The API's limit. A host below this rank in the earlier ranking counts as new. */
const EARLIER_K = 1_000;
/** The shift is the round duration next above this fraction of the range: 5 minutes for an hour. */
const SHIFTS_PER_RANGE = 15;

/** @throws {Problem} if the current ranking fails. Without the earlier one, only the changes are unknown. */
export async function loadRanking(
  query: TopQuery,
  k: number,
  shown: TimeSpan,
  signal: AbortSignal,
): Promise<Ranking> {
  const span = untilPresent(shown);
  const shiftSeconds = stepFor(span.end - span.start, SHIFTS_PER_RANGE);
  const get = (count: number, shift: number): Promise<TopResponse> => {
    const range = { k: `${count}`, start: `${Math.max(0, span.start - shift)}`, end: `${span.end - shift}` };
    const parameters = new URLSearchParams([...query.parameters, ...Object.entries(range)]);
    return getJson<TopResponse>(`/api/v1/top?${parameters.toString()}`, signal);
  };
  const [now, earlier] = await Promise.all([get(k, 0), get(EARLIER_K, shiftSeconds).catch(() => undefined)]);
  const warnings = [...now.missing.map((gap) => PARTIAL + gap), ...(now.warnings ?? [])];
  return { query, span, hosts: withChanges(now, earlier), total: now.total, shiftSeconds, warnings };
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
