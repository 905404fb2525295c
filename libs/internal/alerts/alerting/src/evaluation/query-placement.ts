/**
 * Decides which broker runs the query of each rule, from the measured work of its last two queries.
 *
 * 1. A light load stays on the leader, because a peer needs a query thread and a head for its first query.
 * 2. A query stays on the leader if the call would cost about as much as the query.
 * 3. A query stays on its broker, whose caches know it, until that broker has more than its share.
 */
import type { Rule } from '../rule.ts';
import type { RuleQueryResult } from './ports.ts';

/** Work per second at which spreading starts, and below which it ends: about 5 % and 2.5 % of a core. */
export const SPREAD_FROM_LOAD = 5_000_000;
const SPREAD_UNTIL_LOAD = SPREAD_FROM_LOAD / 2;
/** About 2 ms. */
const REMOTE_WORK_MIN = 200_000;
/** Main threads encode and decode a remote result. */
const REMOTE_SAMPLES_MAX = 10_000;
const SHARE_TOLERANCE = 1.2;
/** The key of this broker, which is no member id. */
const LEADER = '';

interface PlacedQuery {
  readonly lastWork: number;
  /** Work per second. */
  readonly load: number;
  readonly isMovable: boolean;
  broker: string;
}

export class QueryPlacement {
  /** By the key of the first rule that uses the query. */
  readonly #queries = new Map<string, PlacedQuery>();
  #isSpreading = false;

  /** Undefined if the leader runs the query. */
  peerOf({ key }: Rule): string | undefined {
    const broker = this.#queries.get(key)?.broker;
    return broker === LEADER ? undefined : broker;
  }

  /** The cheaper of two queries counts, because a broker's first query may have to scan. */
  record({ key, intervalMs }: Rule, { work: lastWork = 0, samples }: RuleQueryResult): void {
    const known = this.#queries.get(key);
    const work = Math.min(lastWork, known?.lastWork ?? 0);
    const isMovable = work >= REMOTE_WORK_MIN && samples.length <= REMOTE_SAMPLES_MAX;
    const broker = isMovable ? (known?.broker ?? LEADER) : LEADER;
    this.#queries.set(key, { lastWork, load: (work * 1_000) / intervalMs, isMovable, broker });
  }

  remove(key: string): void {
    this.#queries.delete(key);
  }

  /** Gives each query that must move to the broker with the least load, the costliest query first. */
  update(peers: readonly string[]): void {
    const all = [...this.#queries.values()];
    const total = loadOf(all);
    this.#isSpreading = total >= (this.#isSpreading ? SPREAD_UNTIL_LOAD : SPREAD_FROM_LOAD);
    const loads = new Map([[LEADER, loadOf(all.filter(({ isMovable }) => !isMovable))]]);
    if (this.#isSpreading) for (const peer of peers) loads.set(peer, 0);
    const loadMax = (SHARE_TOLERANCE * total) / loads.size;
    const moving: PlacedQuery[] = [];
    for (const query of all.filter(({ isMovable }) => isMovable).sort((a, b) => b.load - a.load)) {
      const load = loads.get(query.broker) ?? Infinity;
      if (load === 0 || load + query.load <= loadMax) loads.set(query.broker, load + query.load);
      else moving.push(query);
    }
    for (const query of moving) {
      const [broker, load] = [...loads].reduce((a, b) => (b[1] < a[1] ? b : a));
      query.broker = broker;
      loads.set(broker, load + query.load);
    }
  }
}

function loadOf(queries: readonly PlacedQuery[]): number {
  return queries.reduce((sum, { load }) => sum + load, 0);
}
