/** The C++ kernels against their TypeScript oracle: decoding and evaluation in one thread, without I/O. */
import { encodeChunk, openChunk, parseSeriesKey, type Report } from '@ringwatch/metrics';
import { evaluate, parse, type Labels, type SeriesSource } from '@ringwatch/promql';
import { ChunkTable } from '@ringwatch/top-k';
import type { QueryData } from './query-data.ts';

const HOSTS = 50;
const WINDOW_SECONDS = 600;
const QUERIES = {
  'sum by (mode) (rate(cpu_seconds_total[5m]))': 60_000,
  'topk(10, avg_over_time(cpu_seconds_total[1h]))': 3_600_000,
};

interface Host {
  readonly chunks: readonly Buffer[];
  readonly rows: number;
  readonly width: number;
  readonly columns: readonly number[];
  readonly labels: readonly Labels[];
}

/** @returns for each query, the times of all rounds in milliseconds. */
export async function timeKernels(
  data: QueryData,
  hostCount: number,
  startSeconds: number,
  rounds: number,
): Promise<{ query: string; kernels: number[]; oracle: number[] }[]> {
  const byHost = groupBy(
    data.reports(Math.min(HOSTS, hostCount), startSeconds, data.end),
    ({ hostId }) => hostId,
  );
  const hosts = byHost.map(packed);
  const results = [];
  for (const [query, stepMs] of Object.entries(QUERIES)) {
    const time = { startMs: startSeconds * 1_000, endMs: data.end * 1_000, stepMs };
    const result = { query, kernels: [] as number[], oracle: [] as number[] };
    // The first two rounds warm up.
    for (let round = -2; round < rounds; round++) {
      for (const usesKernels of [true, false]) {
        const startMs = performance.now();
        await evaluate(parse(query), { source: sourceOf(hosts), time, usesKernels });
        if (round >= 0) (usesKernels ? result.kernels : result.oracle).push(performance.now() - startMs);
      }
    }
    results.push(result);
  }
  return results;
}

function groupBy(reports: Iterable<Report>, keyOf: (report: Report) => unknown): Report[][] {
  return [...Map.groupBy(reports, keyOf).values()];
}

function packed(reports: readonly Report[]): Host {
  const { hostId, schema } = reports[0] as Report;
  const windows = groupBy(reports, ({ timestamp }) => Math.floor(timestamp / WINDOW_SECONDS));
  const columns = [...schema.keys.keys()].filter((column) => schema.keys[column]?.startsWith('cpu_'));
  const labels = columns.map((column) => {
    const key = parseSeriesKey(schema.keys[column] as string);
    return Object.assign(
      Object.create(null),
      { __name__: key.name, instance: hostId },
      Object.fromEntries(key.labels),
    );
  });
  const chunks = windows.map((window) => encodeChunk(window, 86_400));
  return { chunks, rows: reports.length, width: schema.keys.length, columns, labels };
}

function sourceOf(hosts: readonly Host[]): SeriesSource {
  return {
    async *select() {
      for (const { chunks, rows, columns, labels } of hosts) {
        const timestamps = new Float64Array(rows);
        const series = labels.map((one) => ({ labels: one, timestamps, values: new Float64Array(rows) }));
        let row = 0;
        for (const chunk of chunks.map(openChunk)) {
          chunk.timestamps(timestamps.subarray(row));
          series.forEach(({ values }, i) => chunk.column(columns[i] as number, values.subarray(row)));
          row += chunk.rows;
        }
        for (row = 0; row < rows; row++) timestamps[row] = Math.round((timestamps[row] as number) * 1_000);
        yield series;
      }
    },
    async *selectTables() {
      for (const { chunks, rows, width, columns: sources, labels } of hosts) {
        const [bytes, sizes] = [Buffer.concat(chunks), chunks.map(({ length }) => length)];
        const run = { bytes, sizes, rows, width, sources, start: 0, end: Infinity, now: 0 };
        const [samples, size] = [new ChunkTable([run], sources.length), sources.length];
        yield [{ samples, size, labels: (i) => labels[i] as Labels, label: (i, name) => labels[i]?.[name] }];
      }
    },
  };
}
