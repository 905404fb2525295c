import { Fault, sleep } from '@ringwatch/kernel';
import { ReportStatus } from '@ringwatch/partition';
import { afterEach, describe, expect, test } from 'vitest';
import { EntryCache } from './log/entry-cache.ts';
import { loadReport as report } from './fake.ts';
import { PartitionBench } from './fake-partition.ts';
import { CATCH_UP_MS } from './read/feed.ts';
import type { ReplicaOptions } from './replica-options.ts';

const open: PartitionBench[] = [];
afterEach(async () => {
  for (const bench of open.splice(0)) await bench.close();
});

function newBench(options?: Partial<ReplicaOptions>): PartitionBench {
  const bench = new PartitionBench(options);
  open.push(bench);
  return bench;
}

describe('submit', () => {
  test('combines concurrent batches into one entry, and returns each its own outcome', async () => {
    const bench = newBench();
    const now = bench.now;
    const one = bench.send(report('a', now), report('b', now));
    const two = bench.send(report('a', now));
    await bench.clock.advance(2);
    expect([...(await one).statuses]).toEqual([0, 0]);
    expect([...(await two).statuses]).toEqual([ReportStatus.duplicate]);
  });

  test('refuses a batch that is too large for the log, but not concurrent ones', async () => {
    const bench = newBench();
    const { now, log } = bench;
    const propose = log.propose.bind(log);
    log.propose = async (data) => {
      if (data.length > 1_000) throw new Fault('invalid_argument', '', { reason: 'entry_too_large' });
      return propose(data);
    };
    const large = bench.send(...Array.from({ length: 40 }, (_, i) => report('a', now - i)));
    const refusal = large.catch((error: unknown) => error);
    const small = bench.send(report('b', now));
    await bench.clock.advance(2);
    expect([...(await small).statuses]).toEqual([0]);
    expect(await refusal).toMatchObject({ reason: 'entry_too_large' });
  });

  test('refuses while the store is too far behind, and accepts again afterwards', async () => {
    const bench = newBench();
    bench.target.isFailing = true;
    bench.shareBytes = 2_000;
    await bench.clock.advance(1_000);
    await bench.submit(...Array.from({ length: 40 }, (_, i) => report('a', bench.now - i)));
    await expect(bench.send(report('b', bench.now))).rejects.toMatchObject({ reason: 'log_full' });
    bench.target.isFailing = false;
    await bench.clock.advance(6_000);
    expect(await bench.submit(report('b', bench.now))).toEqual([0]);
  });

  test('delays acknowledgements more the further the store is behind', async () => {
    const bench = newBench();
    await bench.clock.advance(10);
    bench.target.isFailing = true;
    bench.shareBytes = 3_200;
    await bench.clock.advance(1_000);
    await bench.submit(...Array.from({ length: 40 }, (_, i) => report('a', bench.now - i)));
    let isTold = false;
    const sent = bench.send(report('b', bench.now)).then(() => (isTold = true));
    await bench.clock.advance(20);
    expect([bench.replica.state.hosts.get('b') === undefined, isTold]).toEqual([false, false]);
    await bench.clock.advance(250);
    expect(await sent).toBe(true);
  });

  test('is refused when the replica stops leading, and accepted when it leads again', async () => {
    const bench = newBench();
    const sent = bench.send(report('a', bench.now));
    const [refusal] = await Promise.all([sent.catch((error: unknown) => error), bench.replica.follow()]);
    expect(refusal).toMatchObject({ reason: 'not_leader' });
    await expect(bench.send(report('a', bench.now))).rejects.toMatchObject({ reason: 'not_leader' });
    bench.replica.lead();
    expect(await bench.submit(report('a', bench.now))).toEqual([0]);
  });
});

test('lead() is idempotent, and has no effect after stop', async () => {
  const bench = newBench();
  const { flusher } = bench.replica.flush;
  bench.replica.lead();
  expect(bench.replica.flush.flusher).toBe(flusher);
  await bench.close();
  bench.replica.lead();
  expect(bench.replica.isLeading).toBe(false);
});

test('a submission in flight gets its own outcome when leadership ends', async () => {
  const bench = newBench();
  const { now, log } = bench;
  await bench.submit(report('a', now, 1));
  const commits: (() => void)[] = [];
  const propose = log.propose.bind(log);
  log.propose = async (data) => {
    await new Promise<void>((resolve) => commits.push(resolve));
    return propose(data);
  };
  const sent = bench.send(report('a', now, 2));
  await bench.clock.advance(2);
  const followed = bench.replica.follow();
  for (const commit of commits) commit();
  expect([...(await sent).statuses]).toEqual([ReportStatus.conflict]);
  await followed;
});

describe('retention', () => {
  test('trims old entries that are flushed', async () => {
    const bench = newBench();
    await bench.submit(report('a', bench.now));
    const first = bench.reportsIndex;
    await bench.clock.advance(62_000);
    await bench.submit(report('b', bench.now));
    await bench.clock.advance(8_000);
    expect(bench.log.heldFrom).toBeGreaterThan(first);
    expect(await bench.submit(report('a', bench.now - 100))).toEqual([ReportStatus.late]);
  });

  test('retains unflushed entries, however old', async () => {
    const bench = newBench();
    await bench.clock.advance(10);
    bench.target.isFailing = true;
    await bench.submit(report('a', bench.now));
    const first = bench.reportsIndex;
    await bench.clock.advance(200_000);
    expect(bench.log.heldFrom).toBeLessThanOrEqual(first);
  });

  test('keeps no more than its share', async () => {
    const bench = newBench({ retainedMs: 86_400_000 });
    bench.shareBytes = 5_000;
    for (let i = 0; i < 100; i++) {
      await bench.submit(report('a', bench.now));
      await bench.clock.advance(1_000);
    }
    expect(bench.replica.flush.retainedBytes).toBeLessThan(7_000);
  });

  test('keeps no more than its share when small entries follow large ones', async () => {
    const bench = newBench();
    bench.shareBytes = 20_000;
    const hosts = Array.from({ length: 100 }, (_, i) => `web-${i}`);
    for (let i = 0; i < 6; i++) await bench.submit(...hosts.map((hostId) => report(hostId, bench.now + i)));
    for (let i = 0; i < 100; i++) {
      await bench.submit(report('a', bench.now));
      await bench.clock.advance(40);
    }
    expect(bench.replica.flush.retainedBytes).toBeLessThan(22_000);
  });
});

describe('feed', () => {
  test('starts with the newest report of every host and goes on without a gap', async () => {
    const bench = newBench();
    await bench.submit(report('a', bench.now, 1), report('b', bench.now, 1));
    await bench.submit(report('a', bench.now + 1, 2));
    const index = bench.reportsIndex;
    const [reset] = await bench.collect(0, 1);
    expect(reset).toMatchObject({ kind: 'reset', index, complete: true });
    expect(reset?.kind === 'reset' && reset.reports.map(({ hostId }) => hostId).toSorted()).toEqual([
      'a',
      'b',
    ]);
  });

  test('marks only the last part of a reset as complete', async () => {
    const bench = newBench();
    await bench.submit(...Array.from({ length: 501 }, (_, i) => report(`host-${i}`, bench.now)));
    const parts = await bench.collect(0, 2);
    expect(parts.map((part) => part.kind === 'reset' && part.complete)).toEqual([false, true]);
  });

  test('resumes from an index without a gap or a duplicate', async () => {
    const bench = newBench();
    const indices: number[] = [];
    for (let i = 0; i < 5; i++) {
      await bench.submit(report('a', bench.now + i));
      indices.push(bench.reportsIndex);
    }
    const events = await bench.collect(indices[2] as number, 3);
    expect(events.map((event) => event.kind === 'applied' && event.index)).toEqual(indices.slice(2));
  });

  test('ends when its replica stops', async () => {
    const bench = newBench();
    const events = bench.replica.reader.feed.read(
      { logId: 'memory', fromIndex: 1 },
      new AbortController().signal,
    );
    const next = events.next();
    await bench.close();
    expect(await next).toMatchObject({ done: true });
  });

  test('retries an unreadable log once a second', async () => {
    const bench = newBench({ cache: new EntryCache(1) });
    for (let i = 0; i < 3; i++) await bench.submit(report('a', bench.now + i));
    let reads = 0;
    bench.log.read = async () => {
      if (++reads > 10) await new Promise(() => undefined);
      throw new Fault('unavailable', 'input/output error');
    };
    expect(await bench.collect(2, 1)).toEqual([]);
    expect(reads).toBeLessThan(5);
    Reflect.deleteProperty(bench.log, 'read');
  });

  test('resets a cursor of another log', async () => {
    const bench = newBench();
    for (let i = 0; i < 5; i++) await bench.submit(report('a', bench.now + i));
    const [event] = await bench.collect(3, 1, 'other');
    expect(event?.kind).toBe('reset');
  });

  test.each([
    ['continues a cursor that is ahead once the replica has caught up', 2, 'applied'],
    ['resets a cursor that the replica does not reach in time', 999, 'reset'],
  ])('%s', async (_title, ahead, expected) => {
    const bench = newBench();
    await bench.submit(report('a', bench.now));
    const cursor = { logId: 'memory', fromIndex: bench.reportsIndex + 1 + ahead };
    const first = (async () => {
      for await (const event of bench.replica.reader.feed.read(cursor, new AbortController().signal))
        if (event.kind !== 'idle') return event;
      return undefined;
    })();
    await bench.clock.advance(2_000);
    for (let i = 0; i < 5; i++) await bench.submit(report('a', bench.now + i));
    await bench.clock.advance(CATCH_UP_MS);
    expect(await first).toMatchObject({ kind: expected });
  });
});

describe('deleting a host', () => {
  test('reaches the store, queries and subscribers in log order', async () => {
    const bench = newBench();
    const now = bench.now;
    await bench.submit(report('a', now), report('b', now));
    const first = bench.reportsIndex;
    bench.target.isFailing = true;
    await bench.replica.writer.deleteHost('a');
    await bench.submit(report('a', now + 1, 2));
    expect((await bench.replica.reader.query.range('a', 0, now + 10, 10)).reports).toHaveLength(1);
    expect((await bench.replica.reader.query.point('a', now)).reports).toEqual([]);
    bench.target.isFailing = false;
    await bench.clock.advance(5_000);
    expect(bench.target.written.map(({ hostId, timestamp }) => [hostId, timestamp - now])).toEqual([
      ['b', 0],
      ['a', 1],
    ]);
    expect((await bench.collect(first, 3)).map(({ kind }) => kind)).toEqual([
      'applied',
      'forgotten',
      'applied',
    ]);
  });

  test('hides its history until the store has applied the deletion', async () => {
    const bench = newBench();
    const now = bench.now;
    await bench.submit(report('a', now));
    await bench.clock.advance(1_000);
    bench.target.forget = () => Promise.reject(new Fault('unavailable', 'not now'));
    await bench.replica.writer.deleteHost('a');
    await bench.submit(report('a', now + 1, 2));
    const { reports, missing } = await bench.replica.reader.query.range('a', 0, now + 10, 10);
    expect([reports.map(({ timestamp }) => timestamp), missing]).toEqual([[now + 1], []]);
  });

  test('fails with not_found for an unknown host', async () => {
    const bench = newBench();
    await expect(bench.replica.writer.deleteHost('a')).rejects.toMatchObject({ code: 'not_found' });
  });

  test('happens automatically after a long silence', async () => {
    const bench = newBench({ hostRetentionMs: 3_600_000 });
    await bench.submit(report('silent', bench.now), report('loud', bench.now));
    for (let minute = 0; minute < 62; minute++) {
      await bench.clock.advance(60_000);
      await bench.submit(report('loud', bench.now));
    }
    expect(Array.from(bench.replica.state.hosts.values(), ({ hostId }) => hostId)).toEqual(['loud']);
    expect(bench.target.written.some(({ hostId }) => hostId === 'silent')).toBe(false);
  });
});

test('log entries before the first entry of the partition are never read', async () => {
  const bench = newBench({ cache: new EntryCache(1) });
  // A Raft group starts with its own entries, and may have truncated them.
  bench.log.entries.push({ index: 1, data: Buffer.alloc(0) });
  bench.log.heldFrom = 2;
  bench.target.isFailing = true;
  for (let i = 0; i < 3; i++) await bench.submit(report('a', bench.now + i));
  bench.target.isFailing = false;
  await bench.clock.advance(3_000);
  expect(bench.target.written).toHaveLength(3);
});

test('a log that cannot be read for a while is read again', async () => {
  const bench = newBench({ cache: new EntryCache(1) });
  await bench.submit(report('a', bench.now));
  await bench.submit(report('b', bench.now));
  await bench.clock.advance(10);
  // A replaced store makes the flusher go back to entries that were evicted from the cache.
  bench.log.read = () => Promise.reject(new Fault('unavailable', 'input/output error'));
  bench.target.written.length = 0;
  Object.assign(bench.target, { server: 'second', data: 'second' });
  await bench.clock.advance(5_000);
  expect(bench.replica.flush.flusher.state).toBe('failing');
  expect(bench.replica.flush.flusher.detail).toContain('the log cannot be read: input/output error');
  Reflect.deleteProperty(bench.log, 'read');
  await bench.clock.advance(5_000);
  expect(bench.replica.flush.flusher.state).toBe('ok');
  expect(bench.target.written).toHaveLength(2);
});

test('nothing runs after stop, even if stopped during maintenance', async () => {
  const bench = newBench();
  await bench.submit(report('a', bench.now));
  const maintained = bench.clock.advance(1_000);
  await bench.close();
  await maintained;
  const entries = bench.log.entries.length;
  await bench.clock.advance(120_000);
  expect(bench.log.entries).toHaveLength(entries);
  expect(bench.clock.pending).toBe(0);
});

test('a replica that leads again writes only after its last write has ended', async () => {
  const bench = newBench();
  await bench.clock.advance(10);
  const write = bench.target.write.bind(bench.target);
  const writes = { open: 0, most: 0 };
  bench.target.write = async (reports) => {
    writes.most = Math.max(writes.most, ++writes.open);
    await sleep(bench.clock, 500);
    writes.open--;
    return write(reports);
  };
  await bench.submit(report('a', bench.now));
  await bench.clock.advance(100);
  void bench.replica.follow();
  bench.replica.lead();
  await bench.submit(report('b', bench.now));
  await bench.clock.advance(3_000);
  expect([writes.most, bench.target.written.length]).toEqual([1, 2]);
});
