import { credentials, Metadata, status, type CallOptions } from '@grpc/grpc-js';
import type { Missing } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { describe, expect, test } from 'vitest';
import { caseCount } from '../../../tools/services/seeds.mjs';
import { AlertClient } from './alert-client.ts';
import { BrokerQueries } from './broker-queries.ts';
import type { CallObserver, MonitorConnection, MonitorMethod } from './monitor-connection.ts';

const AGGREGATE = { metric: 'm', range: undefined, stepSeconds: 1, function: '', together: '', labels: {} };
const COMPLETE = { partial: false, missing: [] as Missing[], stalenessMs: 0 };

function grpcError(code: status, reason?: string): Error {
  const metadata = new Metadata();
  if (reason !== undefined) metadata.set('ringwatch-reason', reason);
  return Object.assign(new Error(), { code, details: 'failed', metadata });
}

/** A broker on the fake clock. Like grpc-js, it enforces the deadline on the client's side. */
class SimulatedBroker implements MonitorConnection {
  readonly running = new Set<CallObserver>();
  queries = 0;
  probes = 0;
  durationMs = 10;
  isFrozen = false;
  isCold = false;
  declined = 0;
  pausedUntilMs = 0;
  error: Error | undefined;
  completeness = COMPLETE;

  constructor(private readonly clock: FakeClock) {}

  call(
    method: MonitorMethod,
    request: { mayDecline?: boolean; expression?: string },
    { deadline }: CallOptions,
    observer: CallObserver,
  ): () => void {
    const isProbe = method === 'getCluster' || request.expression === '1';
    const declines = this.isCold && request.mayDecline === true;
    if (declines) this.declined++;
    else this[isProbe ? 'probes' : 'queries']++;
    const end = (): void => {
      for (const stop of timers) stop();
      this.running.delete(observer);
    };
    const fail = (error: Error): void => {
      end();
      observer.error(error);
    };
    const respond = (): void => {
      if (this.isFrozen) return;
      if (declines) return fail(grpcError(status.UNAVAILABLE, 'declined'));
      if (this.error !== undefined) return fail(this.error);
      end();
      const { completeness } = this;
      observer.next({
        completeness,
        data: Buffer.from('[1]'),
        end: { warnings: [], infos: [], completeness },
      });
      observer.complete();
    };
    const pauseMs = Math.max(0, this.pausedUntilMs - this.clock.monotonicMs());
    const timers = [
      this.clock.after(Number(deadline) - this.clock.nowMs(), () =>
        fail(grpcError(status.DEADLINE_EXCEEDED)),
      ),
      this.clock.after(pauseMs + (isProbe || declines ? 1 : this.durationMs), respond),
    ];
    if (!isProbe) this.running.add(observer);
    return end;
  }

  close(): void {}
}

function clusterOf(count: number, behaviour: Partial<SimulatedBroker> = {}, triesAllBrokers = false) {
  const clock = new FakeClock();
  const brokers = Array.from({ length: count }, () => Object.assign(new SimulatedBroker(clock), behaviour));
  const queries = new BrokerQueries({
    brokers: brokers.map((_, i) => String(i)),
    connect: (address) => brokers[Number(address)] as SimulatedBroker,
    triesAllBrokers,
    clock,
    random: new SeededRandom(1),
  });
  /** Advances the clock until `work` has settled. */
  const run = async <T>(work: Promise<T>): Promise<{ outcome: T | Fault; tookMs: number }> => {
    const startMs = clock.monotonicMs();
    const settled: (T | Fault)[] = [];
    void work.catch((fault: Fault) => fault).then((outcome) => settled.push(outcome));
    while (settled.length === 0) await clock.advance(100);
    return { outcome: settled[0] as T | Fault, tookMs: clock.monotonicMs() - startMs };
  };
  const counts = (): number[] => brokers.map((broker) => broker.queries);
  return { clock, brokers, first: brokers[0] as SimulatedBroker, queries, run, counts };
}

describe.each([
  { rpc: 'query', call: (queries: BrokerQueries): Promise<unknown> => queries.query({ expression: 'up' }) },
  {
    rpc: 'aggregateHosts',
    call: (queries: BrokerQueries): Promise<unknown> => queries.aggregateHosts(AGGREGATE),
  },
])('$rpc', ({ call }) => {
  test('runs once although it takes 29 s', async () => {
    const { queries, run, counts, clock } = clusterOf(3, { durationMs: 29_000 });
    expect((await run(call(queries))).outcome).toMatchObject({ completeness: COMPLETE });
    expect(counts()).toEqual([1, 0, 0]);
    expect(clock.pending).toBe(0);
  });

  test('is not retried after its deadline, and opens no breaker', async () => {
    const { queries, run, counts } = clusterOf(3, { durationMs: 60_000 });
    const calls = Array.from({ length: 30 }, () => call(queries).catch((fault: Fault) => fault.code));
    const { outcome, tookMs } = await run(Promise.all(calls));
    expect(new Set(outcome as unknown[])).toEqual(new Set(['deadline_exceeded']));
    expect(tookMs).toBeGreaterThanOrEqual(35_000);
    expect(counts()).toEqual([10, 10, 10]);
    expect(Object.values(queries.states)).toEqual(['closed', 'closed', 'closed']);
  });

  test('opens no breaker when one partition is unreachable', async () => {
    const error = grpcError(status.UNAVAILABLE, 'partition_unreachable');
    const { queries, run } = clusterOf(1, { error });
    for (let i = 0; i < 10; i++)
      expect((await run(call(queries))).outcome).toMatchObject({ reason: 'partition_unreachable' });
    expect(Object.values(queries.states)).toEqual(['closed']);
  });

  test.each([0, 10_000])('moves on within 2 s from a broker that freezes after %i ms', async (afterMs) => {
    const { queries, run, counts, first, clock } = clusterOf(3);
    first.durationMs = 20_000;
    clock.after(afterMs, () => void (first.isFrozen = true));
    const { outcome, tookMs } = await run(call(queries));
    expect(outcome).toMatchObject({ completeness: COMPLETE });
    expect(tookMs - afterMs).toBeLessThanOrEqual(2_000);
    expect([counts(), first.running.size]).toEqual([[1, 1, 0], 0]);
  });

  test('fails after 5 s if the only broker is frozen', async () => {
    const { queries, run } = clusterOf(1, { isFrozen: true });
    const { outcome, tookMs } = await run(call(queries));
    expect(outcome).toMatchObject({ code: 'unavailable', reason: 'broker_silent' });
    expect(tookMs).toBeGreaterThanOrEqual(5_000);
    expect(tookMs).toBeLessThan(5_500);
  });

  test.each([status.UNAVAILABLE, status.CANCELLED, status.INTERNAL, 'frozen' as const])(
    'fails over although more calls are lost than the retry budget allows: %s',
    async (how) => {
      const { queries, run, first } = clusterOf(3);
      if (how === 'frozen') first.isFrozen = true;
      else first.error = grpcError(how);
      const { outcome } = await run(Promise.all(Array.from({ length: 600 }, () => call(queries))));
      expect(outcome).toHaveLength(600);
      expect(queries.states['0']).toBe('open');
    },
  );

  test.each(['query_limit', 'query_timeout'])('is not retried after %s', async (reason) => {
    const { queries, run, counts } = clusterOf(3, { error: grpcError(status.OUT_OF_RANGE, reason) });
    expect((await run(call(queries))).outcome).toMatchObject({ code: 'out_of_range', reason });
    expect(counts()).toEqual([1, 0, 0]);
  });

  const expired = { what: 'history', to: 5, why: 'reports are kept for 15 days', cause: 'expired' };
  const unavailable = { what: 'history', why: 'Redis is unavailable', cause: 'unavailable' };
  test.each([
    { title: 'only expired data', missing: [expired], durationMs: 10, attempts: 1 },
    { title: 'expired and unavailable data', missing: [expired, unavailable], durationMs: 10, attempts: 3 },
    { title: 'unavailable data after 5 s', missing: [unavailable], durationMs: 5_000, attempts: 1 },
  ])('makes $attempts attempts if the response lacks $title', async ({ missing, durationMs, attempts }) => {
    const completeness = { partial: true, missing, stalenessMs: 0 };
    const { queries, run, counts } = clusterOf(3, { completeness, durationMs });
    expect((await run(call(queries))).outcome).toMatchObject({ completeness });
    expect(counts().reduce((sum, count) => sum + count)).toBe(attempts);
  });
});

test.each([0, 1, 2])(
  'a pause of all brokers for 3 s fails no query while %i of three are dead',
  async (dead) => {
    const { queries, run, brokers, clock } = clusterOf(3);
    for (const broker of brokers.slice(0, dead)) broker.error = grpcError(status.UNAVAILABLE);
    const calls: Promise<unknown>[] = [];
    for (let timeMs = 0; timeMs < 8_000; timeMs += 20) {
      if (timeMs === 3_000)
        for (const broker of brokers.slice(dead)) broker.pausedUntilMs = clock.monotonicMs() + 3_000;
      calls.push(
        queries.query({}).then(
          () => [],
          (fault: Fault) => fault.message,
        ),
      );
      await clock.advance(20);
    }
    const { outcome } = await run(Promise.all(calls).then((faults) => faults.flat()));
    expect(outcome).toEqual([]);
  },
);

test('failover from a leaving broker does not spend the retry budget', async () => {
  const { queries, run, first } = clusterOf(3);
  first.error = grpcError(status.UNAVAILABLE, 'leaving_cluster');
  const { outcome } = await run(Promise.all(Array.from({ length: 600 }, () => queries.query({}))));
  expect(outcome).toHaveLength(600);
});

test('a frozen broker is not tried again after keepalive has closed its connection', async () => {
  const { queries, run, first, clock } = clusterOf(1, { isFrozen: true });
  clock.after(4_000, () => first.running.forEach(({ error }) => error(grpcError(status.UNAVAILABLE))));
  expect((await run(queries.query({}))).outcome).toMatchObject({ reason: 'broker_silent' });
  expect(first.queries).toBe(1);
});

test('concurrent slow queries share their probes, and fast queries need none', async () => {
  const { queries, run, first } = clusterOf(1);
  await run(queries.query({}));
  expect(first.probes).toBe(0);
  first.durationMs = 10_000;
  await run(Promise.all(Array.from({ length: 100 }, () => queries.query({}))));
  expect(first.probes).toBeLessThanOrEqual(40);
});

test('an aborted call is cancelled on the broker at once, and does not count against it', async () => {
  const { queries, first, clock } = clusterOf(1, { durationMs: 10_000 });
  for (let i = 0; i < 6; i++) {
    const caller = new AbortController();
    const running = queries.query({}, { signal: caller.signal });
    expect(first.running.size).toBe(1);
    caller.abort();
    expect(first.running.size).toBe(0);
    await expect(running).rejects.toMatchObject({ code: 'cancelled' });
  }
  await expect(queries.query({}, { signal: AbortSignal.abort() })).rejects.toMatchObject({
    code: 'cancelled',
  });
  expect([first.queries, queries.states['0'], clock.pending]).toEqual([6, 'closed', 0]);
});

test('a cancelled trial request does not keep a breaker open', async () => {
  const { queries, run, first, clock } = clusterOf(2);
  first.error = grpcError(status.UNAVAILABLE);
  while (queries.states['0'] === 'closed') await run(queries.query({}));
  first.error = undefined;
  await clock.advance(5_000);
  const caller = new AbortController();
  const cancelled = [0, 1].map(() => queries.query({}, { signal: caller.signal }));
  expect(queries.states['0']).toBe('probing');
  caller.abort();
  await Promise.allSettled(cancelled);
  for (let i = 0; i < 2; i++) await run(queries.query({}));
  expect(queries.states['0']).toBe('closed');
});

test('during an upgrade, PromQL finds the one broker that has the rpc', async () => {
  const { queries, run, brokers } = clusterOf(5, { error: grpcError(status.UNIMPLEMENTED) });
  expect((await run(queries.query({}))).outcome).toMatchObject({ code: 'unimplemented' });
  (brokers[4] as SimulatedBroker).error = undefined;
  for (let i = 0; i < 60; i++) {
    const { outcome } = await run(queries.query({}));
    expect(outcome instanceof Fault ? outcome : outcome.json()).toEqual([1]);
  }
});

describe('a replica that timed out while it caught up', () => {
  const missing = [{ what: 'recent', why: 'linearizable read timed out', cause: 'behind' }];
  const behind = { durationMs: 1_200, completeness: { ...COMPLETE, partial: true, missing } };
  const point = { hostId: 'a', when: undefined, metrics: [], limit: 0 };

  test('is retried although its response was slow and it is the only broker', async () => {
    const { queries, run, clock, first } = clusterOf(1, behind);
    clock.after(1_500, () => Object.assign(first, { completeness: COMPLETE }));
    expect((await run(queries.getMetrics(point))).outcome).toMatchObject({ completeness: COMPLETE });
  });

  test('is retried only once', async () => {
    const { queries, run, counts } = clusterOf(1, { ...behind, durationMs: 800 });
    expect((await run(queries.getMetrics(point))).outcome).toMatchObject({ completeness: { partial: true } });
    expect(counts()).toEqual([2]);
  });
});

describe('a client that tries all brokers', () => {
  const missing = [{ what: 'history', why: 'a block is truncated', cause: 'corrupt' }];
  const partial = { ...COMPLETE, partial: true, missing };
  const query = { expression: 'up' };

  test.each([
    { title: 'a gap', behaviour: { completeness: partial } },
    { title: 'a gap after 5 s', behaviour: { completeness: partial, durationMs: 5_000 } },
    { title: 'data loss', behaviour: { error: grpcError(status.DATA_LOSS) } },
  ])('always finds the intact replica while four others report $title', async ({ behaviour }) => {
    const { queries, run, brokers } = clusterOf(5, {}, true);
    for (const broker of brokers.slice(0, 4)) Object.assign(broker, behaviour);
    for (let i = 0; i < caseCount(60); i++)
      expect((await run(queries.query(query))).outcome).toMatchObject({ completeness: COMPLETE });
  });

  test('continues past a broker that fails', async () => {
    const { queries, run, brokers, first } = clusterOf(4, { error: grpcError(status.INTERNAL) }, true);
    Object.assign(first, { error: undefined, completeness: partial });
    Object.assign(brokers[3] as SimulatedBroker, { error: undefined });
    expect((await run(queries.query(query))).outcome).toMatchObject({ completeness: COMPLETE });
  });

  test('queries each broker once about a gap that all have', async () => {
    const { queries, run, counts } = clusterOf(5, { completeness: partial }, true);
    expect((await run(queries.query(query))).outcome).toMatchObject({ completeness: partial });
    expect(counts()).toEqual([1, 1, 1, 1, 1]);
  });

  test('reports the limit that the intact replica exceeds, instead of the gap', async () => {
    const { queries, run, first } = clusterOf(2, { error: grpcError(status.OUT_OF_RANGE) }, true);
    Object.assign(first, { error: undefined, completeness: partial });
    expect((await run(queries.query(query))).outcome).toMatchObject({ code: 'out_of_range' });
  });
});

test('a pause of a broker does not repeat a test of receivers', async () => {
  const { clock, brokers, first, run, counts } = clusterOf(2);
  const alerts = new AlertClient({
    brokers: ['0', '1'],
    credentials: credentials.createInsecure(),
    connect: (address) => brokers[Number(address)] as SimulatedBroker,
    clock,
    random: new SeededRandom(1),
  });
  first.pausedUntilMs = clock.monotonicMs() + 3_000;
  await run(alerts.testReceivers('', new AbortController().signal));
  expect(counts()).toEqual([1, 0]);
});

describe('a cold broker', () => {
  const NOT_CONNECTED = {
    details: 'No connection established. Last error: connect ECONNREFUSED. Resolution note:',
  };
  const ask = (queries: BrokerQueries) => queries.query({ expression: 'up' });

  test('declines one query and the scouts, keeps its breaker closed, and serves once warm', async () => {
    const { queries, run, counts, first, clock } = clusterOf(3);
    first.isCold = true;
    for (let i = 0; i < 9; i++) expect((await run(ask(queries))).outcome).not.toBeInstanceOf(Fault);
    expect([first.declined, first.queries]).toEqual([2, 0]);
    expect(Object.values(queries.states)).toEqual(['closed', 'closed', 'closed']);
    first.isCold = false;
    await clock.advance(10_000);
    for (let i = 0; i < 4; i++) await run(ask(queries));
    expect(counts()[0]).toBe(1);
  });

  test.each(['has declined', 'was down'])(
    'that %s delays no query, however late it declines',
    async (past) => {
      const { queries, run, first, clock } = clusterOf(3);
      if (past === 'was down') first.error = Object.assign(grpcError(status.UNAVAILABLE), NOT_CONNECTED);
      else first.isCold = true;
      await run(ask(queries));
      Object.assign(first, { isCold: true, error: undefined, declined: 0, queries: 0 });
      for (let i = 0; i < 6; i++) {
        await clock.advance(10_000);
        first.pausedUntilMs = clock.monotonicMs() + 900;
        expect((await run(ask(queries))).tookMs).toBe(100);
      }
      expect([first.declined, first.queries]).toEqual([6, 0]);
    },
  );

  test.each([1, 3])('serves if all %i brokers are cold', async (count) => {
    const { queries, run, counts } = clusterOf(count, { isCold: true });
    expect((await run(ask(queries))).outcome).toMatchObject({ completeness: COMPLETE });
    expect(counts().reduce((a, b) => a + b)).toBe(1);
  });

  test('serves if the other brokers fail', async () => {
    const { queries, run, first } = clusterOf(3, {
      error: grpcError(status.UNAVAILABLE, 'too_many_queries'),
    });
    Object.assign(first, { isCold: true, error: undefined });
    expect((await run(ask(queries))).outcome).toMatchObject({ completeness: COMPLETE });
    expect([first.declined, first.queries]).toEqual([1, 1]);
  });

  test('serves while the other brokers are overloaded', async () => {
    const { queries, run, first } = clusterOf(3, { durationMs: 5_000 });
    first.isCold = true;
    await run(ask(queries));
    await run(Promise.all(Array.from({ length: 32 }, () => ask(queries))));
    expect(first.queries).toBe(0);
    await run(Promise.all(Array.from({ length: 62 }, () => ask(queries))));
    expect(first.queries).toBeGreaterThan(5);
  });
});
