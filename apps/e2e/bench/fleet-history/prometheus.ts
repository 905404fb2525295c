/** Prometheus with the queried metrics of a history, which it receives by remote_write. */
import { startPrometheus } from '../../../../tools/services/index.mjs';
import { hostIdOf } from '../../src/fleet/host-models.ts';
import { untilIdle } from '../../src/process-usage.ts';
import { required } from '../../src/prometheus/reference-programs.ts';
import { encodeWriteRequest, remoteWrite, type WrittenSeries } from '../../src/prometheus/remote-write.ts';
import { countStoredReports, QUERY_TIMEOUT_MS, type Peer } from './client.ts';
import { groupOf, QUERIED_METRICS, type History } from './history.ts';
import { buildOnce } from './stages.ts';

const FLAGS = ['--storage.tsdb.retention.time=10y', `--query.timeout=${QUERY_TIMEOUT_MS}ms`];
const IDLE_TIMEOUT_MS = 1_200_000;
/** All hosts advance together, because Prometheus refuses a sample an hour older than its newest. */
const SLICE_SECONDS = 900;

export async function openPrometheus(history: History, folder: string): Promise<Peer> {
  await buildOnce(folder, (partial) => load(history, partial));
  const server = await start(folder);
  await awaitCompactions(server);
  const expected = history.hosts.reduce((sum, host) => sum + history.countReports(host), 0);
  const stored = await countStoredReports(server, history);
  if (stored !== expected) throw new Error(`Prometheus has ${stored} of ${expected} reports`);
  return server;
}

async function start(folder: string): Promise<Peer> {
  const server = await required(startPrometheus({ args: FLAGS, folder }));
  return { ...server, prometheusUrl: server.url };
}

async function load(history: History, folder: string): Promise<void> {
  const server = await start(folder);
  for (let from = history.start; from < history.end; from += SLICE_SECONDS) {
    const to = Math.min(from + SLICE_SECONDS, history.end);
    const send = async (hosts: readonly number[]): Promise<void> => {
      for (const host of hosts)
        await remoteWrite(server.url, encodeWriteRequest(createSeries(history, host, from, to)));
    };
    // One request is encoded while Prometheus stores the other.
    await Promise.all([0, 1].map((lane) => send(history.hosts.filter((host) => host % 2 === lane))));
  }
  await awaitCompactions(server);
  await server.stop();
}

function createSeries(history: History, host: number, from: number, to: number): WrittenSeries[] {
  const timeline = history.createTimeline(host, from, to);
  const timesMs = Array.from(timeline.times, (seconds) => Math.round(1_000 * seconds));
  const { job, series } = history.modelOf(host);
  return series.flatMap(({ name, labels: own }, position) => {
    if (!QUERIED_METRICS.has(name)) return [];
    const labels = { __name__: name, job, instance: hostIdOf(host), ...own, ...groupOf(host) };
    return [{ labels, timesMs, values: Array.from(history.createValues(host, position, timeline)) }];
  });
}

async function awaitCompactions({ pid }: Peer): Promise<void> {
  if (!(await untilIdle([pid], IDLE_TIMEOUT_MS)))
    throw new Error(`Prometheus is still busy after ${IDLE_TIMEOUT_MS} ms`);
}
