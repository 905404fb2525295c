/** The systems of the benchmark `lost-samples`. Each has its defaults, unless a flag is named here. */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ChildApp } from '@ringwatch/testing';
import { startPrometheus, startVictoriaMetrics, type Server } from '../../../tools/services/index.mjs';
import { BrokerCluster } from '../src/cluster/broker-cluster.ts';
import { required } from '../src/prometheus/reference-programs.ts';
import { appMain } from '../src/system.ts';
import { until } from '../src/until.ts';

/** These change only what queries return: by default, they hide the last 30 s. */
const VICTORIA_READS = ['-search.latencyOffset=1ms', '-search.disableCache'];

export interface Killable {
  /** @param node any number. */
  writeUrlOf(node: number): string;
  queryUrl(): string;
  kill(): Promise<unknown>;
  /** Starts the killed node on its data. */
  restart(): Promise<unknown>;
  stop(): Promise<unknown>;
}

export const KILLABLE: Readonly<Record<string, () => Promise<Killable>>> = {
  three: () => startBrokers(true),
  'three-for-good': () => startBrokers(false),
  prometheus: () => startPeer((folder) => required(startPrometheus({ folder }))),
  victoria: () => startPeer((folder) => required(startVictoriaMetrics({ folder, args: VICTORIA_READS }))),
  // The shortest interval that it accepts.
  'victoria-1s': () =>
    startPeer((folder) =>
      required(startVictoriaMetrics({ folder, args: [...VICTORIA_READS, '-inmemoryDataFlushInterval=1s'] })),
    ),
};

function createFolder(): string {
  return mkdtempSync(join(tmpdir(), 'ringwatch-lost-'));
}

async function startBrokers(returns: boolean): Promise<Killable> {
  const folder = createFolder();
  const cluster = await BrokerCluster.start(3, folder);
  const brokerAt = (node: number): ChildApp => cluster.brokers[node % cluster.brokers.length] as ChildApp;
  for (const { http } of cluster.brokers)
    await until('a ready broker', async () => (await fetch(`${http}/readyz`)).ok);
  const args = ['--http-port', '0', '--brokers', brokerAt(1).grpc, '--data-dir', join(folder, 'gateway')];
  const gateway = await ChildApp.start({ main: appMain('visualization-gateway'), args });
  return {
    writeUrlOf: (node) => brokerAt(node).http,
    queryUrl: () => `${gateway.http}/prometheus`,
    kill: () => brokerAt(0).kill(),
    restart: async () => returns && cluster.restart(0),
    stop: () => Promise.all([gateway, ...cluster.brokers].map((app) => app.kill())),
  };
}

async function startPeer(start: (folder: string) => Promise<Server>): Promise<Killable> {
  const folder = createFolder();
  let server = await start(folder);
  return {
    writeUrlOf: () => server.url,
    queryUrl: () => server.url,
    kill: () => server.kill(),
    async restart() {
      server = await start(folder);
    },
    stop: () => server.kill(),
  };
}
