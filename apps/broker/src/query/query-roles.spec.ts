/** A model of three brokers' roles and a gateway's pool, under random failovers, restarts and bursts. */
import { Metadata, status } from '@grpc/grpc-js';
import { BrokerQueries, type CallObserver, type MonitorConnection } from '@ringwatch/broker-client';
import { queryRoleOf } from '@ringwatch/cluster';
import { foundedState } from '@ringwatch/cluster/fake';
import { randomBelow, sleep, type Fault } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { WarmUp } from '@ringwatch/query';
import { expect, test } from 'vitest';
import { seedList } from '../../../../tools/services/seeds.mjs';

const STATE = foundedState(['a', 'b', 'c']);
const NO_CONNECTION = 'No connection established. Last error: connect ECONNREFUSED. Resolution note:';
const RESULT = { data: Buffer.from('[]'), end: { warnings: [], infos: [] } };
const EVENTS = 6;
const SEEDS = seedList('QUERY_ROLE_SEEDS', { quick: 6, full: 100 });

type Bug = 'the pool ignores the delays' | 'a reserve keeps its head';

class ModelBroker implements MonitorConnection {
  hasHead = false;
  queries = 0;
  #lastQueryMs = -Infinity;
  #process: { readonly warmUp: WarmUp; readonly stop: AbortController } | undefined;

  constructor(
    readonly nodeId: number,
    private readonly model: Model,
  ) {}

  start(): void {
    const { model } = this;
    const { clock } = model;
    const stop = new AbortController();
    const loadHead = async (): Promise<void> => {
      await sleep(clock, randomBelow(model.random, 20_000), stop.signal);
      this.hasHead = !stop.signal.aborted;
    };
    const stopIfIdle = (idleMs: number): boolean => {
      const isIdle = clock.monotonicMs() - this.#lastQueryMs >= idleMs;
      if (isIdle && model.bug !== 'a reserve keeps its head') this.hasHead = false;
      return !this.hasHead;
    };
    const warmUp = new WarmUp({
      thread: { loadHead, stopIfIdle, shortenIfIdle: () => undefined },
      listReplaying: () => [],
      readRole: () => (model.leader === 0 ? undefined : queryRoleOf(STATE, this.nodeId, model.leader)),
      isSlow: () => false,
      clock,
      signal: stop.signal,
    });
    this.#process = { warmUp, stop };
    warmUp.start(true);
  }

  kill(): void {
    this.#process?.stop.abort();
    this.#process = undefined;
    this.hasHead = false;
  }

  call(_method: string, request: object, _options: object, observer: CallObserver): () => void {
    return this.model.clock.after(5, () => this.#respond(request, observer));
  }

  close(): void {}

  #respond(request: { expression?: string; mayDecline?: boolean }, observer: CallObserver): void {
    const metadata = new Metadata();
    const fail = (details: string): void =>
      observer.error(Object.assign(new Error(), { code: status.UNAVAILABLE, details, metadata }));
    if (this.#process === undefined) return fail(NO_CONNECTION);
    try {
      this.#process.warmUp.admit(request);
    } catch (error) {
      const { reason, detail, retryAfterMs } = error as Fault;
      metadata.set('ringwatch-reason', reason);
      if (this.model.bug !== 'the pool ignores the delays')
        metadata.set('ringwatch-retry-after-ms', String(retryAfterMs));
      return fail(detail);
    }
    this.#lastQueryMs = this.model.clock.monotonicMs();
    this.hasHead = true;
    if (request.expression === 'up') this.queries++;
    observer.next(RESULT);
    observer.complete();
  }
}

class Model {
  readonly clock = new FakeClock();
  readonly random: SeededRandom;
  readonly brokers = [1, 2, 3].map((nodeId) => new ModelBroker(nodeId, this));
  /** 0 during an election. */
  leader = 1;
  readonly #queries: BrokerQueries;

  constructor(
    seed: number,
    readonly bug?: Bug,
  ) {
    this.random = new SeededRandom(seed);
    this.#queries = new BrokerQueries({
      brokers: ['0', '1', '2'],
      connect: (address) => this.brokers[Number(address)]!,
      clock: this.clock,
      random: this.random,
    });
  }

  async run(events = EVENTS): Promise<void> {
    for (const broker of this.brokers) broker.start();
    await this.#settle();
    for (let i = 0; i < events; i++) {
      const event = randomBelow(this.random, 3);
      if (event === 0) await this.#failOver();
      else if (event === 1) this.leader = 1 + randomBelow(this.random, 3);
      else await this.#query(60);
      await this.#settle();
    }
  }

  /** Overloads all brokers. @returns whether the reserve has its head a minute later. */
  async keepsHeadAfterBurst(): Promise<boolean> {
    expect(await this.#query(60)).toEqual([1, 2, 3]);
    await this.clock.advance(60_000);
    return this.brokers[2]!.hasHead;
  }

  async #settle(): Promise<void> {
    for (let i = 0; i < 24; i++) {
      await this.#query(1);
      await this.clock.advance(30_000);
    }
    const roles = this.brokers.map(({ nodeId }) => queryRoleOf(STATE, nodeId, this.leader));
    const heads = this.brokers.map(({ hasHead }) => hasHead);
    expect(heads, 'heads at rest').toEqual(roles.map((role) => role !== 'reserve'));
    expect(await this.#query(10), 'servers at rest').toEqual([this.leader]);
  }

  async #failOver(): Promise<void> {
    const victim = this.brokers[this.leader - 1]!;
    const survivors = this.brokers.filter((broker) => broker !== victim);
    const standby = survivors.find(({ hasHead }) => hasHead)!;
    victim.kill();
    this.leader = 0;
    expect(await this.#query(4), 'servers during the election').toEqual([standby.nodeId]);
    this.leader = survivors[randomBelow(this.random, 2)]!.nodeId;
    expect(await this.#query(4), 'servers after the election').toEqual([standby.nodeId]);
    await this.clock.advance(randomBelow(this.random, 10_000));
    victim.start();
  }

  /** Sends concurrent queries, which must all succeed. @returns the nodes that have served them. */
  async #query(count: number): Promise<number[]> {
    for (const broker of this.brokers) broker.queries = 0;
    const queries = Array.from({ length: count }, () => this.#queries.query({ expression: 'up' }));
    await Promise.all([...queries, this.clock.advance(100)]);
    return this.brokers.filter((broker) => broker.queries > 0).map(({ nodeId }) => nodeId);
  }
}

test.each(SEEDS)('queries use the primary, then the standby, and a reserve has no head (seed %i)', (seed) =>
  expect(new Model(seed).run()).resolves.toBeUndefined(),
);

test('a reserve drops its head soon after one burst, but keeps it if bursts recur', async () => {
  const model = new Model(1);
  await model.run(0);
  expect(await model.keepsHeadAfterBurst()).toBe(false);
  expect(await model.keepsHeadAfterBurst()).toBe(true);
});

test.each<[Bug, RegExp]>([
  ['the pool ignores the delays', /servers during the election/],
  ['a reserve keeps its head', /heads at rest/],
])('the model finds that %s', async (bug, violation) => {
  const runAll = async (): Promise<void> => {
    for (const seed of SEEDS) await new Model(seed, bug).run();
  };
  await expect(runAll()).rejects.toThrow(violation);
});
