/** A seeded fleet, and a brute-force Top-K over its reports that shares no code with the brokers. */
import type { PlainReport } from '@ringwatch/broker-client';
import { SeededRandom } from '@ringwatch/kernel/fake';

export interface OracleQuery {
  /** A metric name. */
  readonly metric: string;
  readonly function: string;
  readonly together: string;
  readonly start: number;
  readonly end: number;
  readonly role: string | undefined;
}

type Sample = readonly [time: number, value: number];

export const FLEET_SECONDS = 2 * 3_600;
const HOSTS = 24;
const INTERVAL_SECONDS = 20;

/**
 * The hosts `web-N` and `db-N` report the same values, so they tie. Some hosts start late, fall silent, or
 * lack a metric. Values are multiples of a quarter, so their sums are exact in any order.
 */
export function seededReports(seed: number, start: number): PlainReport[] {
  const random = new SeededRandom(seed);
  const below = (limit: number): number => Math.floor(random.next() * limit);
  return Array.from({ length: HOSTS / 2 }, (_, pair) => {
    const reports: PlainReport[] = [];
    const from = pair % 4 === 1 ? below(FLEET_SECONDS) : pair;
    const until = pair % 4 === 2 ? below(FLEET_SECONDS) : FLEET_SECONDS;
    for (let [at, count] = [from, 0]; at < until; at += INTERVAL_SECONDS) {
      count = below(200) === 0 ? below(10) : count + below(100);
      const metrics = {
        'n_total{a="1"}': count,
        'n_total{a="2"}': 3 * at,
        ...(pair !== 3 && { 'disk{mount="/"}': (below(400) - 100) / 4 }),
        ...(pair !== 3 && below(3) > 0 && { 'disk{mount="/var"}': below(40 * pair + 1) / 4 }),
      };
      for (const role of ['web', 'db'])
        reports.push({ hostId: `${role}-${pair}`, timestamp: start + at, labels: { role }, metrics });
    }
    return reports;
  }).flat();
}

/** The value of each host that has one. */
export function oracleValues(reports: readonly PlainReport[], query: OracleQuery): Map<string, number> {
  const selected = reports
    .filter(({ timestamp }) => timestamp >= query.start && timestamp < query.end)
    .filter(({ labels }) => query.role === undefined || labels?.['role'] === query.role)
    .toSorted((a, b) => a.timestamp - b.timestamp);
  const hosts = new Map<string, Map<string, Sample[]>>();
  for (const { hostId, timestamp, metrics } of selected) {
    const series = hosts.get(hostId) ?? new Map<string, Sample[]>();
    hosts.set(hostId, series);
    for (const [key, value] of Object.entries(metrics))
      if (key.startsWith(`${query.metric}{`) && series.get(key)?.push([timestamp, value]) === undefined)
        series.set(key, [[timestamp, value]]);
  }
  const found = new Map<string, number>();
  for (const [hostId, series] of hosts) {
    const values = [...series.values()].flatMap((samples) =>
      query.function === 'rate' ? (rateOf(samples, query) ?? []) : reduce(query.function, valuesOf(samples)),
    );
    if (values.length > 0) found.set(hostId, reduce(query.together, values));
  }
  return found;
}

function valuesOf(samples: readonly Sample[]): number[] {
  return samples.map(([, value]) => value);
}

function reduce(name: string, values: readonly number[]): number {
  const sum = values.reduce((total, value) => total + value, 0);
  const sorted = values.toSorted((a, b) => a - b);
  const rank = 0.95 * (values.length - 1);
  const [lower, upper] = [sorted[Math.floor(rank)] as number, sorted[Math.ceil(rank)] as number];
  const p95 = lower + (upper - lower) * (rank % 1);
  const results = {
    sum,
    avg: sum / values.length,
    min: sorted[0],
    max: sorted.at(-1),
    last: values.at(-1),
    p95,
  };
  return results[name as keyof typeof results] as number;
}

/** PromQL's rate, which extrapolates towards the ends of its range, but not below a count of zero. */
function rateOf(samples: readonly Sample[], { start, end }: OracleQuery): number | undefined {
  if (samples.length < 2) return undefined;
  const [[firstTime, firstValue], [lastTime]] = [samples[0] as Sample, samples.at(-1) as Sample];
  const increase = valuesOf(samples).reduce((sum, value, i, all) => {
    const previous = all[i - 1] ?? value;
    return sum + (value < previous ? value : value - previous);
  }, 0);
  const sampled = lastTime - firstTime;
  const interval = sampled / (samples.length - 1);
  const reach = (distance: number): number => (distance >= 1.1 * interval ? interval / 2 : distance);
  // The range (start - 1 ms, end - 1 ms] has the same samples as [start, end).
  const toZero = increase > 0 ? (sampled * firstValue) / increase : Infinity;
  const extended =
    sampled + Math.min(reach(firstTime - start + 0.001), toZero) + reach(end - 0.001 - lastTime);
  return (increase * extended) / sampled / (end - start);
}
