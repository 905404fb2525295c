/** A real Prometheus and a real vmagent forward their scrapes to a broker that is killed and restarted. */
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { ChildApp } from '@ringwatch/testing';
import * as services from '../../../../tools/services/index.mjs';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { settled } from '../cluster/cluster-state.ts';
import { send } from '../prometheus/api-client.ts';
import type { ResultSeries } from '../prometheus/compare-responses.ts';
import { appMain } from '../system.ts';
import { SCRAPE_SECONDS, startChurningTarget } from './churning-target.ts';
import { compareQueries } from './forwarded-queries.ts';
import { BOTH_STORES, type Scenario } from './scenario.ts';
import type { Trial } from './trial.ts';

const MINUTE_MS = 60_000;
const DOWN_MS = 20_000;
/** Both senders deliver a sample within this time. */
const DELIVERED_MS = 30_000;
/** With this window, the queries read both stored pages and the log. */
const FLAGS = ['--hold-down-ms', '60000', '--history-window-seconds', '180'];
const PROMETHEUS_LOSSES = /^prometheus_remote_storage_samples_(failed|dropped)_total\b/;
const VMAGENT_LOSSES =
  /^(vmagent_remotewrite_(packets|samples)_dropped|vm_persistentqueue_blocks_dropped)_total\b/;

/** A round lasts one minute. */
export const remoteWrite: Scenario = {
  rounds: 10,
  // Queries with an offset need data before it.
  roundsMin: 3,
  stores: BOTH_STORES,
  unguarded: 'its senders present no token',
  async run(trial, minutes) {
    const store = trial.redis === undefined ? [] : ['--redis-url', trial.redis.url];
    const cluster = await BrokerCluster.start(3, trial.folder, [...FLAGS, ...store]);
    const receiver = cluster.brokers[0] as ChildApp;
    await settled(receiver, 3);
    const servers: services.Server[] = [];
    try {
      const start = Math.floor(Date.now() / 1_000);
      const [prometheus, vmagent] = await startSenders(trial, `${receiver.http}/api/v1/write`, servers);
      await delay((minutes * MINUTE_MS) / 2);
      await receiver.kill();
      await delay(DOWN_MS);
      await cluster.restart(0);
      await delay((minutes * MINUTE_MS) / 2 - DOWN_MS);
      const end = Math.floor(Date.now() / 1_000);
      await delay(DELIVERED_MS);
      await checkLosses(trial, 'Prometheus', prometheus, PROMETHEUS_LOSSES);
      await checkLosses(trial, 'vmagent', vmagent, VMAGENT_LOSSES);
      await vmagent.kill();
      const ringwatchUrl = await startGateway(trial, cluster);
      await checkScrapes(trial, ringwatchUrl, start, end);
      const range = { prometheusUrl: prometheus.url, ringwatchUrl, sender: 'prometheus', start, end };
      const { count, problems } = await compareQueries(range);
      if (problems.length > 0)
        throw new Error(`${problems.length} of ${count} differ:\n${problems.join('\n')}`);
      trial.say(`${count} queries have the same results as in Prometheus`);
    } finally {
      await Promise.all(servers.map((server) => server.stop()));
    }
  },
};

/**
 * Starts Prometheus, which sends protocol 2.0, and vmagent, which sends 1.0. Adds all servers to `started`.
 */
async function startSenders(
  trial: Trial,
  url: string,
  started: services.Server[],
): Promise<readonly [prometheus: services.Server, vmagent: services.Server]> {
  const keep = (server: services.Server | services.Missing): services.Server => {
    if (server.reason !== undefined) throw new Error(server.reason);
    started.push(server);
    return server;
  };
  const node = `127.0.0.1:${keep(await services.startNodeExporter()).port}`;
  const targets = Object.entries({ node, app: await startChurningTarget(trial) });
  const scraping = (sender: string): object => ({
    global: { scrape_interval: `${SCRAPE_SECONDS}s`, external_labels: { sender } },
    scrape_configs: targets.map(([job_name, target]) => ({
      job_name,
      static_configs: [{ targets: [target] }],
    })),
  });
  const shards = { min_shards: 8, max_shards: 8 };
  const write = { url, protobuf_message: 'io.prometheus.write.v2.Request', queue_config: shards };
  const configuration = JSON.stringify({ ...scraping('prometheus'), remote_write: [write] });
  return [
    keep(await services.startPrometheus({ configuration })),
    keep(
      await services.startVmagent({
        configuration: JSON.stringify(scraping('vmagent')),
        flags: [`-remoteWrite.url=${url}`],
      }),
    ),
  ];
}

async function checkLosses(trial: Trial, name: string, { url }: services.Server, losses: RegExp) {
  const lines = (await (await fetch(`${url}/metrics`)).text())
    .split('\n')
    .filter((line) => losses.test(line));
  if (lines.length === 0 || lines.some((line) => !line.endsWith(' 0')))
    throw new Error(`${name} reports losses, or has no metric for them:\n${lines.join('\n')}`);
  trial.say(`${name} reports no failed or dropped samples`);
}

/** Checks that vmagent's large scrapes are whole, since vmagent has no storage to compare with. */
async function checkScrapes(trial: Trial, url: string, start: number, end: number): Promise<void> {
  const total = async (selector: string): Promise<number> => {
    const query = `sum(count_over_time(${selector}{sender="vmagent",job="app"}[${end - start}s]))`;
    const { body } = await send(url, { path: 'query', params: { query, time: end } });
    return Number((body.data as { result: ResultSeries[] }).result[0]?.value?.[1]);
  };
  const [scrapes, samples] = [await total('up'), await total('app_memory_bytes')];
  const line = `vmagent's ${scrapes} scrapes have ${samples / scrapes} samples of one metric each`;
  if (samples !== scrapes * 3_000) throw new Error(line);
  trial.say(line);
}

async function startGateway(trial: Trial, { brokers }: BrokerCluster): Promise<string> {
  const addresses = brokers.flatMap(({ grpc }) => ['--brokers', grpc]);
  const args = ['--http-port', '0', ...addresses, '--data-dir', join(trial.folder, 'gateway')];
  return `${(await ChildApp.start({ main: appMain('visualization-gateway'), args })).http}/prometheus`;
}
