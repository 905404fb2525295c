/**
 * Compares the CPU per query of several servers.
 *
 * 1. Each request has its own number, from which the workload derives its time and host.
 * 2. Result caches and compression are off.
 * 3. Servers take turns, in alternating order. A figure is the median of three rounds, minus the server's
 *    lowest idle CPU rate.
 */
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';
import { cpuMsOf, untilIdle } from '../src/process-usage.ts';
import { formOf, send, type ApiRequest } from '../src/prometheus/api-client.ts';
import { findDifference } from '../src/prometheus/compare-responses.ts';

const ROUNDS = 3;
/** One full collection would double the cost of a much shorter round. */
const ROUND_MS = 1_000;
const WARM_UP_REQUESTS = 1_500;
const IDLE_TIMEOUT_MS = 20_000;
/** A selector also warms the read barrier up. */
const WARM_UP: ApiRequest = { path: 'query', params: { query: 'no_such_metric' } };

export interface Target {
  readonly name: string;
  readonly writeUrl: string;
  readonly url: string;
  readonly pids: readonly number[];
}

/** Returns the requests by name. */
type RequestsOf = (number: number) => Record<string, ApiRequest>;

export class CpuComparison {
  readonly #bench: string;
  readonly #requestsOf: RequestsOf;
  #requests = 0;

  constructor(bench: string, requestsOf: RequestsOf) {
    this.#bench = bench;
    this.#requestsOf = requestsOf;
  }

  async warmUp(target: Target): Promise<void> {
    for (let i = 0; i < WARM_UP_REQUESTS; i++) await request(target, WARM_UP);
    for (const query of Object.keys(this.#requestsOf(0))) await this.#runRound(target, query, 0);
  }

  /** @throws unless both servers return the same results. */
  async check(target: Target, reference: Target): Promise<void> {
    for (const [query, one] of Object.entries(this.#requestsOf(0))) {
      const expected = await send(reference.url, one);
      const difference = findDifference(one, await send(target.url, one), expected);
      if (difference !== undefined)
        throw new Error(`${target.name} has a wrong result for "${query}": ${difference}`);
    }
  }

  /** Prints the costs, and their ratios to the first target. */
  async compare(targets: readonly Target[]): Promise<void> {
    const pids = targets.flatMap((target) => target.pids);
    const isIdle = await untilIdle(pids, IDLE_TIMEOUT_MS);
    if (!isIdle) console.error(`${this.#bench}: WARNING: the servers are still busy`);
    const idleCores = await Promise.all(targets.map(idleCoresOf));
    const queries = Object.keys(this.#requestsOf(0));
    let products = targets.map(() => 1);
    for (const query of queries) {
      const rounds = targets.map((): number[] => []);
      for (let round = 0; round < ROUNDS; round++) {
        for (let turn = 0; turn < targets.length; turn++) {
          const i = round % 2 === 0 ? turn : targets.length - 1 - turn;
          rounds[i]?.push(await this.#runRound(targets[i] as Target, query, idleCores[i] as number));
        }
      }
      const medians = rounds.map((costs) => costs.toSorted((a, b) => a - b)[ROUNDS >> 1] as number);
      this.#print(query, targets, medians);
      products = products.map((product, i) => product * (medians[i] as number));
    }
    const means = products.map((product) => product ** (1 / queries.length));
    this.#print('geometric mean', targets, means);
  }

  /** @returns the CPU per request, in milliseconds. */
  async #runRound(target: Target, query: string, idleCores: number): Promise<number> {
    const beforeMs = usedCpuMs(target);
    const startMs = performance.now();
    let count = 0;
    for (; performance.now() - startMs < ROUND_MS; count++) {
      this.#requests++;
      await request(target, this.#requestsOf(this.#requests)[query] as ApiRequest);
    }
    const idleMs = idleCores * (performance.now() - startMs);
    return (usedCpuMs(target) - beforeMs - idleMs) / count;
  }

  #print(subject: string, targets: readonly Target[], costsMs: readonly number[]): void {
    for (const [i, ms] of costsMs.entries()) {
      const name = `CPU, ${subject}: ${targets[i]?.name}`;
      const value = Number(ms.toPrecision(3));
      const ratio = Number((ms / (costsMs[0] as number)).toPrecision(3));
      const comparison = i === 0 ? {} : { against: targets[0]?.name, ratio };
      console.log(JSON.stringify({ bench: this.#bench, name, value, unit: 'ms', ...comparison }));
    }
  }
}

async function request({ url }: Target, one: ApiRequest): Promise<void> {
  const address = `${url}/api/v1/${one.path}?${formOf(one).toString()}`;
  const call = get(address, { headers: { 'cache-control': 'no-store' } });
  const [response] = (await once(call, 'response')) as [IncomingMessage];
  if (response.statusCode !== 200) throw new Error(`${address} returned status ${response.statusCode}`);
  await once(response.resume(), 'end');
}

function usedCpuMs({ pids }: Target): number {
  return pids.reduce((sum, pid) => sum + cpuMsOf(pid), 0);
}

async function idleCoresOf(target: Target): Promise<number> {
  let lowest = Infinity;
  for (let round = 0; round < ROUNDS; round++) {
    const beforeMs = usedCpuMs(target);
    await delay(1_000);
    lowest = Math.min(lowest, (usedCpuMs(target) - beforeMs) / 1_000);
  }
  return lowest;
}
