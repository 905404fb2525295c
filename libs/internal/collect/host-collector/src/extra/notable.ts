/**
 * Selects the programs or cgroups that are worth their series.
 *
 * 1. The few largest groups by memory are always selected. Any other group needs significant CPU, memory or
 *    disk I/O, so an idle machine has few series.
 * 2. A group stays for {@link LINGER_MS} after its last significant reading, because a schema is expensive.
 * 3. As in busiest.ts, a new group must appear in two consecutive readings, and replaces a member of a full
 *    ranking only if it uses twice as much.
 * 4. The leaders of a ranking are exempt from rule 3, because they may exit before the next reading.
 */
import { rerank, SIGNIFICANT_BYTES, SIGNIFICANT_CORES } from './busiest.ts';

export const LINGER_MS = 600_000;
/** A group leads if it has this share of the highest usage, so that noise does not decide a tie. */
const LEADING_SHARE = 0.75;
/** Maximum leaders of each ranking. */
const LEADERS_MAX = 3;
/** The size of each ranking, and the usage that admits a group to it. */
const RANKINGS = [
  { measure: 'cores', size: 10, significant: SIGNIFICANT_CORES },
  { measure: 'bytes', size: 10, significant: 128 * 1024 * 1024 },
  { measure: 'ioBytesPerSecond', size: 10, significant: 50_000 },
] as const;

/** NaN means that a value is unknown. */
export type Load = Readonly<Record<(typeof RANKINGS)[number]['measure'], number>>;

/** The ids of groups. */
export interface Selection {
  readonly notable: ReadonlySet<string>;
  /** A subset of the notable groups. */
  readonly leaders: ReadonlySet<string>;
}

export class NotableGroups {
  readonly #largestCount: number;
  #largest: readonly string[] = [];
  /** The members of each ranking, with the time of their last significant reading. */
  readonly #rankings = RANKINGS.map((ranking) => ({ ...ranking, members: new Map<string, number>() }));
  #previous: ReadonlyMap<string, Load> | undefined;

  /** @param largestCount the number of groups that are selected on an idle machine. */
  constructor(largestCount: number) {
    this.#largestCount = largestCount;
  }

  /** Updates the rankings with a reading. */
  update(loads: ReadonlyMap<string, Load>, nowMs: number): Selection {
    const leaders = new Set(RANKINGS.flatMap((ranking) => findLeaders(loads, ranking)));
    const candidates = [...loads].filter(([id]) => leaders.has(id) || (this.#previous?.has(id) ?? true));
    this.#previous = loads;
    const sizes = new Map<string, number>();
    for (const [id, { bytes }] of candidates) if (bytes > 0) sizes.set(id, bytes);
    this.#largest = rerank(this.#largest, sizes, this.#largestCount, SIGNIFICANT_BYTES);
    for (const ranking of this.#rankings) {
      const { measure, size, significant, members } = ranking;
      const scores = new Map<string, number>();
      const significantAtMs = new Map<string, number>();
      for (const [id, load] of candidates) {
        const atMs = load[measure] >= significant ? nowMs : members.get(id);
        if (atMs === undefined || nowMs - atMs > LINGER_MS) continue;
        scores.set(id, load[measure] || 0);
        significantAtMs.set(id, atMs);
      }
      const ids = rerank([...members.keys()], scores, size, significant);
      ranking.members = new Map(ids.map((id) => [id, significantAtMs.get(id) ?? nowMs]));
    }
    const ranked = this.#rankings.flatMap(({ members }) => [...members.keys()]);
    return { notable: new Set([...leaders, ...this.#largest, ...ranked]), leaders };
  }
}

function findLeaders(loads: ReadonlyMap<string, Load>, ranking: (typeof RANKINGS)[number]): string[] {
  const { measure, significant } = ranking;
  const top = [...loads]
    .filter(([, load]) => load[measure] >= significant)
    .sort(([, a], [, b]) => b[measure] - a[measure])
    .slice(0, LEADERS_MAX);
  const highest = top[0]?.[1][measure] ?? 0;
  return top.filter(([, load]) => load[measure] >= LEADING_SHARE * highest).map(([id]) => id);
}
