/** History that exists before partitions move, and PromQL queries whose results must not change. */
import { join } from 'node:path';
import { IngestStream, type Report } from '@ringwatch/broker-client';
import { packValues, schemaOf } from '@ringwatch/metrics';
import { ChildApp } from '@ringwatch/testing';
import { clientCredentials } from '../client-credentials.ts';
import { appMain } from '../system.ts';
import type { Trial } from './trial.ts';

const HOSTS = 160;
/** An embedded store needs more data, because its size is measured. */
const ROWS = { embedded: 400, redis: 120 };
const STEP_SECONDS = 0.5;
const SETTLED_SECONDS = 4 * 3_600;
const DISKS = 49;
const SCHEMA = schemaOf([
  ...Array.from({ length: DISKS }, (_, i) => `seeded_gauge{disk="d${String(i).padStart(2, '0')}"}`),
  'seeded_total',
]);
const QUERIES = [
  'sum(seeded_gauge)',
  'sum by (disk) (sum_over_time(seeded_gauge[20s]))',
  'sum by (instance) (count_over_time(seeded_gauge[20s]))',
  'avg by (rack) (rate(seeded_total[30s]))',
  'topk(5, max_over_time(seeded_gauge{disk="d07"}[20s]))',
  'quantile(0.9, seeded_gauge{disk=~"d1."})',
  'seeded_gauge{instance="seeded-7"} / on (instance) group_left seeded_total',
];

export class SeededHistory {
  readonly #trial: Trial;
  readonly #start: number;
  readonly #end: number;
  #expected: readonly string[] = [];

  private constructor(trial: Trial) {
    this.#trial = trial;
    const seconds = this.#rows * STEP_SECONDS;
    // An embedded store gets settled history, so that the moves copy history blocks.
    // With Redis, queries read reports that are older than the cluster from the raw tier, which is slow.
    this.#start = Math.floor(Date.now() / 1_000) - (trial.redis === undefined ? SETTLED_SECONDS : 0);
    this.#end = this.#start + seconds;
  }

  get #rows(): number {
    return this.#trial.redis === undefined ? ROWS.embedded : ROWS.redis;
  }

  /** Sends random values, which do not compress, so that they dominate the size of the stores. */
  static async send(trial: Trial, { grpc }: ChildApp): Promise<SeededHistory> {
    const history = new SeededHistory(trial);
    const stream = new IngestStream({ brokers: [grpc], key: 'seed', credentials: clientCredentials() });
    for (let row = 0; row < history.#rows; row++) {
      const { refusals } = await stream.send(history.#row(row));
      if (refusals[0] !== undefined) throw refusals[0].fault;
    }
    stream.close();
    return history;
  }

  /** Records the results that later checks expect. */
  async record(broker: ChildApp): Promise<void> {
    this.#expected = await this.#results(broker);
  }

  /** @throws unless each broker returns exactly the recorded results. */
  async check(brokers: readonly ChildApp[], when: string): Promise<void> {
    for (const broker of brokers) {
      const results = await this.#results(broker);
      const other = QUERIES.find((_, i) => results[i] !== this.#expected[i]);
      if (other !== undefined) throw new Error(`${when}: ${broker.grpc} has another result for ${other}`);
    }
    this.#trial.say(`${when}: ${QUERIES.length} PromQL results are unchanged on ${brokers.length} brokers`);
  }

  #row(row: number): Report[] {
    const timestamp = this.#start + row * STEP_SECONDS;
    return Array.from({ length: HOSTS }, (_, host) => {
      const gauges = Array.from({ length: DISKS }, () => this.#trial.between(0, 2 ** 30) / 7);
      const values = packValues([...gauges, row * (host + 1)]);
      const labels = { rack: `r${host % 5}` };
      return {
        hostId: `seeded-${host}`,
        timestamp,
        intervalMs: 500,
        labels,
        schema: SCHEMA,
        values,
        late: false,
      };
    });
  }

  async #results({ grpc }: ChildApp): Promise<readonly string[]> {
    const args = ['--http-port', '0', '--brokers', grpc, '--data-dir', join(this.#trial.folder, 'promql')];
    const gateway = await ChildApp.start({ main: appMain('visualization-gateway'), args });
    const results: string[] = [];
    for (const query of QUERIES) {
      const search = new URLSearchParams({ query, start: `${this.#start}`, end: `${this.#end}`, step: '20' });
      const response = await fetch(`${gateway.http}/prometheus/api/v1/query_range?${search}`);
      const body = (await response.json()) as { data?: { result: unknown[] }; warnings?: string[] };
      if ((body.data?.result.length ?? 0) === 0 || body.warnings !== undefined)
        throw new Error(
          `${query} is empty or partial: ${JSON.stringify(body.warnings ?? body).slice(0, 900)}`,
        );
      results.push(JSON.stringify(body.data));
    }
    await gateway.stop();
    return results;
  }
}
