/** Tests the configuration copy on Redis servers with realistic ACLs and manual edits. */
import { readFileSync } from 'node:fs';
import { ConfigStore, COPY_APPLIED, RedisCopy, type ConfigDocument } from './index.ts';
import { EmbeddedConsul } from '@ringwatch/consul-client';
import { Fault } from '@ringwatch/kernel';
import { Keyspace } from '@ringwatch/redis-keyspace';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { testServer } from '../../../tools/services/index.mjs';

const server = testServer('redis');
const HEALED_MS = 12_000;
const docs = readFileSync(new URL('../../../docs/operations/redis.md', import.meta.url), 'utf8');
/** The commands of the documented ACL line, except INFO. */
const COMMANDS = (/ACL SETUSER ringwatch-config [^+]*(.*)/.exec(docs)?.[1] ?? '').replaceAll(
  /\+info |\+/g,
  '',
);

let users = 0;
const url = server.available ? server.url : '';

describe.skipIf(!server.available)(
  `the copy on a real Redis ${server.available ? '' : server.reason}`,
  () => {
    const admin = new Redis(url, { lazyConnect: true });
    beforeAll(() => admin.connect());
    afterAll(() => admin.disconnect());

    const document: ConfigDocument = {
      family: 'routes',
      key: 'a',
      version: { epoch: 1, index: 1 },
      text: undefined,
      hash: '',
      atMs: 1,
    };

    /** Opens a copy as a user who is limited to these commands and to the keys and channels of its prefix. */
    async function copyOf(
      commands: readonly string[],
    ): Promise<{ copy: RedisCopy; name: string; prefix: string }> {
      const name = `spec-${process.pid}-user-${users++}`;
      const prefix = name;
      const allowed = commands.map((command) => `+${command}`);
      await admin.call(
        'acl',
        'setuser',
        name,
        'on',
        '>secret',
        `~${prefix}:*`,
        'resetchannels',
        `&${prefix}:*`,
        ...allowed,
      );
      const withUser = new URL(url);
      Object.assign(withUser, { username: name, password: 'secret' });
      const copy = new RedisCopy({ url: withUser.href, prefix });
      onTestFinished(async () => {
        copy.close();
        await admin.call('acl', 'deluser', name);
      });
      return { copy, name, prefix };
    }
    const outcome = (copy: RedisCopy): Promise<unknown> =>
      copy.apply(document).catch((error: unknown) => (error as Fault).detail);

    test('a subscription that Redis revokes resumes when it is allowed again', async () => {
      const { copy, name, prefix } = await copyOf(COMMANDS.split(' '));
      const [onMessage, onSubscribed] = [vi.fn(), vi.fn()];
      copy.subscribe({ onMessage, onSubscribed });
      await expect.poll(() => onSubscribed.mock.calls.length, { timeout: HEALED_MS }).toBe(1);
      await admin.call('acl', 'setuser', name, 'resetchannels');
      const denials = async (): Promise<string> => String(await admin.call('acl', 'log'));
      await expect.poll(denials, { timeout: HEALED_MS }).toContain(name);
      await admin.call('acl', 'setuser', name, `&${prefix}:*`);
      await expect.poll(() => onSubscribed.mock.calls.length, { timeout: HEALED_MS }).toBe(2);
      const message = { family: 'routes', key: 'a', version: { epoch: 1, index: 1 } };
      // Malformed messages are dropped: the listener would throw on them.
      for (const sent of [null, { ...message, version: undefined }, { ...message, version: null }, message])
        await admin.publish(new Keyspace({ prefix }).configChannel(), JSON.stringify(sent));
      await expect.poll(() => onMessage.mock.calls, { timeout: HEALED_MS }).toEqual([[message]]);
    });

    test.each([true, false])(
      'a user with the listed commands suffices, INFO among them: %s',
      async (info) => {
        const { copy } = await copyOf([...COMMANDS.split(' '), ...(info ? ['info'] : [])]);
        await vi.waitFor(async () => expect(await outcome(copy)).toBe('applied'));
        expect(await copy.read('routes')).toHaveLength(1);
        await copy.forget(document);
        const subscribed = new Promise<void>((resolve) => {
          onTestFinished(copy.subscribe({ onMessage: () => undefined, onSubscribed: resolve }));
        });
        await subscribed;
      },
    );

    test.each([['eval'], ['hget', 'hgetall', 'hexists'], ['hset'], ['hdel', 'xadd'], ['publish'], ['multi']])(
      'a user that may not run %s … gets an error that names them, and nothing is written',
      async (...denied) => {
        const { copy, prefix } = await copyOf(COMMANDS.split(' ').filter((one) => !denied.includes(one)));
        await vi.waitFor(async () => {
          expect(await outcome(copy)).toBe(`the Redis user may not run: ${denied.join(', ')}`);
        });
        expect(await admin.keys(`${prefix}:*`)).toEqual([]);
      },
    );

    test('a changed password is reported with the server error, and the copy recovers', async () => {
      const { copy, name } = await copyOf(COMMANDS.split(' '));
      await vi.waitFor(async () => expect(await outcome(copy)).toBe('applied'));
      await admin.call('acl', 'setuser', name, 'resetpass', '>other');
      await admin.call('client', 'kill', 'user', name);
      await vi.waitFor(async () => expect(await outcome(copy)).toContain('WRONGPASS'), 5_000);
      await admin.call('acl', 'setuser', name, 'resetpass', '>secret');
      await vi.waitFor(async () => expect(await outcome(copy)).toBe('same'), 5_000);
    });

    test('a changed password is reported within 10 s without a disconnect', { timeout: 30_000 }, async () => {
      const { copy, name } = await copyOf(COMMANDS.split(' '));
      const kv = await EmbeddedConsul.open();
      const store = new ConfigStore({ kv, copy });
      onTestFinished(async () => {
        await store.close();
        await kv.close();
      });
      await store.start();
      const faults = (): string => store.sources.map(({ fault }) => fault).join();
      await vi.waitFor(() => expect(faults()).toBe(','), 5_000);
      await admin.call('acl', 'setuser', name, 'resetpass', '>other');
      await vi.waitFor(() => expect(faults()).toContain('WRONGPASS'), { timeout: 10_000, interval: 100 });
      await admin.call('acl', 'setuser', name, 'resetpass', '>secret');
      await vi.waitFor(() => expect(faults()).toBe(','), { timeout: 10_000, interval: 100 });
    });

    /** A store over a copy under a prefix of its own, with one document of each of two families. */
    async function openStore(): Promise<{ store: ConfigStore; keys: Keyspace }> {
      const prefix = `spec-${process.pid}-edits-${users++}`;
      const kv = await EmbeddedConsul.open();
      const copy = new RedisCopy({ url, prefix });
      const store = new ConfigStore({ kv, copy });
      onTestFinished(async () => {
        await store.close();
        copy.close();
        await kv.close();
      });
      await store.start();
      await vi.waitFor(() => expect(store.relayReport?.fault).toBeUndefined(), HEALED_MS);
      const first = await store.put('brokers', 'settings', { intervalMs: 500 });
      await store.put('routes', 'r', { hosts: '*', storageCluster: 'main' });
      expect(first.copy).toBe(COPY_APPLIED);
      return { store, keys: new Keyspace({ prefix }) };
    }

    test.each([
      'abc',
      '',
      '1-',
      '9007199254740991-5',
      '99999999999999999999-1',
      '999999999999999-1',
      '1-999',
    ])(
      'the manually set version %j is repaired, put reports correctly, and other families work',
      { timeout: 2 * HEALED_MS },
      async (made) => {
        const { store, keys } = await openStore();
        for (const family of ['brokers', 'routes']) {
          const field = family === 'brokers' ? 'settings' : 'r';
          await admin.hset(keys.configVersions(family), field, made);
        }
        const answer = await store.put('brokers', 'settings', { intervalMs: 700 });
        const stored = await admin.hget(keys.config('brokers'), 'settings');
        expect(answer.copy === COPY_APPLIED).toBe(stored === '{"intervalMs":700}');
        await vi.waitFor(
          async () => {
            expect(await admin.hget(keys.config('brokers'), 'settings')).toBe('{"intervalMs":700}');
            for (const family of ['brokers', 'routes']) {
              const [version] = Object.values(await admin.hgetall(keys.configVersions(family)));
              expect(version).toMatch(/^\d-\d+$/);
              expect(version).not.toBe(made);
            }
          },
          { timeout: HEALED_MS, interval: 100 },
        );
      },
    );

    test(
      'a key of the wrong type fails only its family, which is named',
      { timeout: 2 * HEALED_MS },
      async () => {
        const { store, keys } = await openStore();
        await admin.set(keys.configVersions('storage-clusters'), 'x');
        await admin.hset(keys.configVersions('routes'), 'r', 'abc');
        const { document } = await store.put('routes', 'other', { hosts: '*', storageCluster: 'main' });
        await vi.waitFor(
          async () => {
            expect(await admin.hget(keys.configVersions('routes'), 'r')).toMatch(/^1-\d+$/);
            expect(store.relayReport?.fault).toMatch(/^storage-clusters: Redis refused: WRONGTYPE/);
          },
          { timeout: HEALED_MS, interval: 100 },
        );
        expect(document.version.epoch).toBe(1);
      },
    );
  },
);
