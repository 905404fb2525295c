/** Credentials by name, storage discovery and the bk-monitor output, as other programs see them. */
// @module-tag redis
// @module-tag consul
import { Resolver } from 'node:dns/promises';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ChildApp, stopAll } from '@ringwatch/testing';
import Consul from 'consul';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import {
  freePort,
  startConsul,
  startRedis,
  type Missing,
  type Server,
} from '../../../../tools/services/index.mjs';
import { addressesOf, configure } from '../chaos/configuration.ts';
import { ringwatch } from '../chaos/storage-routes.ts';
import { appMain } from '../system.ts';

const SOON = { timeout: 30_000 };
const ROOT = 'bk_bkmonitorv3_enterprise_production/metadata';
const CHANNEL = 'bkmonitorv3:influxdb';
const get = async (url: string): Promise<string> => (await fetch(url)).text();

/** The contract suites of `consul-client` compare the embedded catalog with Consul's. */
const KINDS = process.env['FULL_TESTS'] === 'true' ? ['real', 'embedded'] : ['real'];

describe.each(KINDS)('with the %s Consul', (kind) => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-storages-'));
  const secrets = mkdtempSync(join(tmpdir(), 'ringwatch-secrets-'));
  const servers: Server[] = [];
  const clients: Redis[] = [];
  let main: Server;
  let east: Server;
  let consulServer: Server | undefined;
  let dnsPort: number;
  let sync: ChildApp;
  let broker: ChildApp;

  function started(server: Server | Missing): Server {
    if (server.reason !== undefined) throw new Error(server.reason);
    servers.push(server);
    return server;
  }

  function connect({ url }: Server, password: string): Redis {
    const client = new Redis(url, { password }).on('error', () => undefined);
    clients.push(client);
    return client;
  }

  const consulUrl = (): string => consulServer?.url ?? sync.http;
  const passing = async (name: string): Promise<unknown> =>
    JSON.parse(await get(`${consulUrl()}/v1/health/service/${name}?passing`));

  function start(app: string, ...flags: string[]): Promise<ChildApp> {
    const args = ['--http-port', '0', '--data-dir', join(folder, app), ...flags];
    args.push('--credentials-dir', secrets, '--redis-url', main.url.replace('//', '//:main-secret@'));
    return ChildApp.start({ main: appMain(app), args, startTimeoutMs: 60_000 });
  }

  beforeAll(async () => {
    [main, east] = [started(await startRedis()), started(await startRedis())];
    await connect(main, '').config('SET', 'requirepass', 'main-secret');
    await connect(east, '').config('SET', 'requirepass', 'east-secret');
    dnsPort = await freePort();
    if (kind === 'real') consulServer = started(await startConsul({ args: [`-dns-port=${dnsPort}`] }));
    const grpcPort = String(await freePort());
    const source = consulServer === undefined ? [] : ['--consul-url', consulServer.url];
    sync = await start(
      'config-sync',
      '--grpc-port',
      '0',
      '--storage-discovery',
      ...source,
      '--bkmonitor-root',
      ROOT,
      '--brokers',
      `127.0.0.1:${grpcPort}`,
    );
    broker = await start('broker', '--consul-url', consulUrl(), '--grpc-port', grpcPort);
  });

  afterAll(async () => {
    for (const client of clients) client.disconnect();
    await stopAll();
    await Promise.all(servers.map((server) => server.stop()));
  });

  test('two Redis servers with different passwords each store the reports of their hosts', async () => {
    const cluster = { ...addressesOf(east), credentials: 'east' };
    await expect.poll(() => configure(sync, 'storage-clusters/east', cluster), SOON).toBeUndefined();
    await configure(sync, 'routes/east', { hosts: 'east-*', storageCluster: 'east' });
    for (const { http } of [broker, sync])
      await expect
        .poll(() => get(`${http}/readyz`), SOON)
        .toMatch(/storage-clusters\/east.*east does not exist/);
    let round = 0;
    /** Sends new hosts each time, because the route may not be in force yet. */
    const hostsIn = (redis: Redis) => async (): Promise<string> => {
      for (const hostId of [`east-${++round}`, `main-${round}`]) {
        const body = JSON.stringify({
          hostId,
          timestamp: Math.floor(Date.now() / 1_000),
          metrics: { load1: 1 },
        });
        const headers = { 'content-type': 'application/json' };
        await (await fetch(`${broker.http}/api/v1/reports`, { method: 'POST', headers, body })).text();
      }
      return (await redis.zrange('monitor:hosts', '0', '-1')).join();
    };
    const SLOWLY = { ...SOON, interval: 500 };
    await expect.poll(hostsIn(connect(main, 'main-secret')), SLOWLY).toContain('main-');

    writeFileSync(join(secrets, 'east'), 'east-secret\r\n');
    const inEast = connect(east, 'east-secret');
    await expect.poll(hostsIn(inEast), SLOWLY).toMatch(/^(east-\d+,?)+$/);

    writeFileSync(join(secrets, 'east'), 'rotated-secret\n');
    await inEast.config('SET', 'requirepass', 'rotated-secret');
    await inEast.call('client', 'kill', 'type', 'normal');
    await expect.poll(hostsIn(inEast), SLOWLY).toContain(`east-${round + 1}`);
    for (const { http } of [broker, sync])
      await expect.poll(() => get(`${http}/readyz`), SOON).toContain('"status":"ready"');
    const login = ['--credentials-dir', secrets, '--credentials', 'east'];
    expect(await ringwatch(['store', 'stats', '--redis', east.url, ...login])).not.toBe('');
    expect([...broker.lines, ...sync.lines].join('\n')).not.toMatch(/(main|east|rotated)-secret\b/);
  });

  test('a program with only ioredis and consul reads the bk-monitor keys', async () => {
    const [redis, subscriber] = [connect(main, 'main-secret'), connect(main, 'main-secret')];
    const consul = new Consul({ host: '127.0.0.1', port: Number(new URL(consulUrl()).port) });
    onTestFinished(() => consul.destroy());
    const kv = async (path: string): Promise<unknown> =>
      JSON.parse((await consul.kv.get(`${ROOT}/unify-query/${path}`))?.Value ?? 'null');
    const field = async (hash: string): Promise<unknown> =>
      JSON.parse((await redis.hget(`${CHANNEL}:${hash}`, 'system.cpu')) ?? 'null');
    const messages: string[] = [];
    await subscriber.on('message', (_, payload: string) => messages.push(payload)).subscribe(CHANNEL);

    const storage = { type: 'influxdb', address: sync.http };
    const route = {
      storageID: '7',
      db: 'system',
      measurement: 'cpu',
      clusterName: 'default',
      tagsKey: ['biz'],
    };
    await configure(sync, 'query-storages/7', { ...storage, credentials: 'east' });
    await configure(sync, 'query-routes/system.cpu', route);
    await expect.poll(() => messages, SOON).toEqual(['influxdb_proxy', 'query_vm_router']);
    const proxy = {
      ...route,
      vm_rt: '',
      retention_policies: { autogen: { is_default: true, resolution: 0 } },
    };
    expect(await field('influxdb_proxy')).toEqual(proxy);
    expect(await field('query_vm_router')).toEqual({
      ...proxy,
      table_id: 'system.cpu',
      clusterName: '',
      tagsKey: [],
    });
    await expect.poll(() => kv('data/storage/7'), SOON).toEqual({ ...storage, username: '', password: '' });
    expect(await kv('version/storage')).toEqual({ time: expect.any(Number) });
    await expect.poll(() => passing('storage-7'), SOON).toHaveLength(1);

    for (const path of ['query-routes/system.cpu', 'query-storages/7']) await configure(sync, path);
    const entries = () =>
      Promise.all([field('influxdb_proxy'), field('query_vm_router'), kv('data/storage/7')]);
    await expect.poll(entries, SOON).toEqual([null, null, null]);
    await expect.poll(() => get(`${consulUrl()}/v1/agent/services`), SOON).not.toContain('storage-7');
  });

  test('a frozen storage leaves the health and DNS responses', { tags: ['full'] }, async () => {
    const resolver = new Resolver({ timeout: 1_000, tries: 1 });
    resolver.setServers([`127.0.0.1:${dnsPort}`]);
    const ports = async (): Promise<number[]> => {
      if (kind === 'embedded')
        return ((await passing('storage-east')) as { Service: { Port: number } }[]).map(
          (one) => one.Service.Port,
        );
      const records = await resolver.resolveSrv('storage-east.service.consul').catch((error: unknown) => {
        if ((error as { code?: string }).code !== 'ENOTFOUND') throw error;
        return [];
      });
      return records.map(({ port }) => port);
    };
    await expect.poll(ports, SOON).toEqual([east.port]);
    east.pause();
    onTestFinished(() => east.resume());
    // Below the TTL of 30 s, so that only a failed probe can remove the storage.
    await expect.poll(ports, { timeout: 15_000 }).toEqual([]);
  });
});
