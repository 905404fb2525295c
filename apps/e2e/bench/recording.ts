/** Records this machine's default agent or node exporter once a second, and replays it for any time. */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { BrokerQueries } from '@ringwatch/broker-client';
import { isCounter, formatSeriesKey, unpackResponse } from '@ringwatch/metrics';
import { ChildApp } from '@ringwatch/testing';
import { startNodeExporter } from '../../../tools/services/index.mjs';
import { required } from '../src/prometheus/reference-programs.ts';
import { appMain } from '../src/system.ts';
import { scrapeValues } from './exporter-fleet.ts';
import { nodeSeries } from './imported-workload.ts';

/** A prime, so that every interval visits every second of the recording. */
const PERIOD_SECONDS = 181;
const DECIMALS_MAX = 9;

export interface RecordedSeries {
  readonly key: string;
  /** A gauge repeats its values, and a counter its increments. @param second a whole number from 0 on. */
  readonly valueAt: (second: number) => number;
}

export interface Recording {
  readonly series: readonly RecordedSeries[];
  /** The milliseconds by which a sample is later than its second. */
  readonly delayMsAt: (second: number) => number;
}

/** Random values that never repeat, and are the same on every machine. */
export function synthesizeExporter(): Recording {
  const series = nodeSeries(0).map(({ labels: { __name__: name, job: _job, ...labels }, valueAt }) => ({
    key: formatSeriesKey(name as string, labels),
    valueAt: (second: number) => valueAt(1_000 * second, 0),
  }));
  return { series, delayMsAt: () => 0 };
}

export async function recordExporter(): Promise<Recording> {
  const exporter = await required(startNodeExporter());
  try {
    const rows: Map<string, number>[] = [];
    while (rows.length <= PERIOD_SECONDS) {
      const [values] = await Promise.all([scrapeValues(exporter.port), delay(1_000)]);
      rows.push(values.set('up', 1));
    }
    // Prometheus aligns the times of its scrapes.
    return { series: toSeries(rows), delayMsAt: () => 0 };
  } finally {
    await exporter.stop();
  }
}

export async function recordAgent(): Promise<Recording> {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-recording-'));
  const start = (app: string, ...flags: string[]): Promise<ChildApp> =>
    ChildApp.start({
      main: appMain(app),
      args: ['--http-port', '0', '--data-dir', join(folder, app), ...flags],
    });
  const broker = await start('broker', '--grpc-port', '0');
  const agent = await start('agent', '--brokers', broker.grpc, '--host-id', 'recorded');
  const queries = new BrokerQueries({ brokers: [broker.grpc] });
  try {
    await delay((PERIOD_SECONDS + 10) * 1_000);
    const when = { $case: 'range', value: { start: 0, end: Date.now() / 1_000 } } as const;
    const response = await queries.getMetrics({
      hostId: 'recorded',
      when,
      metrics: [],
      limit: 0,
      packed: true,
    });
    const reports = unpackResponse('recorded', response).slice(-PERIOD_SECONDS - 1);
    if (reports.length <= PERIOD_SECONDS) throw new Error(`the agent sent only ${reports.length} reports`);
    const rows = reports.map(
      ({ schema, values }) => new Map(schema.keys.map((key, i) => [key, values.readDoubleLE(8 * i)])),
    );
    const offsetsMs = reports.map(({ timestamp }, i) => Math.round(1_000 * (timestamp - i)));
    const delaysMs = offsetsMs.map((ms) => (ms - Math.min(...offsetsMs)) % 500);
    return { series: toSeries(rows), delayMsAt: (second) => delaysMs[second % PERIOD_SECONDS] as number };
  } finally {
    queries.close();
    await Promise.all([agent.kill(), broker.kill()]);
  }
}

function toSeries(rows: readonly ReadonlyMap<string, number>[]): RecordedSeries[] {
  const keys = [...(rows[0]?.keys() ?? [])].filter((key) =>
    rows.every((row) => Number.isFinite(row.get(key))),
  );
  return keys.map((key) => {
    const values = rows.map((row) => row.get(key) as number);
    const increase = isCounter(key) ? (values.at(-1) as number) - (values[0] as number) : 0;
    const scale = 10 ** decimalsOf(values);
    const valueAt = (second: number): number => {
      const value = values[second % PERIOD_SECONDS] as number;
      if (increase <= 0) return value;
      return Math.round(scale * (value + increase * Math.floor(second / PERIOD_SECONDS))) / scale;
    };
    return { key, valueAt };
  });
}

function decimalsOf(values: readonly number[]): number {
  for (let decimals = 0; decimals < DECIMALS_MAX; decimals++)
    if (values.every((value) => Number(value.toFixed(decimals)) === value)) return decimals;
  return DECIMALS_MAX;
}
