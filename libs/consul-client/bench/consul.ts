/**
 * Benchmarks the Consul client: instance selection, time to eject a dead instance, key read latency compared
 * with a bare HTTP call, and the cost of 1,000 watches. Starts its own Consul.
 *
 * usage: npm run bench -- consul [rounds, default 5]
 */
import { readdirSync, readlinkSync } from 'node:fs';
import { Agent, request } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';
import { Consul, type ServiceGroup } from '@ringwatch/consul-client';
import { startConsul } from '../../../tools/services/index.mjs';

const PICKS = 5_000_000;
/** The first quarter of the reads only warms up the JIT. */
const READS = 8_000;
const WATCHES = 1_000;
const INSTANCES = 10;
const MIB = 1024 * 1024;

const rounds = Number(process.argv[2] ?? 5);
const server = await startConsul();
if (server.reason !== undefined) throw new Error(server.reason);
const { url } = server;
const consul = new Consul({ url });

await choosing();
await failing();
await reading();
await watching();
await consul.close();
await server.stop();

function print(name: string, value: number, unit: string, against?: string, ratio?: number): void {
  const figure = { bench: 'consul', name, value: rounded(value), unit };
  const beside = against === undefined ? {} : { against, ratio: rounded(ratio as number) };
  console.log(JSON.stringify({ ...figure, ...beside }));
}

function rounded(value: number): number {
  return Number(value.toPrecision(4));
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] as number;
}

async function choosing(): Promise<void> {
  const ids = Array.from({ length: INSTANCES }, (_, i) => `pick-${i}`);
  await Promise.all(ids.map((id) => consul.services.register({ name: 'pick', id })));
  for (const strategy of ['round-robin', 'weighted-round-robin', 'weighted-random'] as const) {
    const group = await consul.discovery.follow('pick', { strategy });
    pick(group);
    const runs = Array.from({ length: rounds }, () => pick(group));
    print(`picks, ${strategy}`, median(runs.map(({ perSecond }) => perSecond)), 'picks/s');
    print(`allocated by a pick, ${strategy}`, median(runs.map(({ bytes }) => bytes)), 'B');
    group.close();
  }
}

function pick(group: ServiceGroup): { readonly perSecond: number; readonly bytes: number } {
  const heap = process.memoryUsage().heapUsed;
  const begunMs = performance.now();
  for (let i = 0; i < PICKS; i++) group.pick();
  const seconds = (performance.now() - begunMs) / 1_000;
  return { perSecond: PICKS / seconds, bytes: Math.max(0, process.memoryUsage().heapUsed - heap) / PICKS };
}

/** Measures the time from the agent marking an instance critical until the instance gets no more calls. */
async function failing(): Promise<void> {
  await consul.services.register({ name: 'failing', id: 'alive' });
  const times: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const dead = await consul.services.register({ name: 'failing', id: 'dead' });
    const group = await consul.discovery.follow('failing');
    while (group.instances.length < 2) await delay(5);
    const check = encodeURIComponent('service:dead:1');
    await fetch(`${url}/v1/agent/check/fail/${check}`, { method: 'PUT' });
    const begunMs = performance.now();
    while (group.instances.length === 2) await delay(1);
    times.push(performance.now() - begunMs);
    group.close();
    await dead.deregister();
  }
  print('a dead instance is out of rotation', median(times), 'ms');
}

async function reading(): Promise<void> {
  await consul.kv.put('bench/key', 'x'.repeat(200));
  const agent = new Agent({ keepAlive: true });
  const bare = (): Promise<void> =>
    new Promise((resolve, reject) => {
      request(`${url}/v1/kv/bench/key`, { agent }, (response) => {
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => chunks.push(chunk));
        response.on('end', () => {
          JSON.parse(Buffer.concat(chunks).toString());
          resolve();
        });
      })
        .on('error', reject)
        .end();
    });
  const own = async (): Promise<void> => void (await consul.kv.get('bench/key'));
  const times = { own: [] as number[], bare: [] as number[] };
  for (let i = 0; i < READS; i++) {
    for (const [name, read] of [
      ['own', own],
      ['bare', bare],
    ] as const) {
      const begunMs = performance.now();
      await read();
      if (i > READS / 4) times[name].push(performance.now() - begunMs);
    }
  }
  const [ownMs, bareMs] = [median(times.own), median(times.bare)];
  print('read a key, p50', ownMs, 'ms', 'the bare HTTP call', ownMs / bareMs);
  agent.destroy();
}

async function watching(): Promise<void> {
  const other = new Consul({ url });
  const before = process.memoryUsage().rss;
  const socketsBefore = sockets();
  const told = { count: 0 };
  for (let i = 0; i < WATCHES; i++) {
    void (async () => {
      for await (const _ of other.watches.key(`bench/watched/${i}`)) told.count++;
    })();
  }
  while (told.count < WATCHES) await delay(10);
  await delay(1_000);
  print('memory of 1,000 watches', (process.memoryUsage().rss - before) / MIB, 'MiB');
  print('sockets of 1,000 watches', sockets() - socketsBefore, 'sockets');
  const begunMs = performance.now();
  await other.kv.put(`bench/watched/${WATCHES - 1}`, '1');
  print('a request during the watches', performance.now() - begunMs, 'ms');
  await other.close();
}

function sockets(): number {
  const folder = '/proc/self/fd';
  return readdirSync(folder).filter((fd) => {
    try {
      return readlinkSync(`${folder}/${fd}`).startsWith('socket:');
    } catch {
      return false; // The descriptor of the directory listing itself, which is closed by now.
    }
  }).length;
}
