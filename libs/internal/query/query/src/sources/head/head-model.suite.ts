/** A seeded run of writes and queries, in which a thread with a head must give the results of the scan. */
import { isDeepStrictEqual } from 'node:util';
import { QueryRequest } from '@ringwatch/contracts';
import { toFault } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import type { Report } from '@ringwatch/metrics';
import { runPrometheusQuery, type PrometheusResult } from '../../consumers/prometheus/prometheus-query.ts';
import { aggregateHosts } from '../../consumers/typed/fleet-aggregates.ts';
import type { PartitionReader } from '../../port/partition-reader.ts';
import { PARTITIONS, QueryBench, reportOf } from '../../query-bench.suite.ts';
import { submitSamples, type Sample } from '../../sample-bench.suite.ts';

const HOSTS = ['a-1', 'a-2', 'b-1', 'b-2', 'b-3:80'];
const SCOPES = [undefined, undefined, undefined, ['a-*'], ['b-*']];
const SELECTORS = [
  '{__name__=~".+"}',
  '{__name__=~".+"}',
  'load',
  'up',
  'rare',
  'rare{n="3"}',
  'load{role!="r1"}',
  '{instance=~"a-1|b-2:9100"}',
  '{pod=~"p[0-3]",job!="none"}',
];
const RANGES_SECONDS = [20, 90, 400, 3_000, 12_000];
/** Room for everything, for the samples of one partition, and for about one index. */
const HEAD_BYTES = [2 ** 30, 2 ** 30, 2 ** 30, 70_000, 32_000];

export class HeadModel {
  /** The number of compared queries, by the tiers that they read. */
  readonly counts = { head: 0, mixed: 0, scan: 0 };
  readonly #bench: QueryBench;
  readonly #thread: ReturnType<QueryBench['thread']>;
  readonly #random: SeededRandom;
  readonly #roles = new Map<string, string>();
  readonly #tenures: (object | undefined)[] = Array.from({ length: PARTITIONS }, () => ({}));
  readonly #sent: Sample[] = [];
  readonly #reported: Report[] = [];
  /** While it is pending, the loader's reads are delayed, so that writes overtake them. */
  #loadDelay: Promise<void> | undefined;
  #pods = 0;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
    this.#bench = new QueryBench(seed % 2 === 0 ? 'local' : 'shared');
    this.#setRetention(seed % 3 === 0 ? 2_900 : 86_400);
    const hosted = {
      ...this.#bench.hosted,
      tenureOf: (partition: number) => this.#tenures[partition],
      areCurrent: () => seed % 4 < 2,
    };
    this.#thread = this.#bench.headThread(
      HEAD_BYTES[seed % HEAD_BYTES.length],
      hosted,
      this.#delayingReader(),
    );
  }

  /** @returns a description of the first wrong result, if there is one. */
  async run(operations: number): Promise<string | undefined> {
    for (let i = 0; i < 12; i++) await this.#writeLate(Infinity);
    await this.#scrape(3);
    for (let i = 0; i < operations; i++) {
      const changes = [await this.#change()];
      let release = (): void => undefined;
      this.#loadDelay = new Promise((resolve) => (release = resolve));
      let wrong = await this.#compare();
      changes.push(await this.#change());
      release();
      await this.#thread.servers.at(-1)?.head?.loader.idle();
      for (let query = 0; query < 3; query++) wrong ??= await this.#compare();
      wrong ??= await this.#compareDashboard();
      wrong ??= await this.#compareListing();
      wrong ??= await this.#compareAggregate();
      if (wrong !== undefined) return `after operation ${i} (${changes.join(', ')}): ${wrong}`;
    }
    return undefined;
  }

  async #change(): Promise<string> {
    const bench = this.#bench;
    const hostId = this.#pick(HOSTS);
    const changes: Record<string, () => unknown> = {
      scrape: () => this.#scrape(1),
      scrapes: () => this.#scrape(4),
      burst: () => this.#burst(hostId),
      late: () => this.#writeLate(30),
      veryLate: () => this.#writeLate(Infinity),
      conflict: () => this.#writeConflicts(),
      churn: async () => {
        this.#pods++;
        await bench.advance(75);
        await this.#scrape(1);
      },
      wait: () => this.#wait(this.#pick([3, 75, 320])),
      relabel: () => {
        this.#roles.set(hostId, `r${this.#below(3)}`);
        return this.#submitReports([this.#report(hostId, bench.now)]);
      },
      delete: async () => {
        const { replica } = bench.benchOf(hostId);
        if (replica.state.hosts.get(hostId) !== undefined) await replica.writer.deleteHost(hostId);
        await bench.advance(3);
      },
      disrupt: () => this.#disrupt(),
    };
    const name = this.#pick(Object.keys(changes));
    await changes[name]?.();
    return name;
  }

  /** A longer pause shortens the head, as on a standby, and the next query lengthens it. */
  async #wait(seconds: number): Promise<void> {
    if (seconds > 60) this.#thread.shortenIfIdle(0);
    await this.#bench.advance(seconds);
  }

  /** Restarts the thread, changes the retention, or moves a partition away or back. */
  #disrupt(): void {
    const kind = this.#below(3);
    if (this.#tenures.includes(undefined)) this.#tenures[this.#tenures.indexOf(undefined)] = {};
    else if (kind === 0) this.#tenures[this.#below(PARTITIONS)] = undefined;
    else if (kind === 1) this.#setRetention(Math.min(2_900, this.#bench.retentionSeconds - 100));
    else {
      this.#thread.workers.at(-1)?.emit('exit', 1);
      this.#thread.servers.length = 0;
    }
  }

  #setRetention(seconds: number): void {
    const bench = this.#bench;
    bench.lifetimeSeconds ??= seconds;
    bench.retentionSeconds = seconds;
    bench.retention.observe([{ hosts: '*', keptMs: seconds * 1_000 }], bench.now * 1_000);
  }

  async #scrape(count: number): Promise<void> {
    for (let i = 0; i < count; i++) {
      await this.#bench.advance(5);
      const { now } = this.#bench;
      const hosts = HOSTS.filter(() => this.#below(5) > 0);
      await this.#submitReports(hosts.map((hostId) => this.#report(hostId, now)));
      await this.#submitSamples(hosts.flatMap((hostId) => this.#samples(hostId, now)));
    }
  }

  /** Writes enough samples to fill several chunks. */
  async #burst(hostId: string): Promise<void> {
    await this.#bench.advance(10);
    const times = Array.from({ length: 80 }, (_, i) => this.#bench.now - 9 + i / 10);
    await this.#submitSamples(times.flatMap((time) => this.#samples(hostId, time)));
    await this.#submitReports(times.slice(40).map((time) => this.#report(hostId, time)));
  }

  async #writeLate(secondsMax: number): Promise<void> {
    const hostId = this.#pick(HOSTS);
    const { now, retentionSeconds } = this.#bench;
    const time = now - this.#below(10 * Math.min(secondsMax, retentionSeconds - 10, 11_000)) / 10;
    const rare: Sample = [
      { __name__: 'rare', instance: hostId, n: `${this.#below(9)}` },
      Math.round(time * 1_000),
      1,
    ];
    await this.#submitSamples([rare, ...this.#samples(hostId, time)]);
    await this.#submitReports([this.#report(hostId, time)]);
  }

  async #writeConflicts(): Promise<void> {
    const oldest = this.#bench.now - 1_500;
    const samples = [this.#sent, this.#sent.slice(-10)].map((sent) => this.#pick(sent));
    const recent = samples.filter(([, timeMs]) => timeMs > oldest * 1_000);
    await this.#submitSamples(recent.map(([labels, timeMs]) => [labels, timeMs, -1]));
    const { hostId, timestamp } = this.#pick(this.#reported);
    if (timestamp > oldest) await this.#submitReports([this.#report(hostId, timestamp)]);
  }

  #submitSamples(samples: readonly Sample[]): Promise<void> {
    this.#sent.push(...samples);
    return submitSamples(this.#bench, samples);
  }

  #submitReports(reports: readonly Report[]): Promise<void> {
    this.#reported.push(...reports);
    return this.#bench.submit(...reports);
  }

  #report(hostId: string, timestamp: number): Report {
    const extra = this.#pick<object>([{}, {}, {}, { up: 7 }, { rare: 1 }, { 'disk{pod="p1"}': Number.NaN }]);
    const metrics = { load: this.#random.next(), 'disk{pod="p1"}': this.#below(99), ...extra };
    const report = reportOf(hostId, timestamp, metrics, { role: this.#roles.get(hostId) ?? 'r0' });
    return { ...report, intervalMs: this.#pick([5_000, 5_000, 20_000, 0]) };
  }

  /** The last series has the labels of a reported series. */
  #samples(hostId: string, time: number): Sample[] {
    const target = { instance: `${hostId}:9100`, job: 'node' };
    const labelSets: Sample[0][] = [
      { __name__: 'load', ...target },
      { __name__: 'disk', pod: `p${this.#pods}`, ...target },
      { __name__: this.#pick(['load', 'up']), instance: hostId, job: 'ringwatch', role: 'r0' },
    ];
    const value = (): Sample[2] =>
      this.#pick([this.#random.next(), this.#below(99), 1, 2, Number.NaN, 'stale']);
    return labelSets.map((labels) => [labels, Math.round(time * 1_000), value()]);
  }

  /** Repeated queries of the time before the head fill the page cache. */
  async #compareDashboard(): Promise<string | undefined> {
    let wrong: string | undefined;
    for (const name of ['load', 'disk', 'load']) wrong ??= await this.#compare(`${name}{job="node"}`, 12_000);
    return wrong;
  }

  async #compare(
    selector = this.#pick(SELECTORS),
    seconds = this.#pick(RANGES_SECONDS),
  ): Promise<string | undefined> {
    const endMs = Math.round(this.#bench.now * 1_000) - this.#pick([0, 0, this.#below(200_000)]);
    const steps = { kind: 'query_range', startMs: endMs - seconds * 1_000, stepMs: seconds * 125 };
    const request = this.#requestOf({
      endMs,
      ...this.#pick([
        { expression: `${selector}[${Math.min(seconds, 3_000)}s]` },
        { expression: `${selector}[${seconds}s]` },
        { expression: selector },
        { expression: selector, ...steps },
        { expression: 'stddev(load > 0)', ...steps },
      ]),
    });
    const result = await this.#thread
      .run('prometheus', { ...request, explain: true }, new AbortController().signal)
      .catch(toFault);
    if (result instanceof Error) return describe(request, result.message, (await this.#scan(request)).end);
    const { reads, tiers } = JSON.parse(result.end.explanation ?? '');
    if (reads.scan === undefined) this.counts.head++;
    else this.counts[tiers.headSamples > 0 ? 'mixed' : 'scan']++;
    const [actual, expected] = [result, await this.#scan(request)].map(({ data, end }) => ({
      partial: end.completeness?.partial,
      data: Buffer.concat(data).toString(),
    }));
    return isDeepStrictEqual(actual, expected) ? undefined : describe(request, actual, expected);
  }

  /** Listings are approximate at the ends of their range, so the range covers all data. */
  async #compareListing(): Promise<string | undefined> {
    if (this.#bench.retentionSeconds < 86_400) return undefined;
    const selectors = this.#pick([[], [this.#pick(SELECTORS)]]);
    const kind = this.#pick(['label_values', 'labels', selectors.length > 0 ? 'series' : 'label_values']);
    const request = this.#requestOf({ kind, selectors, name: this.#pick(['instance', 'pod', 'n', 'role']) });
    const result = await this.#thread.run('prometheus', request, new AbortController().signal);
    const [actual, expected] = [result, await this.#scan(request)].map(({ data }) =>
      Buffer.concat(data).toString(),
    );
    return actual === expected ? undefined : describe(request, actual, expected);
  }

  async #compareAggregate(): Promise<string | undefined> {
    const { now } = this.#bench;
    const request = {
      metric: this.#pick(['load', 'load', 'disk', 'disk{pod="p1"}', 'up']),
      range: { start: now - this.#pick(RANGES_SECONDS), end: now + 1 },
      stepSeconds: 30,
      function: this.#pick(['avg', 'last', 'p50']),
      together: 'sum',
      by: this.#pick(['instance', 'pod', 'role']),
      labels: {},
      onlyHosts: this.#requestOf({}).onlyHosts,
    };
    const actual = await this.#thread.run('aggregate', request, new AbortController().signal);
    const expected = await aggregateHosts(request, this.#bench.context());
    return isDeepStrictEqual(actual, expected) ? undefined : describe(request, actual, expected);
  }

  #requestOf(fields: Partial<QueryRequest>): QueryRequest {
    const patterns = this.#pick(SCOPES);
    return {
      ...QueryRequest.decode(Buffer.alloc(0)),
      kind: 'query',
      onlyHosts: patterns && { patterns },
      ...fields,
    };
  }

  #scan(request: QueryRequest): Promise<PrometheusResult> {
    return runPrometheusQuery(request, this.#bench.context());
  }

  #delayingReader(): PartitionReader {
    const { local } = this.#bench;
    const delay = () => this.#loadDelay;
    return {
      async *read(read, context) {
        for await (const batch of local.read(read, context)) {
          if (context.barrier === undefined) await delay();
          yield batch;
        }
      },
    };
  }

  #below(bound: number): number {
    return Math.floor(this.#random.next() * bound);
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#below(items.length)] as T;
  }
}

function describe(request: object, ...results: unknown[]): string {
  const [actual = '', expected = ''] = results.map((result) => JSON.stringify(result).replaceAll('\\"', ''));
  let at = 0;
  while (at < actual.length && actual[at] === expected[at]) at++;
  const series = actual.slice(Math.max(0, actual.lastIndexOf('{metric', at))).slice(0, 100);
  const around = (text: string): string => text.slice(Math.max(0, at - 60), at + 120);
  return `${JSON.stringify(request)}\nin ${series}\nhead: ${around(actual)}\nscan: ${around(expected)}`;
}
