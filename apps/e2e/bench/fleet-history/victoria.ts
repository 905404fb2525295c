/**
 * VictoriaMetrics with the queried metrics of a history. Its text import is slow, so only the first host of
 * each group is imported that way. All hosts of a group are copies of it in the native format.
 */
import { startVictoriaMetrics, type Server } from '../../../../tools/services/index.mjs';
import { hostIdOf } from '../../src/fleet/host-models.ts';
import { untilIdle } from '../../src/process-usage.ts';
import { required } from '../../src/prometheus/reference-programs.ts';
import { until } from '../../src/until.ts';
import { countStoredReports, QUERY_TIMEOUT_MS, type Peer } from './client.ts';
import { GROUPS, groupOf, QUERIED_METRICS, type History } from './history.ts';
import { buildOnce } from './stages.ts';

const FLAGS = [
  '-retentionPeriod=10y',
  '-search.disableCache',
  '-search.maxSamplesPerQuery=0',
  `-search.maxQueryDuration=${QUERY_TIMEOUT_MS}ms`,
  `-search.maxQueueDuration=${QUERY_TIMEOUT_MS}ms`,
];
const IDLE_TIMEOUT_MS = 1_200_000;
/**
 * A line stays below the 64 KiB that the text import reads at once. The unread part of a longer line can fill
 * the reader's buffer exactly, which fails the import with "no forward progress made".
 */
const LINE_SAMPLES = 1_000;

export async function openVictoria(history: History, folder: string): Promise<Peer> {
  await buildOnce(folder, (partial) => load(history, partial));
  const server = await start(folder);
  await awaitHosts(server, history, history.hosts);
  return server;
}

async function start(folder?: string): Promise<Peer> {
  const server = await required(startVictoriaMetrics({ args: FLAGS, ...(folder && { folder }) }));
  return { ...server, prometheusUrl: server.url };
}

async function load(history: History, folder: string): Promise<void> {
  const server = await start(folder);
  for (const original of history.hosts.slice(0, GROUPS)) {
    const native = await encodeHost(history, original);
    for (const host of history.hosts.filter((one) => one % GROUPS === original))
      await post(server, `/api/v1/import/native?extra_label=instance=${hostIdOf(host)}`, native);
  }
  await awaitHosts(server, history, history.hosts);
  await server.stop();
}

/** Returns the series of a host without the label `instance`, as a temporary server exports them. */
async function encodeHost(history: History, host: number): Promise<ArrayBuffer> {
  const server = await start();
  const timeline = history.createTimeline(host);
  const timestamps = Array.from(timeline.times, (seconds) => Math.round(1_000 * seconds));
  const { job, series } = history.modelOf(host);
  for (const [position, { name, labels }] of series.entries()) {
    if (!QUERIED_METRICS.has(name)) continue;
    const metric = { __name__: name, job, ...labels, ...groupOf(host) };
    const values = Array.from(history.createValues(host, position, timeline));
    const lines = [];
    for (let from = 0; from < values.length; from += LINE_SAMPLES) {
      const to = from + LINE_SAMPLES;
      const part = { values: values.slice(from, to), timestamps: timestamps.slice(from, to) };
      lines.push(JSON.stringify({ metric, ...part }));
    }
    await post(server, '/api/v1/import', lines.join('\n'));
  }
  await awaitHosts(server, history, [host]);
  const native = await post(server, `/api/v1/export/native?match[]={job="${job}"}&start=0`, '');
  await server.stop();
  return native;
}

/** Waits until the server has all reports of these hosts, and has merged them. */
async function awaitHosts(server: Peer, history: History, hosts: readonly number[]): Promise<void> {
  await post(server, '/internal/force_flush', '');
  if (!(await untilIdle([server.pid], IDLE_TIMEOUT_MS)))
    throw new Error(`VictoriaMetrics is still busy after ${IDLE_TIMEOUT_MS} ms`);
  const expected = hosts.reduce((sum, host) => sum + history.countReports(host % GROUPS), 0);
  const hasAll = async (): Promise<boolean> => (await countStoredReports(server, history)) === expected;
  await until(`${expected} reports in VictoriaMetrics`, hasAll, { intervalMs: 2_000 });
}

async function post({ url }: Server, path: string, body: string | ArrayBuffer): Promise<ArrayBuffer> {
  const response = await fetch(url + path, { method: 'POST', body });
  if (!response.ok)
    throw new Error(`${path} failed with status ${response.status}: ${await response.text()}`);
  return response.arrayBuffer();
}
