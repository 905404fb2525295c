// @module-tag redis
// @module-tag consul
/** Runs the README's program and its Nest module as printed, except for the addresses and the folder. */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { NestFactory } from '@nestjs/core';
import { ConsulKv } from '@ringwatch/consul-client';
import { describe, expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import {
  askRedis,
  readReadmeExamples,
  startConsul,
  startConsulWithAcls,
  startRedis,
  type Missing,
  type Server,
} from '../../../tools/services/index.mjs';
import type * as NestExample from '../testdata/readme-nest.ts';
import { ConfigStore, COPY_APPLIED, defineNamespace, openConfigReader, openConfigStore } from './index.ts';

const README = new URL('../README.md', import.meta.url);
const RESULTS = fileURLToPath(new URL('../test-results', import.meta.url));
const LOADER = new URL('../../../tools/load-sources.ts', import.meta.url);
const NEST_COMPILER_OPTIONS = { experimentalDecorators: true, emitDecoratorMetadata: true };
const SOON = { timeout: 30_000, interval: 20 };
const TEST = { timeout: 180_000 };

interface Servers {
  readonly consul: Server;
  readonly redis: Server;
}

interface Instance {
  readonly shipping: NestExample.ShippingService;
  readonly store: ConfigStore;
  close(): Promise<void>;
}

async function use<T extends Server>(starting: Promise<T | Missing>): Promise<T> {
  const server = await starting;
  if (server.reason !== undefined) throw new Error(server.reason);
  onTestFinished(() => server.stop());
  return server;
}

/** The folder is inside the package, so that the imports of an example resolve. */
function createFolder(): string {
  mkdirSync(RESULTS, { recursive: true });
  const folder = mkdtempSync(join(RESULTS, 'readme-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** Returns the path of a new file with the example. Its snapshot is in the same folder. */
function writeExample(position: number, { consul, redis }: Servers): string {
  const folder = createFolder();
  const examples = readReadmeExamples(README, {
    'http://127.0.0.1:8500': consul.url,
    'redis://127.0.0.1:6379': redis.url,
    'data/shop': folder,
  });
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions: NEST_COMPILER_OPTIONS }));
  const path = join(folder, 'example.ts');
  writeFileSync(path, examples[position] ?? '');
  return path;
}

async function startInstance(path: string): Promise<Instance> {
  const { AppModule, ShippingService } = (await import(path)) as typeof NestExample;
  const app = await NestFactory.createApplicationContext(AppModule, { abortOnError: false, logger: false });
  onTestFinished(() => app.close());
  return { shipping: app.get(ShippingService), store: app.get(ConfigStore), close: () => app.close() };
}

function expectFee({ shipping }: Instance, fee: number): Promise<void> {
  return expect.poll(() => shipping.getFee('standard'), SOON).toBe(fee);
}

function expectOutages({ store }: Instance, expected: readonly string[]): Promise<void> {
  const listOutages = (): string[] => store.sources.flatMap(({ source, fault }) => (fault ? [source] : []));
  return expect.poll(listOutages, SOON).toEqual(expected);
}

async function readCopy(redis: Server): Promise<string> {
  return (await askRedis(redis.port, 'HGET', 'shop:ringwatch:config:shipping', 'standard')).trim();
}

describe('the README', () => {
  test('has a program that exits, and writes only below its own prefix', TEST, async () => {
    const [consul, redis] = await Promise.all([use(startConsul()), use(startRedis())]);
    const args = [
      `--import=${LOADER.href}`,
      '--conditions=@ringwatch/source',
      writeExample(0, { consul, redis }),
    ];
    const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: 60_000 });
    expect(stdout).toBe('5\n');

    const kv = new ConsulKv({ url: consul.url });
    onTestFinished(() => kv.close());
    const { entries } = await kv.list('');
    expect(entries.map(({ key }) => key).filter((key) => !key.startsWith('shop/'))).toEqual([]);
    const redisKeys = (await askRedis(redis.port, 'KEYS', '*')).trim().split('\n');
    expect(redisKeys.filter((key) => !key.startsWith('shop:'))).toEqual([]);
    expect(await readCopy(redis)).toBe('{"fee":5}');
  });

  test(
    'has a Nest service that survives an outage of Consul, then of Redis, then of both',
    TEST,
    async () => {
      const folder = createFolder();
      const [consul, redis] = await Promise.all([use(startConsul({ folder })), use(startRedis())]);
      const startNew = (): Promise<Instance> => startInstance(writeExample(1, { consul, redis }));
      const firstPath = writeExample(1, { consul, redis });
      const first = await startInstance(firstPath);
      await first.shipping.setFee('standard', 5);
      await expectFee(first, 5);
      await expect.poll(() => readCopy(redis), SOON).toBe('{"fee":5}');

      // Without Consul, writes fail, and an instance without a snapshot starts from Redis.
      await consul.kill();
      await expectOutages(first, ['authority']);
      await expect(first.shipping.setFee('standard', 6)).rejects.toMatchObject({ code: 'unavailable' });
      expect(first.shipping.getFee('standard')).toBe(5);
      const second = await startNew();
      await expectFee(second, 5);
      const returnedConsul = await use(startConsul({ folder, port: consul.port }));
      for (const instance of [first, second]) await expectOutages(instance, []);

      // Without Redis, writes succeed and reach every instance.
      await redis.kill();
      await expectOutages(second, ['redis']);
      await first.shipping.setFee('standard', 7);
      for (const instance of [first, second, await startNew()]) await expectFee(instance, 7);
      const emptyRedis = await use(startRedis({ port: redis.port }));
      await expect.poll(() => readCopy(emptyRedis), SOON).toBe('{"fee":7}');

      await Promise.all([returnedConsul.kill(), emptyRedis.kill()]);
      await first.close();
      const restarted = await startInstance(firstPath);
      expect(restarted.shipping.getFee('standard')).toBe(7);
    },
  );

  test('needs one ACL rule per store', { ...TEST, tags: ['full'] }, async () => {
    const [consul, redis] = await Promise.all([use(startConsulWithAcls()), use(startRedis())]);
    await askRedis(redis.port, 'ACL', 'SETUSER', 'shop', 'on', '>secret', '~shop:*', '&shop:*', '+@all');
    const createOptions = async (policy: string) => {
      const { token } = await consul.createToken(`key_prefix "shop/" { policy = "${policy}" }`);
      const namespace = defineNamespace({ prefix: 'shop', families: { fees: z.number() } });
      const redisUrl = redis.url.replace('//', '//shop:secret@');
      return { namespace, consul: { url: consul.url, token }, redisUrl, folder: createFolder() };
    };
    const store = await openConfigStore(await createOptions('write'));
    onTestFinished(() => store.close());
    const reader = await openConfigReader(await createOptions('read'));
    onTestFinished(() => reader.close());
    expect((await store.put('fees', 'standard', 5)).copy).toBe(COPY_APPLIED);
    expect(await store.history('fees', 'standard')).toHaveLength(1);
    await expect.poll(() => reader.get('fees', 'standard').value, SOON).toBe(5);
    const listFaults = (): unknown[] =>
      [...store.sources, ...reader.sources].flatMap(({ fault }) => fault ?? []);
    await expect.poll(listFaults, SOON).toEqual([]);
    await expect.poll(() => store.relayReport?.fault, SOON).toBeUndefined();
  });
});
