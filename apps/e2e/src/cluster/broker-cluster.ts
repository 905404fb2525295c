/** The broker processes of one cluster. Each keeps its directory and ports across restarts. */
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
  /** Gives each broker its own network namespace. By default all share the host's network. */
  readonly network?: BrokerNetwork;
  /** The broker program. Defaults to this checkout's bundle. */
  readonly main?: string;
  /** If set, brokers discover each other only through Consul. Otherwise each gets the full peer list. */
  readonly consulUrl?: string;
  /** A wrapper command for brokers without `network`. */
  readonly under?: readonly string[];
}

export class BrokerCluster {
  readonly brokers: ChildApp[] = [];
  /** The program for brokers started from now on. */
  main: string;
  /** Extra flags for brokers started from now on. */
  flags: readonly string[];

  readonly #folder: string;
  readonly #ports: Ports[];
  readonly #network: BrokerNetwork | undefined;
  readonly #under: readonly string[];
  readonly #consul: readonly string[] | undefined;

  private constructor(folder: string, flags: readonly string[], ports: Ports[], options: Options) {
    this.#folder = folder;
    this.flags = flags;
    this.#ports = ports;
    this.#network = options.network;
    this.#under = options.under ?? [];
    const { consulUrl } = options;
    const expect = ['--bootstrap-expect', String(ports.length)];
    this.#consul = consulUrl === undefined ? undefined : [...expect, '--consul-url', consulUrl];
    this.main = options.main ?? appMain('broker');
  }

  /**
   * Bootstraps a cluster of `count` brokers, with their data and logs under `folder` and extra `flags` for
   * each.
   */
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

  /** Reserves ports for more brokers, which the others list as peers from their next start. */
  async plan(count: number): Promise<void> {
    this.#ports.push(...(await portsFor(count)));
  }

  /** Starts an additional broker on an empty directory. */
  async join(): Promise<ChildApp> {
    await this.plan(1);
    return this.restart(this.#ports.length - 1);
  }

  /** Returns a broker's data directory. */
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
    if (network === undefined) return ChildApp.start({ ...started, under: this.#under });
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
