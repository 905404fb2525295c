/** Decides from the brokers' reports whether a cluster can switch to Redis, and names the remedy if not. */
import { memberNameOf, type ControlState } from '@ringwatch/cluster';

export const REDIS_FLAG = '--redis-url (RINGWATCH_REDIS_URL)';

/** A broker's latest probe of its Redis. It has either an identity or a problem. */
export interface RedisReport {
  /** The broker's member id. */
  readonly id: string;
  readonly identity?: string | undefined;
  readonly problem?: string | undefined;
}

type Cluster = Pick<ControlState, 'members'>;

/** Returns undefined once every member reaches the same Redis. */
export function findSwitchObstacle(cluster: Cluster, reports: readonly RedisReport[]): string | undefined {
  const absent = [...cluster.members.keys()].filter((id) => !reports.some((report) => report.id === id));
  if (absent.length > 0) return `restart ${formatNames(cluster, absent)} with ${REDIS_FLAG}`;
  return findRedisObstacle(cluster, reports);
}

/** Returns undefined if the reporting brokers reach the same Redis. */
export function findRedisObstacle(cluster: Cluster, reports: readonly RedisReport[]): string | undefined {
  const idsByRedis = new Map<string, string[]>();
  for (const { id, identity, problem } of reports) {
    if (identity === undefined) return `${formatNames(cluster, [id])} ${problem}`;
    idsByRedis.set(identity, [...(idsByRedis.get(identity) ?? []), id]);
  }
  if (idsByRedis.size <= 1) return undefined;
  const groups = Array.from(idsByRedis.values(), (ids) => `[${formatNames(cluster, ids)}]`).sort();
  return `${groups.join(' and ')} reach different Redis servers; give all brokers the same ${REDIS_FLAG}`;
}

function formatNames({ members }: Cluster, ids: readonly string[]): string {
  const names = ids.map((id) => memberNameOf(members, id) ?? id);
  return names.sort().join(', ');
}
