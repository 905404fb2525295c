import { FakeClock, MemoryLogger, settle } from '@ringwatch/kernel/fake';
import { ReportStatus } from '@ringwatch/partition';
import { afterEach, describe, expect, test } from 'vitest';
import { EntryCache } from '../log/entry-cache.ts';
import { loadReport as report } from '../fake.ts';
import { PartitionBench } from '../fake-partition.ts';
import { FakeTarget, makeLocal } from '../fake-target.ts';
import type { FlusherOptions } from './flusher-options.ts';
import { StoreOutages } from './store-outages.ts';
import type { ReplicaOptions } from '../replica-options.ts';
import { TargetFlusher } from './flusher.ts';

const open: PartitionBench[] = [];
afterEach(async () => {
  for (const bench of open.splice(0)) await bench.close();
});

function newBench(options?: Partial<ReplicaOptions>): PartitionBench {
  const bench = new PartitionBench(options);
  open.push(bench);
  return bench;
}

describe('flush', () => {
  test('writes the entries that follow a lost log tail', async () => {
    const store = new FakeTarget();
    const identity = { server: 'first', data: 'first' };
    const target = makeLocal(store, { identity, flushed: 100, believed: 100 });
    const logger = new MemoryLogger();
    const bench = newBench({ target, logger });
    await bench.clock.advance(10);
    await bench.submit(report('a', bench.now));
    await bench.clock.advance(10);
    expect(store.written).toHaveLength(1);
    expect(logger.lines.map(({ message }) => message)).toContain('the log has lost its end');
  });

  test('retains a log that lost its tail until the store has the later entries', async () => {
    const store = new FakeTarget();
    const identity = { server: 'first', data: 'first' };
    const bench = newBench({ target: makeLocal(store, { identity, flushed: 100, believed: 100 }) });
    await bench.clock.advance(10);
    store.isFailing = true;
    for (const hostId of ['a', 'b']) await bench.submit(report(hostId, bench.now));
    await bench.clock.advance(130_000);
    store.isFailing = false;
    await bench.clock.advance(3_000);
    expect(store.written.map(({ hostId }) => hostId)).toEqual(['a', 'b']);
  });

  test('drains for a while when the partition stops', async () => {
    const bench = newBench();
    bench.target.isFailing = true;
    await bench.submit(report('a', bench.now));
    const stopped = bench.replica.stop(5_000);
    await bench.clock.advance(100);
    bench.target.isFailing = false;
    await bench.clock.advance(3_000);
    await stopped;
    expect(bench.target.written).toHaveLength(1);
  });

  test('stops immediately if it never started', async () => {
    const clock = new FakeClock();
    const state = { appliedIndex: 5, forgottenUntil: () => 0 };
    const flusher = new TargetFlusher({ clock, state } as unknown as FlusherOptions);
    let hasEnded = false;
    const stopped = flusher.stop(5_000).then(() => (hasEnded = true));
    await settle();
    expect(hasEnded).toBe(true);
    await clock.advance(5_000);
    await stopped;
  });

  test('sends nothing to the store if its write slot comes after the stop', async () => {
    const bench = newBench();
    await bench.clock.advance(10);
    const turns: (() => void)[] = [];
    const turn = async <T>(work: () => Promise<T>): Promise<T> => {
      await new Promise<void>((resolve) => turns.push(resolve));
      return work();
    };
    Object.assign(bench.target, { turn });
    await bench.submit(report('a', bench.now));
    const stopped = bench.replica.stop(0);
    await bench.clock.advance(100);
    let asked = 0;
    bench.target.identity = () => Promise.reject(new Error(`asked ${++asked} times`));
    for (const begin of turns) begin();
    await stopped;
    expect([turns.length, asked]).toEqual([1, 0]);
  });

  test('does not write entries that it read if it was stopped meanwhile', async () => {
    const bench = newBench({ cache: new EntryCache(1) });
    await bench.clock.advance(10);
    bench.target.isFailing = true;
    for (const hostId of ['a', 'b']) await bench.submit(report(hostId, bench.now));
    const read = bench.log.read.bind(bench.log);
    const reads: (() => void)[] = [];
    bench.log.read = async (from, bytesMax) => {
      await new Promise<void>((resolve) => reads.push(resolve));
      return read(from, bytesMax);
    };
    bench.target.isFailing = false;
    await bench.clock.advance(3_000);
    const stopped = bench.replica.stop(0);
    for (const go of reads) go();
    await stopped;
    expect([reads.length, bench.target.written]).toEqual([1, []]);
  });

  test('writes every accepted report to the store once', async () => {
    const bench = newBench();
    const now = bench.now;
    await bench.submit(...Array.from({ length: 250 }, (_, i) => report('a', now - i / 10)));
    await bench.submit(report('a', now));
    await bench.clock.advance(10);
    expect(bench.target.written).toHaveLength(250);
    expect(bench.replica.flush.unflushedBytes).toBe(0);
  });

  test('logs and counts a late report that conflicts with the store', async () => {
    const logger = new MemoryLogger();
    const bench = newBench({ logger });
    const timestamp = bench.now;
    await bench.submit(report('a', timestamp));
    await bench.clock.advance(62_000);
    await bench.submit(report('b', bench.now));
    await bench.clock.advance(8_000);
    expect(await bench.submit(report('a', timestamp, 2))).toEqual([ReportStatus.late]);
    await bench.clock.advance(10);
    expect(bench.replica.reader.refused.count).toBe(1);
    const said = logger.lines.find(({ message }) => message === 'the store refused reports');
    expect(said?.fields).toEqual({ count: 1, ofHost: 'a' });
    expect(bench.replica.reader.refused.of('a')).toMatchObject({
      count: 1,
      last: [{ kept: { timestamp, late: false }, refused: { timestamp, late: true } }],
    });
    expect(bench.target.written.map(({ hostId }) => hostId)).toEqual(['a', 'b']);
  });

  test('waits for an unreachable store and loses nothing', async () => {
    const bench = newBench();
    await bench.clock.advance(10);
    bench.target.isFailing = true;
    await bench.submit(report('a', bench.now));
    expect(bench.replica.flush.flusher.state).toBe('failing');
    bench.target.isFailing = false;
    await bench.clock.advance(3_000);
    expect(bench.target.written).toHaveLength(1);
    expect(bench.replica.flush.flusher.state).toBe('ok');
  });

  test('after an outage of 70 s in which the store lost all, everything is written again', async () => {
    const bench = newBench();
    await bench.submit(report('a', bench.now));
    await bench.clock.advance(1_000);
    bench.target.isFailing = true;
    await bench.submit(report('b', bench.now));
    await bench.clock.advance(70_000);
    bench.target.written.length = 0;
    Object.assign(bench.target, { isFailing: false, server: 'second', data: 'second' });
    await bench.clock.advance(5_000);
    expect(bench.target.written.map(({ hostId }) => hostId).toSorted()).toEqual(['a', 'b']);
  });

  test('reports trimmed entries that a failover lost, even after a leader change', async () => {
    const bench = newBench();
    const { now } = bench;
    await bench.submit(report('a', now));
    bench.shareBytes = 1;
    await bench.clock.advance(10_000);
    expect(bench.replica.state.forgottenUntil()).toBe(now);
    bench.shareBytes = 1_000_000;
    await bench.replica.follow();
    bench.replica.lead();
    await bench.clock.advance(1_000);
    bench.target.written.length = 0;
    bench.target.server = 'second';
    await bench.clock.advance(5_000);
    const { reports, missing } = await bench.replica.reader.query.range('a', now - 10, now + 1, 10);
    expect([reports, missing]).toMatchObject([[], [{ what: 'history', to: now }]]);
  });

  test('counts the reports that the store permanently rejects', async () => {
    const bench = newBench();
    const { now } = bench;
    await bench.clock.advance(10);
    bench.target.written.push(report('a', now, 1));
    await bench.submit(report('a', now, 2), report('b', now));
    await bench.clock.advance(10);
    expect(bench.replica.reader.refused.count).toBe(1);
  });

  test('detects a replaced store while idle', async () => {
    const store = new FakeTarget();
    const bench = newBench({ target: makeLocal(store) });
    await bench.submit(report('a', bench.now));
    await bench.clock.advance(1_000);
    store.written.length = 0;
    store.data = 'second';
    await bench.clock.advance(2_500);
    expect(store.written).toHaveLength(1);
  });

  test('records a replaced store in the log before rewriting it', async () => {
    const bench = newBench();
    await bench.submit(report('a', bench.now));
    await bench.clock.advance(1_000);
    const write = bench.target.write.bind(bench.target);
    const logged: unknown[] = [];
    bench.target.write = (reports) => {
      logged.push(bench.replica.state.targets.get('memory'));
      return write(reports);
    };
    bench.target.written.length = 0;
    bench.target.data = 'second';
    await bench.clock.advance(5_000);
    expect(logged).toMatchObject([{ identity: { data: 'second' }, flushed: 0 }]);
  });

  test('logs a store failure once', async () => {
    const logger = new MemoryLogger();
    const bench = newBench({ logger });
    await bench.clock.advance(10);
    bench.target.isFailing = true;
    await bench.submit(report('a', bench.now));
    await bench.clock.advance(20_000);
    const said = logger.lines.filter(
      ({ message }) => message === 'cannot write reports to the store; retrying',
    );
    expect(said).toHaveLength(1);
  });

  test('logs an outage and its end once for all partitions, even if a leader steps down', async () => {
    const logger = new MemoryLogger();
    const outages = new StoreOutages(logger);
    const benches = Array.from({ length: 3 }, () => newBench({ outages }));
    for (const bench of benches) {
      await bench.clock.advance(10);
      bench.target.isFailing = true;
      await bench.submit(report('a', bench.now));
      await bench.clock.advance(5_000);
    }
    await benches[0]?.replica.follow();
    for (const bench of benches) {
      expect(logger.lines).toHaveLength(1);
      bench.target.isFailing = false;
      await bench.clock.advance(5_000);
    }
    expect(logger.lines.map(({ level }) => level)).toEqual(['warn', 'info']);
  });

  test('rewrites everything that a server restored from an old copy lacks', async () => {
    const bench = newBench({ retainedMs: 600_000 });
    let watermark: number | undefined;
    const keepWatermark = (_logId: string, index: number): void => void (watermark = index);
    Object.assign(bench.target, { keepWatermark, readWatermark: async () => watermark });
    await bench.submit(report('a', bench.now));
    await bench.clock.advance(1_000);
    const copy = { written: [...bench.target.written], watermark };
    await bench.submit(report('b', bench.now));
    await bench.clock.advance(200_000);
    bench.target.written.splice(0, Infinity, ...copy.written);
    watermark = copy.watermark;
    bench.target.server = 'second';
    await bench.clock.advance(5_000);
    expect(bench.target.written.map(({ hostId }) => hostId)).toEqual(['a', 'b']);
  });

  test.each([0, 50])(
    'keeps reports from another log on a restarted server with watermark %i',
    async (watermark) => {
      const bench = newBench();
      // A report from another log: a lost one, or that of another cluster.
      bench.target.written.push(report('from-before', bench.now - 1_000));
      for (let i = 0; i < 300; i++) {
        await bench.submit(report('a', bench.now));
        await bench.clock.advance(1_000);
      }
      const kept = bench.target.written.length;
      Object.assign(bench.target, { readWatermark: async () => watermark, keepWatermark: () => undefined });
      bench.target.server = 'restarted';
      await bench.clock.advance(10_000);
      expect(bench.target.written).toHaveLength(kept);
    },
  );

  test('after a switch of stores, trims the entries that only the old store lacks', async () => {
    const before = newBench();
    await before.submit(report('a', before.now));
    await before.clock.advance(10_000);
    const { state } = before.replica;
    expect(state.targets.size).toBe(1);
    const bench = newBench({ state, target: makeLocal(new FakeTarget()) });
    bench.log.entries.push(...before.log.entries);
    await before.close();
    const first = state.appliedIndex + 1;
    await bench.submit(report('a', bench.now + 20));
    await bench.clock.advance(130_000);
    await bench.submit(report('a', bench.now));
    await bench.clock.advance(70_000);
    expect(state.firstIndex).toBeGreaterThan(first);
  });

  test('deletes hosts in a store that was unavailable at the time of the deletion', async () => {
    const before = newBench();
    const old = before.now;
    await before.submit(report('a', old), report('b', old), report('c', old));
    const { identity, flushed } = { identity: await before.target.identity(), flushed: before.reportsIndex };
    const store = new FakeTarget();
    await store.write([report('a', old), report('b', old), report('c', old)]);
    for (const hostId of ['a', 'b']) await before.replica.writer.deleteHost(hostId);
    await before.clock.advance(130_000);
    await before.submit(report('b', before.now), report('c', before.now));
    await before.clock.advance(10_000);
    const { state } = before.replica;
    expect(state.firstIndex).toBeGreaterThan(flushed + 2);
    const bench = newBench({ state, target: makeLocal(store, { identity, flushed, believed: flushed }) });
    bench.log.entries.push(...before.log.entries);
    await bench.clock.advance(100);
    expect(store.written.filter(({ timestamp }) => timestamp === old)).toMatchObject([{ hostId: 'c' }]);
  });

  test('records the trimmed range as lost for a store that the log does not know', async () => {
    const before = newBench();
    const old = before.now;
    await before.submit(report('a', old));
    await before.clock.advance(130_000);
    await before.submit(report('a', before.now));
    await before.clock.advance(10_000);
    const { state } = before.replica;
    expect(state.forgottenUntil()).toBe(old);
    const bench = newBench({ state, target: makeLocal(new FakeTarget()) });
    bench.log.entries.push(...before.log.entries);
    await bench.clock.advance(10);
    const { missing } = await bench.replica.reader.query.range('a', old, old + 200, 10);
    const why = 'the store lost reports that the log no longer retains';
    expect(missing).toEqual([{ what: 'history', to: old, cause: 'lost', why }]);
  });
});
