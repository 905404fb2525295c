import { cp, mkdir, mkdtemp, readFile, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { EmbeddedStore, MemoryStore } from './index.ts';
import type { Fault } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { describe, expect, test } from 'vitest';
import { describeMetricsStore, FOR_A_MINUTE, lasting } from './metrics-store.suite.ts';
import { checkAgainstModel } from './metrics-store-model.suite.ts';
import { reportOf } from '@ringwatch/metrics/fake';

const folder = (): Promise<string> => mkdtemp(join(tmpdir(), 'ringwatch-store-'));

describeMetricsStore('memory', async () => new MemoryStore());
describeMetricsStore('embedded', async () => EmbeddedStore.open({ folder: await folder() }));

describe('embedded store', () => {
  test('matches the model while windows end, merge and expire', { timeout: 60_000 }, async () => {
    const clock = new FakeClock();
    const store = await EmbeddedStore.open({ folder: await folder(), clock });
    const pass = async (ms: number): Promise<void> => {
      clock.jumpWall(ms);
      await store.merge();
      await store.sweep();
    };
    const alike = checkAgainstModel(store, 'timed', { nowMs: () => clock.nowMs(), pass });
    await expect(alike).resolves.toBeUndefined();
    await store.close();
  });

  test('keeps reports, schemas, hosts and its identity over a restart', async () => {
    const path = await folder();
    const first = await EmbeddedStore.open({ folder: path });
    await first.write([reportOf('a', 1, { x: 1, y: 2 })], FOR_A_MINUTE);
    const identity = await first.identity();
    await first.close();
    const again = await EmbeddedStore.open({ folder: path });
    expect(await again.identity()).toEqual(identity);
    expect((await again.point('a', 1))?.schema.keys).toEqual(['x', 'y']);
    expect((await again.host('a'))?.latest.timestamp).toBe(1);
    await again.close();
  });

  test('recovers its host metadata after a crash', async () => {
    const path = await folder();
    const crashed = await folder();
    const store = await EmbeddedStore.open({ folder: path });
    await store.write([reportOf('a', 1, { x: 1 }), reportOf('a', 2, { x: 1 })], FOR_A_MINUTE);
    // Simulate a kill: copy the files without closing the store.
    await cp(path, crashed, { recursive: true });
    const again = await EmbeddedStore.open({ folder: crashed });
    expect(await again.hostIds(0, 10)).toEqual(['a']);
    expect(await again.write([reportOf('a', 2, { x: 2 }), reportOf('a', 1, { x: 1 })], FOR_A_MINUTE)).toEqual(
      [{ kept: expect.anything() }, 'duplicate'],
    );
    await Promise.all([store.close(), again.close()]);
  });

  test('recovers the newest report of a host after a crash, even if it has expired', async () => {
    const [path, crashed, clock] = [await folder(), await folder(), new FakeClock()];
    const store = await EmbeddedStore.open({ folder: path, clock });
    for (const at of [1, 2]) await store.write([reportOf('a', at, { x: at })], lasting(1_000, at));
    await cp(path, crashed, { recursive: true });
    await store.close();
    const known = { firstSeen: 1, lastSeen: 2, latest: { timestamp: 2 } };
    for (const kept of [path, crashed]) {
      const again = await EmbeddedStore.open({ folder: kept, clock });
      expect(await again.host('a')).toMatchObject(known);
      clock.jumpWall(5_000);
      expect(await again.sweep()).toBe(2);
      await again.close();
      const later = await EmbeddedStore.open({ folder: kept, clock });
      expect(await later.host('a')).toMatchObject(known);
      await later.close();
    }
  });

  test('saves a note with the next write', async () => {
    const [path, crashed] = [await folder(), await folder()];
    const store = await EmbeddedStore.open({ folder: path });
    store.remember('flushed', '7');
    await store.write([reportOf('a', 1, { x: 1 })], FOR_A_MINUTE);
    await cp(path, crashed, { recursive: true });
    const again = await EmbeddedStore.open({ folder: crashed });
    expect(again.recall('flushed')).toBe('7');
    await Promise.all([store.close(), again.close()]);
  });

  test('saves a note soon even without further writes', async () => {
    const path = await folder();
    const clock = new FakeClock();
    const store = await EmbeddedStore.open({ folder: path, clock });
    store.remember('flushed', '7');
    for (let second = 0; second < 12; second++) await clock.advance(1_000);
    // The clock has started the commit, which takes real time.
    const recallAfterCrash = async () => {
      const crashed = await folder();
      await cp(path, crashed, { recursive: true });
      const again = await EmbeddedStore.open({ folder: crashed });
      const note = again.recall('flushed');
      await again.close();
      return note;
    };
    await expect.poll(recallAfterCrash, { timeout: 5_000 }).toBe('7');
    await store.close();
  });

  test('sweeps only expired data', async () => {
    const clock = new FakeClock();
    const store = await EmbeddedStore.open({ folder: await folder(), clock });
    await store.write([reportOf('a', 1, { x: 1 })], lasting(1_000, 1));
    await store.write([reportOf('a', 2, { x: 1 })], FOR_A_MINUTE);
    clock.jumpWall(5_000);
    expect(await store.sweep()).toBe(1);
    expect(await store.sweep()).toBe(0);
    expect((await store.range('a', 0, 10, 10)).reports.map(({ timestamp }) => timestamp)).toEqual([2]);
    await store.close();
  });

  test('sweeps a report once it has expired, not in the second before', async () => {
    const clock = new FakeClock();
    const store = await EmbeddedStore.open({ folder: await folder(), clock });
    await store.write([reportOf('a', 1, { x: 1 })], lasting(1_500, 1));
    const swept: number[] = [];
    for (let second = 0; second < 3; second++) {
      swept.push(await store.sweep());
      clock.jumpWall(1_000);
    }
    expect(swept).toEqual([0, 0, 1]);
    await store.close();
  });

  test('splits long work, so that a later short write finishes first', async () => {
    const [path, clock] = [await folder(), new FakeClock()];
    let looks = 0;
    const slow = {
      nowMs: () => clock.nowMs(),
      monotonicMs: () => looks++,
      after: (delayMs: number, fire: () => void) => {
        // Short pauses elapse without advancing the clock.
        if (delayMs < 100) setImmediate(fire);
        return clock.after(delayMs, fire);
      },
    };
    const store = await EmbeddedStore.open({ folder: path, clock: slow });
    const ended: string[] = [];
    const hosts = Array.from({ length: 250 }, (_, i) => `host-${i}`);
    const written = hosts.map(() => 'written');
    const many = store.write(
      hosts.map((hostId) => reportOf(hostId, 1, { x: 1 })),
      lasting(1_000, 1),
    );
    const one = store.write([reportOf('last', 1, { x: 1 })], lasting(60_000, 1));
    await Promise.all([many.then(() => ended.push('many')), one.then(() => ended.push('one'))]);
    expect([await many, ended]).toEqual([written, ['one', 'many']]);
    clock.jumpWall(5_000);
    expect([await store.sweep(), await store.sweep()]).toEqual([hosts.length, 0]);
    await store.close();
    const again = await EmbeddedStore.open({ folder: path, clock });
    expect((await again.hostIds(0, 1_000)).toSorted()).toEqual([...hosts, 'last'].toSorted());
    await again.close();
  });

  test('sweeps the reports that several runs wrote for the same second', async () => {
    const [path, clock] = [await folder(), new FakeClock()];
    for (const at of [1, 2]) {
      clock.jumpWall(1);
      const store = await EmbeddedStore.open({ folder: path, clock });
      await store.write([reportOf('a', at, { x: 1 })], lasting(1_000, at));
      await store.close();
    }
    clock.jumpWall(5_000);
    const store = await EmbeddedStore.open({ folder: path, clock });
    expect(await store.sweep()).toBe(2);
    await store.close();
  });

  test('a deleted host stays deleted after a restart, even if it was being saved', async () => {
    const path = await folder();
    const store = await EmbeddedStore.open({ folder: path });
    await store.write([reportOf('a', 1, { x: 1 }), reportOf('b', 1, { x: 1 })], FOR_A_MINUTE);
    await store.forget(['a']);
    await Promise.all([store.forget(['b']), store.close()]);
    const again = await EmbeddedStore.open({ folder: path });
    expect(await again.hostIds(0, 10)).toEqual([]);
    await again.close();
  });

  test('sweeps expired data unless it was rewritten since', async () => {
    const clock = new FakeClock();
    const store = await EmbeddedStore.open({ folder: await folder(), clock });
    await store.write([reportOf('a', 1, { x: 1 })], lasting(1_000, 1));
    clock.jumpWall(5_000);
    expect(await store.write([reportOf('a', 1, { x: 1 })], FOR_A_MINUTE)).toEqual(['written']);
    expect([await store.sweep(), (await store.point('a', 1))?.timestamp]).toEqual([1, 1]);
    await store.close();
  });

  test('rewrites a schema whose first write failed', async () => {
    const path = await folder();
    const store = await EmbeddedStore.open({ folder: path });
    // The host ID exceeds the key size limit, so the write that introduces the schema fails.
    const tooLong = reportOf('h'.repeat(5_000), 1, { x: 1 });
    await expect(store.write([reportOf('a', 1, { x: 1 }), tooLong], FOR_A_MINUTE)).rejects.toMatchObject({
      code: 'unavailable',
    });
    expect(await store.write([reportOf('a', 1, { x: 1 })], FOR_A_MINUTE)).not.toEqual([
      { kept: expect.anything() },
    ]);
    await store.close();
    const again = await EmbeddedStore.open({ folder: path });
    expect((await again.point('a', 1))?.schema.keys).toEqual(['x']);
    expect((await again.host('a'))?.latest.timestamp).toBe(1);
    await again.close();
  });

  test('does nothing after close, even if closed during maintenance', async () => {
    const clock = new FakeClock();
    const store = await EmbeddedStore.open({ folder: await folder(), clock });
    await store.write([reportOf('a', 1, { x: 1 })], lasting(500, 1));
    const maintained = clock.advance(1_000);
    const closed = store.close();
    await maintained;
    await closed;
    expect(clock.pending).toBe(0);
  });

  test('distinguishes two concurrent writes of one report from two reports', async () => {
    const store = await EmbeddedStore.open({ folder: await folder() });
    const outcomes = await Promise.all(
      [1, 1, 2].map((x) => store.write([reportOf('a', 1, { x })], FOR_A_MINUTE)),
    );
    expect(outcomes.flat()).toEqual(['written', 'duplicate', { kept: expect.anything() }]);
    await store.close();
  });
});

describe('a corrupt embedded store', () => {
  const damages: [title: string, damage: (file: Buffer) => Buffer][] = [
    ['cut to half', (file) => file.subarray(0, file.length / 2)],
    ['cut to a byte', (file) => file.subarray(0, 1)],
    ['cut behind its first page', (file) => file.subarray(0, 4_096)],
    ['with zeros for its first page', (file) => file.fill(0, 0, 4_096)],
    ['with zeros for its second page', (file) => file.fill(0, 4_096, 8_192)],
    ['with both first pages random', (file) => file.fill('damage', 0, 8_192)],
    ['that is something else', () => Buffer.from('no database '.repeat(1_000))],
    ['all zeros', (file) => file.fill(0)],
    ['with zeros behind its first pages', (file) => file.fill(0, 8_192)],
  ];

  test.each(damages)('%s is rejected with a clear error', async (_title, damage) => {
    const path = await folder();
    const store = await EmbeddedStore.open({ folder: path });
    for (let at = 0; at < 50; at++) await store.write([reportOf(`h${at % 5}`, at, { x: at })], FOR_A_MINUTE);
    await store.close();
    const file = join(path, 'data.mdb');
    await writeFile(file, damage(await readFile(file)));
    await expect(EmbeddedStore.open({ folder: path })).rejects.toMatchObject({
      code: 'data_loss',
      reason: 'store_damaged',
    });
  });

  // The last page is sometimes free, because the reuse of pages depends on the timing of syncs.
  test('cut page by page is rejected before it loses a report', async () => {
    const path = await folder();
    const store = await EmbeddedStore.open({ folder: path });
    for (let at = 0; at < 50; at++) await store.write([reportOf('h', at, { x: at })], FOR_A_MINUTE);
    await store.close();
    const file = await readFile(join(path, 'data.mdb'));
    const cutUntilRejected = async () => {
      for (let bytes = file.length - 4_096; bytes > 0; bytes -= 4_096) {
        const copy = await folder();
        await writeFile(join(copy, 'data.mdb'), file.subarray(0, bytes));
        const opened = await EmbeddedStore.open({ folder: copy });
        const { reports } = await opened.range('h', 0, 50, 100);
        await opened.close();
        expect(reports).toHaveLength(50);
      }
    };
    await expect(cutUntilRejected()).rejects.toMatchObject({ code: 'data_loss', reason: 'store_damaged' });
  });

  const PAGE = 4_096;
  const pageDamages: [title: string, damage: (page: Buffer, other: Buffer) => void][] = [
    ['zeros', (page) => page.fill(0)],
    ['ones', (page) => page.fill(255)],
    ['another page', (page, other) => other.copy(page)],
    ['a torn write', (page, other) => other.copy(page, PAGE / 2, PAGE / 2)],
    ['nodes outside of it', (page) => page.fill(255, 24, 32)],
  ];

  test.each(pageDamages)('with %s in place of a page is refused, or harmless', async (_, damage) => {
    const path = await folder();
    const store = await EmbeddedStore.open({ folder: path });
    for (let at = 0; at < 60; at++)
      await store.write([reportOf(`h${at % 5}`, at, { [`x${at}`]: at, y: 1 })], FOR_A_MINUTE);
    await store.write(
      [reportOf('large', 1, Object.fromEntries(Array.from({ length: 900 }, (__, i) => [`m${i}`, i])))],
      FOR_A_MINUTE,
    );
    await store.close();
    const whole = await readFile(join(path, 'data.mdb'));
    let refused = 0;
    for (let at = 2 * PAGE; at < whole.length; at += PAGE) {
      const file = Buffer.from(whole);
      damage(file.subarray(at, at + PAGE), whole.subarray(at - PAGE, at));
      const damaged = await folder();
      await writeFile(join(damaged, 'data.mdb'), file);
      const opened = await EmbeddedStore.open({ folder: damaged }).catch((error: unknown) => {
        expect(['data_loss', 'unavailable']).toContain((error as Fault).code);
        refused++;
      });
      // A file that passes the check must not crash this process.
      for (const host of ['h0', 'h1', 'h2', 'h3', 'h4', 'large'])
        await opened?.range(host, 0, 100, 100).catch(() => undefined);
      await opened?.close();
    }
    expect(refused).toBeGreaterThan(0);
  });

  test.each([
    { title: 'before the machine stopped is not gone on from', boot: 1n, refused: false },
    { title: 'and was not, but by this machine, is', boot: undefined, refused: true },
  ])('a transaction that was not synced $title', async ({ boot, refused }) => {
    const path = await folder();
    const store = await EmbeddedStore.open({ folder: path });
    for (let at = 0; at < 10; at++) await store.write([reportOf('a', at, { x: at })], FOR_A_MINUTE);
    await store.close();
    const file = await readFile(join(path, 'data.mdb'));
    const newest = file.readBigUInt64LE(152) > file.readBigUInt64LE(PAGE + 152) ? 0 : PAGE;
    file.writeUInt16LE(file.readUInt16LE(newest + 52) | 0x1000, newest + 52);
    file.writeBigUInt64LE(1_000_000n, newest + 144); // Its last page never reached the disk.
    if (boot !== undefined) file.writeBigUInt64LE(boot, newest + 160);
    await writeFile(join(path, 'data.mdb'), file);
    const opened = await EmbeddedStore.open({ folder: path }).catch((error: Fault) => error.reason);
    expect(opened === 'store_damaged').toBe(refused);
    if (typeof opened !== 'string') await opened.close();
  });

  test.each(['data.mdb', 'lock.mdb'])('whose %s is a folder is rejected with its path', async (name) => {
    const path = await folder();
    await mkdir(join(path, name));
    const detail = expect.stringContaining(join(path, name)) as string;
    await expect(EmbeddedStore.open({ folder: path })).rejects.toMatchObject({ code: 'unavailable', detail });
  });

  test.each(['data.mdb', 'lock.mdb'])('whose %s is a device is rejected with its path', async (name) => {
    const path = await folder();
    await symlink('/dev/null', join(path, name));
    const detail = expect.stringContaining(join(path, name)) as string;
    await expect(EmbeddedStore.open({ folder: path })).rejects.toMatchObject({ code: 'unavailable', detail });
  });

  test('that was never written opens as a new store', async () => {
    const path = await folder();
    await writeFile(join(path, 'data.mdb'), '');
    const store = await EmbeddedStore.open({ folder: path });
    expect(await store.hostIds(0, 1)).toEqual([]);
    await store.close();
  });
});
