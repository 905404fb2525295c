import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { InitialCluster } from '@ringwatch/cluster';
import { BOOTSTRAP_KEY } from '@ringwatch/config-store';
import { profileOf } from '@ringwatch/cluster/fake';
import { Consul, EmbeddedConsul, serveConsul } from '@ringwatch/consul-client';
import { MemoryLogger } from '@ringwatch/kernel/fake';
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { ConsulDirectory, type ReadinessChecks } from './consul-directory.ts';

class FailingChecks implements ReadinessChecks {
  readonly names = new Set<string>();
  readonly set = (name: string): void => void this.names.add(name);
  readonly clear = (name: string): void => void this.names.delete(name);
}

let embedded: EmbeddedConsul;
let served: Awaited<ReturnType<typeof serveConsul>>;
let directories: ConsulDirectory[];

beforeEach(async () => {
  embedded = await EmbeddedConsul.open();
  served = await serveConsul(embedded);
  directories = [];
});

afterEach(async () => {
  for (const directory of directories) await directory.close();
  await served.close();
  await embedded.close();
});

function open(logger = new MemoryLogger(), storage: { peersPath?: string } = {}): ConsulDirectory {
  const health = () => ({ status: 'critical', output: 'starting' }) as const;
  const directory = new ConsulDirectory({ consul: { url: served.url }, health, logger, ...storage });
  directories.push(directory);
  return directory;
}

const foundingOf = (clusterId: string): InitialCluster => ({
  clusterId,
  partitions: 1,
  members: [profileOf('a')],
  replicas: [['a']],
});

test('brokers discover each other before they are ready, and exclude themselves', async () => {
  const [first, second] = [open(), open()];
  first.enter(profileOf('a'), true);
  second.enter(profileOf('b'), true);
  await expect.poll(() => first.addresses).toEqual([profileOf('b').addresses.cluster]);
  await expect.poll(() => second.addresses).toEqual([profileOf('a').addresses.cluster]);
});

test('exactly one of many concurrent bootstraps succeeds', async () => {
  const all = Array.from({ length: 10 }, () => open());
  expect(await all[0]?.founding()).toBeUndefined();
  await Promise.all(all.map((directory, i) => directory.found(foundingOf(`cluster ${i}`))));
  const seen = await Promise.all(all.map((directory) => directory.founding()));
  expect(new Set(seen.map((founding) => founding?.clusterId)).size).toBe(1);
});

test('a lost bootstrap key is rewritten, and the key of another cluster causes a warning', async () => {
  const logger = new MemoryLogger();
  const directory = open(logger);
  await directory.found(foundingOf('ours'));
  void directory.keep(foundingOf('ours'));
  const consul = new Consul({ url: served.url });
  await consul.kv.delete(BOOTSTRAP_KEY);
  await expect.poll(async () => (await directory.founding())?.clusterId).toBe('ours');
  await consul.kv.put(BOOTSTRAP_KEY, JSON.stringify(foundingOf('theirs')));
  await expect.poll(() => logger.lines.map(({ level }) => level)).toEqual(['warn']);
  await consul.close();
});

test('a broker is deregistered while Consul names another cluster', async () => {
  const directory = open();
  directory.enter(profileOf('a'), true);
  const consul = new Consul({ url: served.url });
  const found = async (): Promise<number> =>
    (await consul.discovery.find('ringwatch-broker', { health: 'any' })).instances.length;
  await expect.poll(found).toBe(1);
  await consul.kv.put(BOOTSTRAP_KEY, JSON.stringify(foundingOf('theirs')));
  void directory.keep(foundingOf('ours'));
  await expect.poll(found).toBe(0);
  await consul.kv.put(BOOTSTRAP_KEY, JSON.stringify(foundingOf('ours')));
  await expect.poll(found).toBe(1);
  await consul.close();
});

test.each(['hello', 'null', '{}', '"x"'])('a bootstrap key with the value %s is invalid', async (value) => {
  await embedded.put(BOOTSTRAP_KEY, value);
  await expect(open().founding()).rejects.toMatchObject({ reason: 'founding_damaged' });
});

test.each([400, 403, 501])(
  'watches that get status %i are reported in readiness and retried',
  async (status) => {
    let isRefusing = true;
    const server = createServer((request, response) => {
      const body = request.url?.includes('/health/') ? '[]' : 'true';
      response.writeHead(isRefusing ? status : 200, {
        'content-type': 'application/json',
        'x-consul-index': '1',
      });
      response.end(body);
    }).listen(0, '127.0.0.1');
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    const consul = { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
    const [readiness, logger] = [new FailingChecks(), new MemoryLogger()];
    const directory = new ConsulDirectory({
      consul,
      health: () => ({ status: 'passing' }),
      logger,
      readiness,
    });
    directories.push(directory);
    directory.enter(profileOf('a'), false);
    void directory.keep(foundingOf('ours'));
    const checks = (): string[] => [...readiness.names].sort();
    await expect.poll(checks).toEqual(['bootstrap', 'discovery']);
    isRefusing = false;
    await expect.poll(checks).toEqual([]);
  },
);

test('a broker registers once its token becomes valid, and is degraded until then', async () => {
  let isDenying = true;
  const registered: string[] = [];
  const server = createServer(({ url = '' }, response) => {
    if (isDenying) return void response.writeHead(403).end('ACL not found');
    if (url.startsWith('/v1/agent/service/register')) registered.push(url);
    response.writeHead(200, { 'content-type': 'application/json', 'x-consul-index': '1' }).end('[]');
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const consul = { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
  const [readiness, logger] = [new FailingChecks(), new MemoryLogger()];
  const directory = new ConsulDirectory({ consul, health: () => ({ status: 'passing' }), logger, readiness });
  directories.push(directory);
  directory.enter(profileOf('a'), true);
  const checks = (): string[] => [...readiness.names].sort();
  await expect.poll(checks).toEqual(['discovery', 'registration']);
  isDenying = false;
  await expect.poll(checks).toEqual([]);
  expect(registered).toHaveLength(1);
});

test('a restarted broker knows its peers before Consul responds', async () => {
  const storage = { peersPath: join(mkdtempSync(join(tmpdir(), 'ringwatch-peers-')), 'peers.json') };
  const peer = profileOf('b');
  const first = open(undefined, storage);
  first.enter(profileOf('a'), true);
  open().enter(peer, true);
  await expect.poll(() => first.addresses).toEqual([peer.addresses.cluster]);
  await first.close();
  expect(open(undefined, storage).addresses).toEqual([peer.addresses.cluster]);
});

test('without a registration, a cluster of Consul is never named as config-sync', async () => {
  const format = (host: string, port: number) => `${host}:${port}`;
  const lastKnown = [{ url: 'http://sync:7201' }];
  expect(await open().findConfigSync(format)).toBe(new URL(served.url).host);
  expect(await open().findConfigSync(format, lastKnown)).toBe('sync:7201');
  const health = () => ({ status: 'critical', output: 'starting' }) as const;
  const consul = { url: `${served.url},http://127.0.0.1:1` };
  const directory = new ConsulDirectory({ consul, health, logger: new MemoryLogger() });
  directories.push(directory);
  expect(await directory.findConfigSync(format, lastKnown)).toBe('sync:7201');
  expect(await directory.findConfigSync(format)).toBeUndefined();
});
