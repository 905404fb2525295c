/** Brokers of one cluster as processes, each on its own folder and ports over all its lives. */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ChildApp } from '@ringwatch/testing';
import { freePort } from '../../../../tools/services/index.mjs';
import { certificateFlags } from '../certified.ts';
import { appMain } from '../system.ts';
import type { BrokerNetwork } from './broker-network.ts';

type Ports = readonly [http: number, grpc: number, cluster: number, raft: number];

interface Options {
  /** Each broker is on a machine of it; else all are on this one. */
  readonly network?: BrokerNetwork;
  /** The program; that of this checkout, if none is named. */
  readonly main?: string;
  /** All that brokers are told of where the others are; else each is told of all. */
  readonly consulUrl?: string;
}

export class BrokerCluster {
  readonly brokers: ChildApp[] = [];
  /** The program of those that start from now on. */
  main: string;
  /** More flags for them. */
  flags: readonly string[];

  readonly #folder: string;
  readonly #ports: Ports[];
  readonly #network: BrokerNetwork | undefined;
  readonly #consul: readonly string[] | undefined;

  private constructor(folder: string, flags: readonly string[], ports: Ports[], options: Options) {
    this.#folder = folder;
    this.flags = flags;
    this.#ports = ports;
    this.#network = options.network;
    const { consulUrl } = options;
    const expect = ['--bootstrap-expect', String(ports.length)];
    this.#consul = consulUrl === undefined ? undefined : [...expect, '--consul-url', consulUrl];
    this.main = options.main ?? appMain('broker');
  }

  /** Founds a cluster of `count` brokers, with their data and logs below `folder` and more flags for each. */
  static async start(
    count: number,
    folder = mkdtempSync(join(tmpdir(), 'ringwatch-cluster-')),
    flags: readonly string[] = [],
    options: Options = {},
  ): Promise<BrokerCluster> {
    const ports = await portsFor(count);
    const cluster = new BrokerCluster(folder, flags, ports, options);
    cluster.brokers.push(...(await Promise.all(ports.map((_, i) => cluster.#spawn(i)))));
    return cluster;
  }

  /** Finds ports for more brokers, which all others name as peers from their next start on. */
  async plan(count: number): Promise<void> {
    this.#ports.push(...(await portsFor(count)));
  }

  /** One more, on an empty folder. */
  async join(): Promise<ChildApp> {
    await this.plan(1);
    return this.restart(this.#ports.length - 1);
  }

  /** Where a broker has its data. */
  folderOf(index: number): string {
    return join(this.#folder, String(index));
  }

  /** Starts a broker on its folder, again or for the first time. */
  async restart(index: number): Promise<ChildApp> {
    const broker = await this.#spawn(index);
    this.brokers[index] = broker;
    return broker;
  }

  async #spawn(index: number): Promise<ChildApp> {
    const network = this.#network;
    const [http, grpc, own, raft] = this.#ports[index] as Ports;
    const listeners = ['--http-port', http, '--grpc-port', grpc, '--cluster-port', own, '--raft-port', raft];
    const peers = this.#ports.flatMap(([, , port], other) => {
      return other === index ? [] : ['--peers', `${network?.addressOf(other) ?? '127.0.0.1'}:${port}`];
    });
    const folder = ['--data-dir', this.folderOf(index), ...this.flags];
    const reached = network && [network.addressOf(index), network.testAddressOf(index)];
    const certified = await certificateFlags('broker', `b${index}`, reached);
    const args = [...listeners.map(String), ...(this.#consul ?? peers), ...folder, ...certified];
    const started = { main: this.main, args, log: join(this.#folder, `${index}.log`) };
    if (network === undefined) return ChildApp.start(started);
    const isGuarded = args.includes('--https');
    if (!isGuarded) args.push('--insecure');
    args.push('--listen', '0.0.0.0', '--advertise', network.addressOf(index));
    const broker = await ChildApp.start({ ...started, under: network.on(index) });
    broker.http = `${isGuarded ? 'https' : 'http'}://${network.testAddressOf(index)}:${http}`;
    broker.grpc = `${network.testAddressOf(index)}:${grpc}`;
    return broker;
  }
}

async function portsFor(brokers: number): Promise<Ports[]> {
  const free: number[] = [];
  while (free.length < 4 * brokers) free.push(await freePort());
  return Array.from({ length: brokers }, (_, i) => free.slice(4 * i, 4 * i + 4) as unknown as Ports);
}
