import { sleep } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import type { BucketAddress } from './bucket-address.ts';
import { bucketUnavailable, bucketUnreachable } from './bucket-fault.ts';
import { BucketSet } from './bucket-set.ts';
import { readText } from './bucket.suite.ts';
import { READ_DEADLINE_MS } from './read-breaker.ts';

const remote = (name: string): BucketAddress => ({ kind: 'redis', url: '', name });

/** Each bucket returns its own name. `server` controls the bucket `one`. */
function open() {
  const clock = new FakeClock();
  const server = { latencyMs: 0, fault: undefined as Error | undefined, reads: 0 };
  const closed: string[] = [];
  const set = new BucketSet({
    clock,
    open: ({ name = '' }) => ({
      gapBytes: 0,
      put: async () => undefined,
      list: async () => [],
      delete: async () => undefined,
      close: async () => void closed.push(name),
      read: async (object, _ranges, signal) => {
        if (name !== 'one') return [Buffer.from(name)];
        server.reads++;
        if (server.fault !== undefined) throw server.fault;
        if (object.endsWith('stuck')) await sleep(clock, 1e9, signal);
        if (server.latencyMs > 0) await sleep(clock, server.latencyMs, signal);
        signal?.throwIfAborted();
        return [Buffer.from(name)];
      },
    }),
  });
  set.update({
    local: { kind: 'folder', path: '', name: 'local' },
    folders: { a: remote('one'), b: remote('two') },
  });
  const read = (name = 'a/1/x') => readText(set, name, 1).catch((error: Error) => error.message);
  return { clock, server, closed, set, read };
}

test('routes by the first segment, and closes a client when its last folder moves', async () => {
  const { set, closed, read } = open();
  expect(await Promise.all(['1/x', 'a/1/x', 'b/1/x'].map(read))).toEqual(['local', 'one', 'two']);
  expect(await read('c/1/x')).toContain('[unavailable] cannot locate c/1/x');
  set.update({ folders: { c: remote('one'), a: remote('two') } });
  expect(closed).toEqual([]);
  set.update({ folders: { c: remote('two') } });
  expect(closed).toEqual(['one']);
  expect(await Promise.all(['1/x', 'c/1/x'].map(read))).toEqual(['local', 'two']);
});

test('a hung bucket costs one deadline, spares other buckets, and recovers without a read', async () => {
  const { clock, server, read } = open();
  server.latencyMs = 1e9;
  const reads = Promise.all(Array.from({ length: 300 }, () => read()));
  expect(server.reads).toBe(256);
  await clock.advance(READ_DEADLINE_MS);
  for (const result of [...(await reads), await read()])
    expect(result).toContain('[unavailable] bucket "one" did not complete a read within 4000 ms');
  expect(await read('b/1/x')).toBe('two');
  server.latencyMs = 0;
  await clock.advance(2_000);
  expect(await read()).toBe('one');
});

test('a bucket that stays slow counts as down, but one slow burst does not', async () => {
  const { clock, server, read } = open();
  server.latencyMs = 2_000;
  const burst = async () => {
    const reads = Promise.all(Array.from({ length: 10 }, () => read()));
    await clock.advance(server.latencyMs);
    return [...new Set(await reads)];
  };
  for (let round = 0; round < 3; round++) expect(await burst()).toEqual(['one']);
  await burst();
  await clock.advance(10_000);
  expect(await read()).toContain('needs more than 1000 ms for each read');
});

test('an unreachable server opens the breaker, a refusal does not, and closing ends the probes', async () => {
  const { clock, server, set, read } = open();
  server.fault = bucketUnavailable('denied');
  expect(await read()).toContain('denied');
  server.fault = bucketUnreachable('no connection');
  expect(await read()).toContain('no connection');
  server.fault = undefined;
  expect(await read()).toContain('no connection');
  await set.close();
  await clock.advance(0);
  expect(clock.pending).toBe(0);
});

test('a stuck read does not open the breaker while other reads succeed', async () => {
  const { clock, server, read } = open();
  server.latencyMs = 100;
  const stuck = read('a/1/stuck');
  await clock.advance(READ_DEADLINE_MS - 1_000);
  void read();
  await clock.advance(1_000);
  expect(await stuck).toContain('did not complete a read');
  server.latencyMs = 0;
  expect(await read()).toBe('one');
});

test('a stuck read neither aborts a read in flight nor keeps the breaker open', async () => {
  const { clock, server, read } = open();
  void read('a/1/stuck');
  await clock.advance(READ_DEADLINE_MS - 100);
  server.latencyMs = 200;
  const unrelated = read();
  await clock.advance(2_000);
  expect(await unrelated).toBe('one');
  server.latencyMs = 0;
  expect(await read()).toBe('one');
});
