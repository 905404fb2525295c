/**
 * Runs `tryConsul` against an embedded Consul that is restarted and restored from older copies of its file.
 * Like a real Consul, it blocks on an index that its state has not reached.
 */
import { copyFile, mkdtemp, rm } from 'node:fs/promises';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  EmbeddedConsul,
  handleConsulRequest,
  type ConsulRequest,
  type ConsulResponse,
} from '@ringwatch/consul-client';
import { randomBelow, sleep, type Random } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { systemClock } from '@ringwatch/kernel/system';
import { FaultyProxy } from './faulty-proxy.ts';
import { tryConsul, type TrialCounters } from './try-consul.ts';

const DISTURBED_MS = 3_000;
const POLL_MS = 20;
const PAUSE_MS = 150;

export async function simulateConsul({ seed }: { readonly seed: number }): Promise<{
  readonly seed: number;
  readonly counters: TrialCounters;
  readonly violation: string | undefined;
}> {
  const random = new SeededRandom(seed);
  const embedded = await DisturbedConsul.open();
  const proxy = await FaultyProxy.open(() => embedded.url, random);
  try {
    const world = { proxy, direct: { url: embedded.url }, disturb: (from: Random) => embedded.disturb(from) };
    return { seed, ...(await tryConsul(world, random, DISTURBED_MS)) };
  } finally {
    proxy.close();
    await embedded.close();
  }
}

class DisturbedConsul {
  #consul!: EmbeddedConsul;
  #server!: Server;
  /** The listening port, which is reused after a restart. */
  #port = 0;

  private constructor(private readonly folder: string) {}

  static async open(): Promise<DisturbedConsul> {
    const embedded = new DisturbedConsul(await mkdtemp(join(tmpdir(), 'ringwatch-trial-')));
    await embedded.#begin();
    return embedded;
  }

  get url(): string {
    return `http://127.0.0.1:${this.#port}`;
  }

  async disturb(random: Random): Promise<void> {
    const file = join(this.folder, 'kv');
    if (random.next() < 0.5) {
      // Writes after this copy are lost.
      await copyFile(file, `${file}.copy`).catch(() => undefined);
      await sleep(systemClock, randomBelow(random, 1_000));
      await this.#end();
      await copyFile(`${file}.copy`, file).catch(() => undefined);
    } else await this.#end();
    await sleep(systemClock, PAUSE_MS);
    await this.#begin();
  }

  async close(): Promise<void> {
    await this.#end();
    await rm(this.folder, { recursive: true });
  }

  async #begin(): Promise<void> {
    this.#consul = await EmbeddedConsul.open({ path: join(this.folder, 'kv') });
    this.#server = createServer((message, response) => void this.#serve(message, response));
    await new Promise<void>((resolve) => this.#server.listen(this.#port, '127.0.0.1', resolve));
    this.#port = (this.#server.address() as AddressInfo).port;
  }

  async #serve(message: IncomingMessage, response: ServerResponse): Promise<void> {
    const gone = new AbortController();
    response.on('close', () => gone.abort());
    const { pathname: path, searchParams: query } = new URL(message.url ?? '/', 'http://localhost');
    const body = Buffer.concat(await message.toArray().catch(() => []));
    const request = { method: message.method ?? 'GET', path, query, body, signal: gone.signal };
    const answer = await this.#answer(request);
    response.writeHead(answer.status, answer.headers).end(answer.body);
  }

  async #end(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
    await this.#consul.close();
  }

  /** Blocks on a future index as a real Consul does; the embedded Consul would respond immediately. */
  async #answer(request: ConsulRequest): Promise<ConsulResponse> {
    const index = Number(request.query.get('index') ?? 0);
    const now = new URLSearchParams([...request.query].filter(([name]) => name !== 'index'));
    const waitMs = Number.parseInt(request.query.get('wait') ?? '0');
    const untilMs = systemClock.monotonicMs() + waitMs;
    for (;;) {
      const answer = await handleConsulRequest(this.#consul, { ...request, query: now });
      const reached = Number(answer.headers['x-consul-index'] ?? 0);
      if (index === 0 || reached > index || systemClock.monotonicMs() >= untilMs) return answer;
      if (reached === index) return handleConsulRequest(this.#consul, request);
      await sleep(systemClock, POLL_MS, request.signal ?? new AbortController().signal);
      if (request.signal?.aborted) return answer;
    }
  }
}
