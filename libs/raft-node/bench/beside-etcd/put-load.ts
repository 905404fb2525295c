/**
 * Closed-loop load: each client has one put in flight, to a random key from a small set. For every system,
 * all clients share this process and one connection, because etcd is slower with more connections.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { assert, randomBelow, type Random } from '@ringwatch/kernel';
import { LeaderConnection } from './leader-connection.ts';
import { cpuMsOf, type PutCluster } from './put-cluster.ts';
import type { OpenPuts } from './put-connection.ts';

const KEYS = 1_000;
const VALUE_BYTES = 256;

export interface Load {
  readonly clients: number;
  readonly warmUpMs: number;
  readonly measuredMs: number;
  readonly random: Random;
}

/** The measurements of one load run. */
export interface LoadFigures {
  readonly putsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** CPU milliseconds of all servers per 1,000 puts, user and system. */
  readonly serverCpuMs: number;
  /** CPU milliseconds of this client process per 1,000 puts. */
  readonly clientCpuMs: number;
}

/** Runs `load` against a cluster. Throws if a put exhausts its retries. */
export async function offerLoad(cluster: PutCluster, open: OpenPuts, load: Load): Promise<LoadFigures> {
  const connection = new LeaderConnection(open, cluster.addresses);
  const clients = new Clients(connection, load.random);
  const ended = clients.run(load.clients);
  try {
    return await Promise.race([measure(clients, cluster.pids, load), ended]);
  } finally {
    connection.close();
    await ended.catch(() => undefined); // Closing the connection stops the clients.
  }
}

async function measure(clients: Clients, pids: readonly number[], load: Load): Promise<LoadFigures> {
  await delay(load.warmUpMs);
  clients.drainLatencies();
  const [startMs, serversMs, ownMs] = [performance.now(), cpuMsOf(pids), ownCpuMs()];
  await delay(load.measuredMs);
  const tookMs = clients.drainLatencies();
  const seconds = (performance.now() - startMs) / 1_000;
  assert(tookMs.length > 0, 'no put completed during the measurement');
  return {
    putsPerSecond: tookMs.length / seconds,
    p50Ms: quantile(tookMs, 0.5),
    p99Ms: quantile(tookMs, 0.99),
    serverCpuMs: ((cpuMsOf(pids) - serversMs) * 1_000) / tookMs.length,
    clientCpuMs: ((ownCpuMs() - ownMs) * 1_000) / tookMs.length,
  };
}

class Clients {
  readonly #connection: LeaderConnection;
  readonly #random: Random;
  readonly #keys = Array.from({ length: KEYS }, (_, i) => Buffer.from(`bench/${i}`));
  readonly #value: Buffer;
  #tookMs: number[] = [];

  constructor(connection: LeaderConnection, random: Random) {
    this.#connection = connection;
    this.#random = random;
    this.#value = Buffer.from(Array.from({ length: VALUE_BYTES }, () => randomBelow(random, 256)));
  }

  /** Sends puts until the connection is closed or a put exhausts its retries, and then rejects. */
  run(count: number): Promise<never> {
    return Promise.race(Array.from({ length: count }, () => this.#client()));
  }

  /** Returns the latencies of the puts completed since the previous call, in milliseconds, sorted. */
  drainLatencies(): Float64Array {
    const tookMs = Float64Array.from(this.#tookMs).sort();
    this.#tookMs = [];
    return tookMs;
  }

  async #client(): Promise<never> {
    for (;;) {
      const key = this.#keys[randomBelow(this.#random, KEYS)] as Buffer;
      const startMs = performance.now();
      await this.#connection.put(key, this.#value);
      this.#tookMs.push(performance.now() - startMs);
    }
  }
}

function quantile(sorted: Float64Array, part: number): number {
  return sorted[Math.floor(sorted.length * part)] as number;
}

function ownCpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}
