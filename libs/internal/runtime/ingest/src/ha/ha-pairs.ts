/** Lists the HA pairs with their problems, and fails a pair over for an operator. */
import { HA_HASHES_MAX, type HaElection, type ReplicaStatus } from '@ringwatch/cluster';
import { Fault, type Clock } from '@ringwatch/kernel';
import { preview } from '@ringwatch/metrics';
import { FAILOVER_MS, type HaSettings } from './ha-filter.ts';
import { computeMarginMs, type ElectionLog } from './replica-election.ts';

/** The ways in which the elected replica can be worse than a current standby, by precedence. */
export const PAIR_PROBLEMS = ['late', 'targets_down', 'series_missing'] as const;
type PairProblem = (typeof PAIR_PROBLEMS)[number];

export interface HaPair {
  readonly name: string;
  readonly elected: string;
  readonly client: string | undefined;
  readonly first: HaElection['first'];
  readonly problem: PairProblem | undefined;
  readonly replicas: Omit<ReplicaStatus, 'series'>[];
}

/** Covers a scrape interval of one minute, batching, and the interval of standby reports. */
const CURRENT_MS = 90_000;
const LAG_MS_MAX = 60_000;
/** Brokers need this long to lease the samples that they accepted without a leader. */
const STABLE_LEADER_MS = 3_000;

export class HaPairs {
  constructor(
    private readonly log: ElectionLog,
    readonly settings: () => HaSettings | undefined,
    private readonly clock: Pick<Clock, 'nowMs'>,
  ) {}

  list(): HaPair[] {
    const nowMs = this.clock.nowMs();
    const pairs = Array.from(this.log.state.elections.values(), (election) => ({
      name: formatPairName(election.pair),
      elected: election.replica,
      client: election.lease?.client,
      first: election.first,
      problem: findProblem(election, nowMs),
      replicas: (election.replicas ?? []).map(({ series: _series, ...status }) => status).sort(compareNames),
    }));
    return pairs.sort(compareNames);
  }

  /** Idempotent. @throws {Fault} `not_found` or `unavailable`. */
  async failOver(name: string, replica: string, by: string | undefined): Promise<void> {
    const { elections } = this.log.state;
    const operation = `cannot fail the HA pair ${preview(name)} over to ${preview(replica)}`;
    const election = [...elections.values()].find(({ pair }) => formatPairName(pair) === name);
    const status = election?.replicas?.find((known) => known.name === replica);
    if (election === undefined || status === undefined) {
      const unknown = election === undefined ? 'pair' : 'replica';
      const detail = `${operation}: the ${unknown} is unknown; ringwatch ha-pairs lists the names`;
      throw new Fault('not_found', detail, { reason: 'unknown_ha_pair' });
    }
    if (this.log.stableForMs < STABLE_LEADER_MS) {
      const detail = `${operation}: the control group has no stable leader; retry in a few seconds`;
      throw new Fault('unavailable', detail, { reason: 'no_leader', retryAfterMs: 1_000 });
    }
    const marginMs = computeMarginMs(
      this.settings()?.failoverMs ?? FAILOVER_MS,
      status.newestMs - status.seenMs,
    );
    await this.log.propose({ kind: 'failover', pair: election.pair, replica, marginMs, by });
  }
}

/** The key of a pair quotes its label value. A simple value needs no quotes to be unambiguous. */
function formatPairName(pair: string): string {
  return pair.replace(/^"([^\s"\\]+)"/, '$1');
}

function compareNames(a: { readonly name: string }, b: { readonly name: string }): number {
  return a.name < b.name ? -1 : 1;
}

function findProblem({ replica, replicas = [] }: HaElection, nowMs: number): PairProblem | undefined {
  const elected = replicas.find(({ name }) => name === replica);
  if (elected === undefined) return undefined;
  const isCurrent = (timeMs: number): boolean => nowMs - timeMs < CURRENT_MS;
  const standbys = replicas.filter((status) => status !== elected && isCurrent(status.newestMs));
  const lags = (field: 'newestMs' | 'upMs'): boolean =>
    standbys.some(
      (standby) => isCurrent(standby[field]) && Math.min(standby[field], nowMs) - elected[field] > LAG_MS_MAX,
    );
  if (lags('newestMs')) return 'late';
  if (lags('upMs')) return 'targets_down';
  return standbys.some((standby) => lacksSeries(elected, standby)) ? 'series_missing' : undefined;
}

/** Whether the elected replica lacks at least half of the standby's sampled series. */
function lacksSeries(elected: ReplicaStatus, standby: ReplicaStatus): boolean {
  const own = new Map(elected.series);
  // A full sample says nothing about larger hashes.
  const hashMax = elected.series[HA_HASHES_MAX - 1]?.[0] ?? Infinity;
  const comparable = standby.series.filter(([hash]) => hash <= hashMax);
  const missing = comparable.filter(([hash]) => !own.has(hash));
  return missing.length > 0 && 2 * missing.length >= comparable.length;
}
