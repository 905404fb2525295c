/**
 * The data of the differential test: 100 minutes of six hosts, as a function of a seed.
 *
 * It has gauges, counters with resets, classic histograms, jitter, dropped reports, outages shorter and
 * longer than the lookback, series that appear and disappear, UTF-8 names, and labels that clash with host
 * labels.
 */
import type { Random } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import type { Labels, PlainReport } from '@ringwatch/metrics';
import { encodeWriteRequest, expectedLabels, remoteWrite } from './remote-write.ts';

export const FLEET_SECONDS = 6_000;

interface HostPlan {
  readonly hostId: string;
  readonly labels: Labels;
  readonly intervalSeconds: number;
  readonly jitterMs: number;
  /** Ranges without reports, in seconds from the start. */
  readonly outages: readonly (readonly [from: number, to: number])[];
}

const HOSTS: readonly HostPlan[] = [
  // Its samples fall exactly on range boundaries, and its outage leaves a gap of exactly the lookback.
  plan('web-1', { role: 'web', zone: 'eu' }, 15, 0, [1_201, 1_500]),
  plan('web-2', { role: 'web', zone: 'us' }, 15, 900, [2_000, 2_700]),
  plan('web-3', { role: 'web', zone: 'eu', node: 'nœud-1' }, 10, 40, [0, 1_000], [3_500, 3_620]),
  plan('db-1', { role: 'db', zone: 'eu' }, 30, 3_000),
  plan('db-2.example.org', { role: 'db', zone: 'us' }, 20, 5, [4_800, FLEET_SECONDS]),
  plan('edge', {}, 60, 10_000),
];
const BOUNDS = ['0.05', '0.1', '0.5', '1', '2.5', '+Inf'];
const LOOKBACK_SECONDS = 300;
const DROP_PROBABILITY = 0.03;
const RESET_PROBABILITY = 0.008;
/** Prometheus rejects samples that are an hour older than its newest sample. */
const WRITE_SECONDS = 1_800;

function plan(
  hostId: string,
  labels: Labels,
  intervalSeconds: number,
  jitterMs: number,
  ...outages: HostPlan['outages']
): HostPlan {
  return { hostId, labels, intervalSeconds, jitterMs, outages };
}

/** @returns the reports from `start` (Unix seconds) on, ordered by time. */
export function seededFleet(seed: number, start: number): PlainReport[] {
  const random = new SeededRandom(seed);
  return HOSTS.flatMap((host) => [...reportsOf(host, start, random)]).sort(
    (a, b) => a.timestamp - b.timestamp,
  );
}

function* reportsOf(host: HostPlan, start: number, random: Random): Generator<PlainReport> {
  const { hostId, labels, intervalSeconds, jitterMs, outages } = host;
  const counters = new Map<string, number>();
  for (let second = 0; second < FLEET_SECONDS; second += intervalSeconds) {
    if (random.next() < RESET_PROBABILITY) counters.clear();
    for (const [key, increment] of incrementsAt(second, random))
      counters.set(key, (counters.get(key) ?? 0) + increment);
    const metrics = { ...Object.fromEntries(counters), ...gaugesAt(host, second, random) };
    if (outages.some(([from, to]) => second >= from && second < to)) continue;
    if (jitterMs > 0 && random.next() < DROP_PROBABILITY) continue;
    const timestamp = ((start + second) * 1_000 + Math.floor(random.next() * jitterMs)) / 1_000;
    yield { hostId, timestamp, intervalMs: intervalSeconds * 1_000, labels, metrics };
  }
}

function* incrementsAt(second: number, random: Random): Generator<[key: string, increment: number]> {
  const below = (bound: number): number => Math.floor(random.next() * bound);
  for (const cpu of [0, 1])
    for (const mode of ['idle', 'user'])
      yield [`cpu_seconds_total{cpu="${cpu}",mode="${mode}"}`, below(mode === 'idle' ? 1_000 : 300) / 100];
  yield ['requests_total{code="200",method="GET"}', below(500)];
  yield ['requests_total{code="200",method="POST"}', below(50)];
  if (second >= 1_700) yield ['requests_total{code="500",method="GET"}', below(10) === 0 ? below(20) : 0];
  yield ['{"net.bytes_total","if.name"="eth0"}', below(1e9)];
  let count = 0;
  for (const le of BOUNDS)
    yield [`latency_seconds_bucket{le="${le}"}`, (count += below(le === '+Inf' ? 2 : 30))];
  yield ['latency_seconds_count', count];
  yield ['latency_seconds_sum', count * random.next()];
}

function gaugesAt({ hostId }: HostPlan, second: number, random: Random): Record<string, number> {
  const version = second < 3_000 ? '1.9.0' : '1.10.0';
  return {
    load1: random.next() * 4,
    temperature: Math.round((30 * Math.sin(second / 700) + random.next() * 5) * 10) / 10,
    ratio: random.next() * 2 - 1,
    memory_total_bytes: 2 ** 30 * hostId.length,
    memory_free_bytes: 4_096 * Math.floor(random.next() * 2 ** 20),
    state: Math.floor(second / 400 + hostId.length) % 3,
    magnitude: (random.next() - 0.3) * 10 ** Math.floor(random.next() * 60 - 30),
    event_time_seconds: 1_700_000_000 + second * 20_011,
    '{"disk.used.percent",mount="/"}': 40 + second / 200 + random.next(),
    '{"température °C","pièce"="salle \\"β\\" 日本"}': 20 + random.next(),
    'path_info{path="C:\\\\temp\\nx"}': 1,
    'probe_success{instance="10.0.0.1:443",job="probe",role="target"}': Number(random.next() < 0.9),
    [`build_info{version="${version}"}`]: 1,
    ...(random.next() < 0.1 && { sparse: random.next() * 100 }),
    ...(second % 1_500 < 600 && { [`queue_length{queue="q${Math.floor(second / 1_500)}"}`]: second % 17 }),
  };
}

/** The values of one host at one time. */
type Row = Pick<PlainReport, 'hostId' | 'labels' | 'timestamp'> & {
  readonly metrics: Readonly<Record<string, number | null>>;
};

/** The staleness markers of each silence: after three intervals, and at least a minute. */
function* markersOf(reports: readonly PlainReport[]): Generator<Row> {
  for (const own of Map.groupBy(reports, ({ hostId }) => hostId).values())
    for (const [i, report] of own.entries()) {
      const timestamp = report.timestamp + Math.max((3 * (report.intervalMs ?? Infinity)) / 1_000, 60);
      if (timestamp >= (own[i + 1]?.timestamp ?? Infinity)) continue;
      const recent = own.slice(0, i + 1).filter((one) => one.timestamp >= timestamp - LOOKBACK_SECONDS);
      const keys = recent.flatMap(({ metrics }) => Object.keys(metrics));
      yield { ...report, timestamp, metrics: Object.fromEntries(keys.map((key) => [key, null])) };
    }
}

/** Writes the reports to a Prometheus. Each report also gets `up`, so that the listings are comparable. */
export async function writeToPrometheus(url: string, reports: readonly PlainReport[]): Promise<void> {
  const samples = reports.map((report) => ({ ...report, metrics: { ...report.metrics, up: 1 } }));
  const rows: Row[] = [...samples, ...markersOf(reports)].sort((a, b) => a.timestamp - b.timestamp);
  const [first, last] = [rows[0]?.timestamp ?? 0, rows.at(-1)?.timestamp ?? 0];
  for (let from = first; from <= last; from += WRITE_SECONDS) {
    const series = new Map<string, { labels: Labels; timesMs: number[]; values: (number | null)[] }>();
    for (const { hostId, labels = {}, timestamp, metrics } of rows) {
      if (timestamp < from || timestamp >= from + WRITE_SECONDS) continue;
      for (const [key, value] of Object.entries(metrics)) {
        const id = `${hostId} ${key}`;
        const one = series.get(id) ?? {
          labels: expectedLabels(hostId, labels, key),
          timesMs: [],
          values: [],
        };
        series.set(id, one);
        one.timesMs.push(Math.round(timestamp * 1_000));
        one.values.push(value);
      }
    }
    await remoteWrite(url, encodeWriteRequest([...series.values()]));
  }
}
