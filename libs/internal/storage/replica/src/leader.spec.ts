import { Fault } from '@ringwatch/kernel';
import { MemoryLogger } from '@ringwatch/kernel/fake';
import { schemaOf } from '@ringwatch/metrics';
import {
  readEntry,
  ReportStatus,
  type ControlBodies,
  type ControlKind,
  type PartitionSettings,
} from '@ringwatch/partition';
import { afterEach, expect, test } from 'vitest';
import { loadReport as report } from './fake.ts';
import { PartitionBench } from './fake-partition.ts';
import { FakeTarget, makeLocal } from './fake-target.ts';
import type { ReplicaOptions } from './replica-options.ts';

const HOUR_MS = 3_600_000;

const open: PartitionBench[] = [];
afterEach(async () => {
  for (const bench of open.splice(0)) await bench.close();
});

function newBench(options?: Partial<ReplicaOptions>): PartitionBench {
  const bench = new PartitionBench(options);
  open.push(bench);
  return bench;
}

/** Bodies of the entries of a kind, in the order of the log. */
function proposed<K extends ControlKind>({ log }: PartitionBench, kind: K): ControlBodies[K][] {
  return log.entries.flatMap(({ data }) => {
    const entry = readEntry(data);
    return entry.kind === kind ? [entry.body as ControlBodies[K]] : [];
  });
}

test('a log with a share of zero still retains what a local store has not flushed', async () => {
  const store = makeLocal(new FakeTarget());
  const bench = newBench({ target: store });
  await bench.clock.advance(10);
  store.isFailing = true;
  for (const hostId of ['a', 'b']) await bench.submit(report(hostId, bench.now));
  bench.shareBytes = 1;
  await bench.clock.advance(10_000);
  store.isFailing = false;
  await bench.clock.advance(3_000);
  expect(store.written.map(({ hostId }) => hostId)).toEqual(['a', 'b']);
});

test('a leader whose clock is hours ahead deletes no report and no host', async () => {
  const bench = newBench({ retainedMs: HOUR_MS, hostRetentionMs: HOUR_MS });
  await bench.submit(report('a', bench.now));
  await bench.clock.advance(70_000);
  await bench.replica.follow();
  bench.clock.jumpWall(3 * HOUR_MS);
  bench.replica.lead();
  await bench.clock.advance(70_000);
  expect([proposed(bench, 'trim'), proposed(bench, 'forget')]).toEqual([[], []]);
});

test('a log that was hours ahead returns to the time of its senders', async () => {
  const bench = newBench();
  await bench.replica.follow();
  bench.clock.jumpWall(3 * HOUR_MS);
  bench.replica.lead();
  await bench.submit(report('a', bench.now));
  bench.clock.jumpWall(-3 * HOUR_MS);
  for (let second = 0; second < 30; second++) {
    await bench.submit(report('a', bench.now));
    await bench.clock.advance(1_000);
  }
  expect(Math.abs(bench.replica.state.timeMs - bench.clock.nowMs())).toBeLessThan(2_000);
});

test('a host that reports while its deletion is in flight is kept', async () => {
  const bench = newBench({ hostRetentionMs: HOUR_MS });
  await bench.submit(report('a', bench.now));
  const propose = bench.log.propose.bind(bench.log);
  const commits: (() => void)[] = [];
  bench.log.propose = async (data) => {
    if (readEntry(data).kind === 'forget') await new Promise<void>((resolve) => commits.push(resolve));
    return propose(data);
  };
  await bench.clock.advance(HOUR_MS + 70_000);
  await bench.submit(report('a', bench.now));
  for (const commit of commits) commit();
  await bench.clock.advance(10);
  expect([commits.length, bench.replica.state.hosts.get('a')?.hostId]).toEqual([1, 'a']);
});

test('reports submitted during a route change are rounded by the new routes', async () => {
  const limits = { newHostsPerHourMax: 1_000, newSchemasPerHostHourMax: 100 };
  const routes = [{ hosts: '*', cluster: 'main', digits: 3 }];
  const settings = { current: limits as PartitionSettings };
  const bench = newBench({ settings: () => settings.current });
  await bench.clock.advance(1_000);
  const propose = bench.log.propose.bind(bench.log);
  let commit = (): void => undefined;
  bench.log.propose = async (data) => {
    if (readEntry(data).kind === 'settings') await new Promise<void>((resolve) => (commit = resolve));
    return propose(data);
  };
  settings.current = { ...limits, storage: { routes, historyMs: HOUR_MS } };
  await bench.clock.advance(2_000);
  const sent = bench.send(report('a', bench.now, 0.123456));
  await bench.clock.advance(10);
  commit();
  await bench.clock.advance(10);
  expect([...(await sent).statuses]).toEqual([ReportStatus.accepted]);
  expect(bench.replica.state.hosts.get('a')?.latestValues.readDoubleLE(0)).toBe(0.123);
});

test('changed settings apply to the partition within a second', async () => {
  let newHostsPerHourMax = 1_000;
  const bench = newBench({ settings: () => ({ newHostsPerHourMax, newSchemasPerHostHourMax: 100 }) });
  await bench.clock.advance(2_000);
  newHostsPerHourMax = 7;
  await bench.clock.advance(5_000);
  expect(proposed(bench, 'settings')).toEqual([{ newHostsPerHourMax: 7, newSchemasPerHostHourMax: 100 }]);
});

test('nothing is proposed twice while the log is slow', async () => {
  let newHostsPerHourMax = 1_000;
  const bench = newBench({ settings: () => ({ newHostsPerHourMax, newSchemasPerHostHourMax: 100 }) });
  await bench.clock.advance(2_000);
  const propose = bench.log.propose.bind(bench.log);
  const commits: (() => void)[] = [];
  bench.log.propose = async (data) => {
    await new Promise<void>((resolve) => commits.push(resolve));
    return propose(data);
  };
  newHostsPerHourMax = 7;
  await bench.clock.advance(5_000);
  expect(commits).toHaveLength(1);
  Reflect.deleteProperty(bench.log, 'propose');
  for (const commit of commits) commit();
  newHostsPerHourMax = 8;
  await bench.clock.advance(2_000);
  expect(bench.replica.state.settings).toMatchObject({ newHostsPerHourMax: 8 });
});

test('watermarks are logged every few seconds, not with every write', async () => {
  const bench = newBench();
  for (let second = 0; second < 30; second++) {
    await bench.submit(report('a', bench.now));
    await bench.clock.advance(1_000);
  }
  const { length } = proposed(bench, 'watermark');
  expect([length > 3, length < 10]).toEqual([true, true]);
});

test('a report after a trim includes its schema if only trimmed entries had it', async () => {
  const bench = newBench();
  const rare = { ...report('a', bench.now), schema: schemaOf(['rare']) };
  await bench.submit(rare);
  await bench.submit(report('a', bench.now + 1));
  const propose = bench.log.propose.bind(bench.log);
  let [held, commit] = [Promise.resolve(), (): void => undefined];
  bench.log.propose = async (data) => {
    if (readEntry(data).kind === 'trim') held = new Promise((resolve) => (commit = resolve));
    await held;
    return propose(data);
  };
  await bench.clock.advance(130_000);
  const sent = bench.send({ ...rare, timestamp: bench.now });
  await bench.clock.advance(2);
  expect(bench.replica.state.firstIndex).toBe(1);
  commit();
  expect([...(await sent).statuses]).toEqual([ReportStatus.accepted]);
  expect(bench.replica.state.firstIndex).toBeGreaterThan(1);
});

test('the log is trimmed in large steps, because each trim is an entry', async () => {
  const bench = newBench();
  for (let second = 0; second < 200; second++) {
    await bench.submit(report('a', bench.now));
    await bench.clock.advance(1_000);
  }
  const { length } = proposed(bench, 'trim');
  expect([length > 5, length < 50]).toEqual([true, true]);
});

test.for([
  { reason: 'not_leader', level: 'debug' },
  { reason: 'proposal_dropped', level: 'debug' },
  { reason: 'raft_stuck', level: 'warn' },
])('maintenance that fails with $reason is logged at the level $level', async ({ reason, level }) => {
  const logger = new MemoryLogger();
  const bench = newBench({ logger, retainedMs: 1_000 });
  await bench.submit(report('a', bench.now));
  bench.log.fault = new Fault('unavailable', 'refused', { reason });
  await bench.clock.advance(90_000);
  const lines = logger.lines.filter(({ message }) => message.startsWith('maintenance'));
  expect(new Set(lines.map((line) => line.level))).toEqual(new Set([level]));
});
