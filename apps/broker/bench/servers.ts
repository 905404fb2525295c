/** The servers that ingest.ts compares, each started with an empty folder and stopped by its process id. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { Cluster } from '@ringwatch/contracts';
import { partitionOf } from '@ringwatch/hash-ring';
import * as services from '../../../tools/services/index.mjs';
import { balanced, connectPush, connectRemoteWrite } from './connections.ts';
import type { Connection } from './offer-load.ts';

export interface TargetServer {
  readonly connect: () => Connection;
  /** Its processes by name. */
  readonly pids: Readonly<Record<string, number>>;
  /** The URL and gRPC `host:port`, for a single broker that serves queries. */
  readonly listeners?: Listeners;
  /** For a cluster: returns the index of the broker that leads a host's partition. */
  readonly leaderOf?: (hostId: string) => number;
  stop(): Promise<void>;
}

interface Listeners {
  readonly http: string;
  readonly grpc: string;
}

interface OurServer extends TargetServer {
  /** Sends SIGTERM and waits for the exit. The folder stays until `stop`. */
  shutDown(): Promise<void>;
}

/** The reason why a server is unavailable. */
export type Missing = services.Missing;

const BUNDLE = new URL('../bundle/', import.meta.url);
const FREE_PORTS = ['--http-port', '0', '--grpc-port', '0'];
const CLUSTER_SIZE = 3;
/** Leadership is balanced once all brokers have been up for this long. */
const HOLD_DOWN_MS = 1_000;
const POLL_EVERY_MS = 200;

export function startTransport(): Promise<TargetServer> {
  return startOurs(() => [fileURLToPath(new URL('./transport-alone.ts', import.meta.url))]);
}

/** The program that ingest.ts bundles. */
export function startMemoryBroker(): Promise<TargetServer> {
  return startOurs((folder) => [fileURLToPath(new URL('bench/memory-broker.js', BUNDLE)), folder]);
}

export function startBroker(): Promise<TargetServer> {
  return startBrokerWith(FREE_PORTS);
}

/** Starts a broker whose connections send remote write requests. */
export async function startBrokerForRemoteWrite(
  args: readonly string[] = [],
): Promise<OurServer & { url: string }> {
  const broker = await startBrokerWith([...FREE_PORTS, ...args]);
  const { http: url } = broker.listeners as Listeners;
  return { ...broker, url, connect: () => connectRemoteWrite(url) };
}

function startBrokerWith(args: readonly string[]): Promise<OurServer> {
  const main = fileURLToPath(new URL('main.js', BUNDLE));
  const dataDir = (folder: string) => (args.includes('--data-dir') ? [] : ['--data-dir', folder]);
  const argsIn = (folder: string) => [main, '--log-level', 'info', ...dataDir(folder), ...args];
  return startOurs(argsIn);
}

/** Starts a replicated cluster. A request goes to the broker that it names, or else round-robin. */
export async function startCluster(): Promise<TargetServer> {
  const ports: number[] = [];
  while (ports.length < 4 * CLUSTER_SIZE) ports.push(await services.freePort());
  const members = Array.from({ length: CLUSTER_SIZE }, (_, i) => ports.slice(4 * i, 4 * i + 4));
  const started = members.map(([http, grpc, own, raft]) => {
    const listeners = {
      '--http-port': http,
      '--grpc-port': grpc,
      '--cluster-port': own,
      '--raft-port': raft,
    };
    const peers = members.flatMap(([, , port]) => (port === own ? [] : ['--peers', `127.0.0.1:${port}`]));
    const args = Object.entries(listeners).flatMap(([flag, port]) => [flag, String(port)]);
    return startBrokerWith([...args, ...peers, '--hold-down-ms', String(HOLD_DOWN_MS)]);
  });
  const brokers = await Promise.all(started);
  const cluster = await ledAsWanted(`http://127.0.0.1:${ports[0]}/api/v1/cluster`);
  const leaders = cluster.partitions.map(({ leader }) => {
    const address = cluster.members.find(({ id }) => id === leader)?.addresses['grpc'];
    return members.findIndex(([, grpc]) => address?.endsWith(`:${grpc}`));
  });
  return {
    leaderOf: (hostId) => leaders[partitionOf(hostId, leaders.length)] as number,
    connect: () => balanced(brokers.map((broker) => broker.connect())),
    pids: Object.fromEntries(brokers.map(({ pids }, i) => [`broker ${i + 1}`, pids['server'] as number])),
    stop: async () => {
      await Promise.all(brokers.map((broker) => broker.stop()));
    },
  };
}

/** Waits until each partition is led by the broker that the map names first. */
async function ledAsWanted(url: string): Promise<Cluster> {
  for (;;) {
    const cluster = (await (await fetch(url)).json()) as Cluster;
    if (cluster.partitions.every(({ leader, wanted }) => leader && leader === wanted[0])) return cluster;
    await delay(POLL_EVERY_MS);
  }
}

export async function startBrokerOnRedis(): Promise<TargetServer | Missing> {
  const redis = await services.startRedis();
  if (redis.reason !== undefined) return redis;
  const broker = await startBrokerWith([...FREE_PORTS, '--redis-url', redis.url]);
  const stop = async (): Promise<void> => {
    await broker.stop();
    await redis.stop();
  };
  return { ...broker, pids: { ...broker.pids, 'redis-server': redis.pid }, stop };
}

export async function startVictoriaMetrics(): Promise<TargetServer | Missing> {
  return writtenRemotely(await services.startVictoriaMetrics());
}

export async function startPrometheus(): Promise<TargetServer | Missing> {
  return writtenRemotely(await services.startPrometheus());
}

function writtenRemotely(server: services.Server | services.Missing): TargetServer | Missing {
  if (server.reason !== undefined) return server;
  const stop = async (): Promise<void> => {
    await server.kill(); // Its unwritten data is not needed.
    await server.stop();
  };
  return { connect: () => connectRemoteWrite(server.url), pids: { server: server.pid }, stop };
}

/** Starts a Node program that logs its listening address. Its warnings go to stderr. */
async function startOurs(argsIn: (folder: string) => readonly string[]): Promise<OurServer> {
  const folder = await mkdtemp(join(tmpdir(), 'ringwatch-ingest-'));
  const child = spawn(process.execPath, argsIn(folder), { stdio: ['ignore', 'pipe', 'inherit'] });
  const stop = async (): Promise<void> => {
    if (child.exitCode === null && child.signalCode === null) {
      child.kill('SIGKILL');
      await once(child, 'close');
    }
    await rm(folder, { recursive: true });
  };
  const [address, http] = await new Promise<readonly [string, string | undefined]>((resolve, reject) => {
    child.once('close', (code) => reject(new Error(`a server exited with code ${code}`)));
    createInterface({ input: child.stdout }).on('line', (line) => {
      const { msg, grpc, http, level } = JSON.parse(line) as Partial<Listeners> & {
        msg: string;
        level?: string;
      };
      if (msg === 'listening' && grpc !== undefined) resolve([grpc, http]);
      else if (level !== undefined && level !== 'info') console.error(line);
    });
  });
  const connect = () => connectPush(address);
  const answering = http === undefined ? {} : { listeners: { http, grpc: address } };
  const shutDown = async (): Promise<void> => {
    child.kill();
    await once(child, 'close');
  };
  return { connect, ...answering, pids: { server: child.pid as number }, stop, shutDown };
}
