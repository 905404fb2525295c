/** The contract of locks, including destroyed sessions and deleted keys. */
import { ConsulLocks } from '../index.ts';
import { randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, describe, expect, test } from 'vitest';
import { IS_FULL } from '../../../../tools/services/seeds.mjs';
import type { ConsulUnderTest } from '../consul-subject.suite.ts';

const WORKERS = 4;
const TURNS = 25;

export function locksContract({ name, options, ask }: ConsulUnderTest): void {
  describe(`locks of ${name}`, () => {
    const prefix = `lock-${process.pid}/`;
    const locks = new ConsulLocks(options);
    const short = { lockDelayMs: 0, ttlMs: 10_000 };
    /** A quarter of `ttlMs`, plus a margin. */
    const noticed = { timeout: 5_000 };

    afterAll(async () => {
      await ask('DELETE', `/v1/kv/${prefix}?recurse`);
      await locks.close();
    });

    const sessionOf = async (key: string): Promise<string | undefined> => {
      const [item] = (await (await ask('GET', `/v1/kv/${key}`)).json()) as { readonly Session?: string }[];
      return item?.Session;
    };
    const destroy = async (key: string): Promise<unknown> =>
      ask('PUT', `/v1/session/destroy/${await sessionOf(key)}`);

    test('a lock has one holder at a time, and tokens increase', async () => {
      const key = `${prefix}turns`;
      const first = await locks.acquire(key, short);
      const waiting = locks.acquire(key, short);
      const winner = await Promise.race([waiting.then(() => 'second'), delay(300, 'none')]);
      expect(winner).toBe('none');
      await first.release();
      expect(first.lost.aborted).toBe(true);
      const second = await waiting;
      expect(second.token).toBeGreaterThan(first.token);
      await second.release();
      expect(await sessionOf(key)).toBeUndefined();
    });

    test('a destroyed session notifies its holder and frees the lock', async () => {
      const key = `${prefix}lost`;
      const first = await locks.acquire(key, short);
      const waiting = locks.acquire(key, short);
      await destroy(key);
      const second = await waiting;
      expect(second.token).toBeGreaterThan(first.token);
      await expect.poll(() => first.lost.aborted, noticed).toBe(true);
      expect(second.lost.aborted).toBe(false);
      await second.release();
    });

    test('deleting the key ends the lock, and tokens still increase', async () => {
      const key = `${prefix}deleted`;
      const first = await locks.acquire(key, short);
      await ask('DELETE', `/v1/kv/${key}`);
      await expect.poll(() => first.lost.aborted, noticed).toBe(true);
      const second = await locks.acquire(key, short);
      expect(second.token).toBeGreaterThan(first.token);
      await second.release();
    });

    test('an aborted wait leaves nothing behind', async () => {
      const key = `${prefix}signal`;
      const held = await locks.acquire(key, short);
      const end = new AbortController();
      const waiting = locks.acquire(key, { ...short, signal: end.signal });
      const hasty = Array.from({ length: 10 }, (_, i) =>
        locks.acquire(key, { ...short, signal: AbortSignal.timeout(i) }),
      );
      setTimeout(() => end.abort(), 100);
      for (const ended of await Promise.allSettled([waiting, ...hasty]))
        expect(ended).toMatchObject({ status: 'rejected', reason: { code: 'cancelled' } });
      await held.release();
      const named = async (): Promise<number> => {
        const sessions = (await (await ask('GET', `/v1/session/list`)).json()) as { readonly Name: string }[];
        return sessions.filter(({ Name }) => Name === key).length;
      };
      await expect.poll(named).toBe(0);
    });

    test('tokens increase under contention', async () => {
      const tokens: number[] = [];
      const work = async (): Promise<void> => {
        while (tokens.length < (IS_FULL ? 300 : 32)) {
          const lock = await locks.acquire(`${prefix}crowd`, short);
          tokens.push(lock.token);
          await lock.release();
        }
      };
      await Promise.all(Array.from({ length: 2 * WORKERS }, work));
      expect(tokens).toEqual([...new Set(tokens)].sort((a, b) => a - b));
    });

    test('tokens fence off holders that continue after losing the lock', async () => {
      const key = `${prefix}fenced`;
      const random = new SeededRandom(5);
      const holders: number[] = [];
      let [highest, late] = [0, 0];
      /** Uses the guarded resource without ever checking whether the lock is still held. */
      const use = async (token: number): Promise<void> => {
        for (let i = 0; i < 5; i++) {
          await delay(randomBelow(random, 30));
          if (token < highest) late++;
          highest = Math.max(highest, token);
        }
      };
      const work = async (): Promise<void> => {
        while (holders.length < TURNS) {
          const lock = await locks.acquire(key, short);
          holders.push(lock.token);
          if (randomBelow(random, 2) === 0) await destroy(key);
          await use(lock.token);
          await lock.release();
        }
      };
      await Promise.all(Array.from({ length: WORKERS }, work));
      expect(new Set(holders).size).toBe(holders.length);
      expect(holders).toEqual(holders.toSorted((a, b) => a - b));
      expect(late).toBeGreaterThan(0);
    });

    test('close releases locks and cancels pending acquisitions', async () => {
      const others = new ConsulLocks(options);
      const lock = await others.acquire(`${prefix}closed`, short);
      const waiting = others.acquire(`${prefix}closed`, short).catch((error: unknown) => error);
      await others.close();
      expect(lock.lost.aborted).toBe(true);
      expect(await waiting).toMatchObject({ reason: 'consul_closed' });
      await (await locks.acquire(`${prefix}closed`, short)).release();
    });

    test('close frees a lock immediately, after notifying its holder', async () => {
      const others = new ConsulLocks(options);
      const lock = await others.acquire(`${prefix}at-once`, { lockDelayMs: 10_000 });
      const closing = others.close();
      expect(lock.lost.aborted).toBe(true);
      await closing;
      const next = await locks.acquire(`${prefix}at-once`, { ...short, signal: AbortSignal.timeout(3_000) });
      await next.release();
    });

    test('a lock released by close is not acquired by a waiter of the same client', async () => {
      const others = new ConsulLocks(options);
      const keys = Array.from({ length: 20 }, (_, i) => `${prefix}last/${i}`);
      await Promise.all(keys.map((key) => others.acquire(key, short)));
      const waiting = Promise.allSettled(keys.map((key) => others.acquire(key, short)));
      await delay(200);
      await others.close();
      expect(new Set((await waiting).map(({ status }) => status))).toEqual(new Set(['rejected']));
    });

    test('a waiter whose session is destroyed still gets the lock', async () => {
      const key = `${prefix}forgotten`;
      const long = { lockDelayMs: 0, ttlMs: 3_600_000 };
      const first = await locks.acquire(key, long);
      const waiting = locks.acquire(key, long);
      await delay(100);
      const held = await sessionOf(key);
      const sessions = (await (await ask('GET', `/v1/session/list`)).json()) as Record<
        'ID' | 'Name',
        string
      >[];
      for (const { ID, Name } of sessions)
        if (Name === key && ID !== held) await ask('PUT', `/v1/session/destroy/${ID}`);
      await first.release();
      const second = await waiting;
      expect(second.token).toBeGreaterThan(first.token);
      await second.release();
    });

    test.each(['hello', String(Number.MAX_SAFE_INTEGER)])(
      'a key that has %s is left alone',
      async (value) => {
        const key = `${prefix}other`;
        await ask('PUT', `/v1/kv/${key}`, value);
        await expect(locks.acquire(key, short)).rejects.toMatchObject({ reason: 'lock_key_taken' });
        expect(await (await ask('GET', `/v1/kv/${key}?raw`)).text()).toBe(value);
      },
    );

    test.each([{ ttlMs: 9_999 }, { lockDelayMs: 60_001 }, { ttlMs: Number.NaN }])(
      '%j is refused at once',
      async (options) => {
        await expect(locks.acquire(`${prefix}never`, options)).rejects.toMatchObject({
          code: 'invalid_argument',
        });
      },
    );
  });
}
