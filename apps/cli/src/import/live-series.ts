/** Asks the cluster about the live series that an import must join. */
import { BrokerQueries } from '@ringwatch/broker-client';
import type { BrokerResponses } from '@ringwatch/contracts/internal/http';
import { retryQuery, type BrokerApi } from '@ringwatch/operator-client';
import type { PairMember, StepsOf } from '@ringwatch/prometheus-import';

type HaListing = BrokerResponses['listHaPairs'];

const LIVE_MS = 300_000;
const TIMEOUT_MS = 30_000;

export class LiveSeries {
  constructor(private readonly broker: BrokerApi) {}

  readonly stepsOf: StepsOf = async (query) => {
    const data = await this.#query({ kind: 'query_range', ...query });
    const { result } = data as { result: { values: [number, string][] }[] };
    return result[0]?.values.map(([seconds]) => Math.round(seconds * 1_000)) ?? [];
  };

  readonly listMetrics = async (label: string, value: string): Promise<string[]> => {
    const endMs = Date.now();
    const selectors = [`{${label}=${JSON.stringify(value)}}`];
    const names = await this.#query({
      kind: 'label_values',
      name: '__name__',
      selectors,
      startMs: endMs - LIVE_MS,
      endMs,
    });
    return names as string[];
  };

  /** Returns undefined for a token with a host scope, which may not list pairs. */
  async listPairs(): Promise<HaListing | undefined> {
    const { status, body } = await this.broker.get('/api/v1/ha-pairs', TIMEOUT_MS);
    if (status === 200) return body as HaListing;
    if (status === 403) return undefined;
    // The ordinary client waits out an election, and explains other failures.
    return (await this.broker.request('GET', 'ha-pairs')) as HaListing;
  }

  async #query(query: Parameters<BrokerQueries['query']>[0]): Promise<unknown> {
    const queries = new BrokerQueries(await this.broker.link());
    try {
      const response = await retryQuery(() => queries.query(query));
      return response.json();
    } finally {
      queries.close();
    }
  }
}

/** Returns undefined unless a server with these external labels belongs to a pair that has written. */
export function findPairMember(
  { settings, pairs }: HaListing,
  external: ReadonlyMap<string, string>,
): PairMember | undefined {
  if (settings === undefined) return undefined;
  const { clusterLabel, replicaLabel } = settings;
  const pair = external.get(clusterLabel);
  const replica = external.get(replicaLabel);
  if (pair === undefined || replica === undefined) return undefined;
  // A pair has one election for each host scope with which it has written.
  const names = [pair, JSON.stringify(pair)];
  const elections = pairs.filter(({ name }) => names.includes(name.replace(/ \(scope \w+\)$/, '')));
  const [earliest] = elections.sort((a, b) => (a.first?.timeMs ?? 0) - (b.first?.timeMs ?? 0));
  return earliest && { clusterLabel, pair, replica, first: earliest.first };
}
