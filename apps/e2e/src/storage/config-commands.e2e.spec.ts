/** `ringwatch config` against config-sync, on real Consul and on the embedded Consul. */
// @module-tag consul
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { execPath } from 'node:process';
import { promisify } from 'node:util';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { startConsul, type Server } from '../../../../tools/services/index.mjs';
import { appMain } from '../system.ts';

/** More than one transaction holds. */
const TABLES = 40;
const START_TIMEOUT_MS = 120_000;

type Sync = Pick<ChildApp, 'http'>;

/** Starts a proxy to `sync` that runs `interfere` before it forwards an apply request. */
async function beforeApply(sync: Sync | undefined, interfere: () => Promise<unknown>): Promise<Sync> {
  const proxy = createServer((incoming, outgoing) => {
    const { url, method, headers } = incoming;
    const forward = (): void => {
      const upstream = request(`${sync?.http}${url}`, { method, headers }, (response) =>
        response.pipe(outgoing.writeHead(response.statusCode ?? 502, response.headers)),
      );
      incoming.pipe(upstream.on('error', () => outgoing.destroy()));
    };
    if (url === '/api/v1/apply') interfere().then(forward, () => outgoing.destroy());
    else forward();
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => proxy[Symbol.asyncDispose]());
  return { http: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}` };
}

/** The contract suites of `config-store` run the same writes on both Consuls. */
const KINDS = process.env['FULL_TESTS'] === 'true' ? ['real', 'embedded'] : ['embedded'];

describe.each(KINDS)('on the %s Consul', (kind) => {
  const root = mkdtempSync(join(tmpdir(), 'ringwatch-config-'));
  const servers: Server[] = [];
  let [source, target]: ChildApp[] = [];

  async function startSync(name: string): Promise<ChildApp> {
    const args = ['--http-port', '0', '--grpc-port', '0', '--data-dir', join(root, name)];
    if (kind === 'real') {
      const consul = await startConsul();
      if (consul.reason !== undefined) throw new Error(consul.reason);
      servers.push(consul);
      args.push('--consul-url', consul.url);
    }
    return ChildApp.start({ main: appMain('config-sync'), args });
  }

  async function config(sync: Sync | undefined, ...words: readonly string[]): Promise<string> {
    const args = [appMain('cli'), 'config', ...words, '--config-sync', sync?.http ?? ''];
    return promisify(execFile)(execPath, args, { cwd: root }).then(
      ({ stdout }) => stdout,
      ({ code, stdout, stderr }: { code: number; stdout: string; stderr: string }) => {
        throw new Error(`exit ${code}: ${stdout}${stderr}`);
      },
    );
  }

  function write(path: string, value: object | string): void {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), typeof value === 'string' ? value : JSON.stringify(value));
  }

  function filesOf(folder: string): string[][] {
    return readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.json'))
      .sort()
      .map((name) => [name, readFileSync(join(root, folder, name), 'utf8')]);
  }

  beforeAll(async () => {
    [source, target] = await Promise.all([startSync('source'), startSync('target')]);
    write('seed/brokers/settings.yaml', 'intervalMs: 2000');
    write('seed/query-storages/1.json', { type: 'influxdb', address: source.http });
    for (let i = 0; i < TABLES; i++)
      write(`seed/query-routes/db.t${i}.json`, { storageID: '1', db: 'größe' });
    await config(source, 'apply', 'seed');
  }, START_TIMEOUT_MS);

  afterAll(async () => {
    await stopAll();
    for (const server of servers) await server.stop();
    rmSync(root, { recursive: true, force: true });
  });

  test('an empty system reproduces an export, and a second apply writes nothing', async () => {
    await config(source, 'export', 'first');
    expect(await config(target, 'apply', 'first')).toContain(`${TABLES + 2} created`);
    await config(target, 'export', 'second');
    expect(filesOf('first')).toHaveLength(TABLES + 2);
    expect(filesOf('second')).toEqual(filesOf('first'));
    const versions = await config(target, 'list');
    expect(await config(target, 'apply', 'second', '--prune')).toContain(`${TABLES + 2} unchanged`);
    expect(await config(target, 'list')).toBe(versions);
  });

  test('apply reports every invalid file and writes nothing', async () => {
    write('bad/feature-flags/good.json', { enabled: true });
    write('bad/feature-flags/syntax.json', '{"enabled": true,}');
    write('bad/feature-flags/type.json', { enabled: 'yes' });
    write('bad/query-routes/lost.json', { storageID: 'nowhere', db: 'a' });
    await expect(config(source, 'apply', 'bad')).rejects.toThrow(
      /exit 1: .*syntax.json: .*trailing comma\n.*type.json: enabled: .*\n.*lost.json: .*nowhere/,
    );
    await expect(config(source, 'get', 'feature-flags/good')).rejects.toThrow('exit 1');
  });

  test('apply fails and keeps a document that another client wrote after the plan', async () => {
    const id = 'feature-flags/raced';
    write(`raced/${id}.json`, { enabled: true });
    const proxy = await beforeApply(source, () => config(source, 'put', id, '--value', 'enabled: false'));
    await expect(config(proxy, 'apply', 'raced')).rejects.toThrow(
      /exit 1: .*apply failed: .*feature-flags\/raced.*ringwatch config diff/,
    );
    expect(JSON.parse(await config(source, 'get', id))).toEqual({ enabled: false });
  });

  test('a large prune needs --force, and a rollback undoes a deletion', async () => {
    write('few/query-routes/.gitkeep', '');
    await expect(config(source, 'apply', 'few', '--prune')).rejects.toThrow('force');
    const pruned = await config(source, 'apply', 'few', '--prune', '--force', '--reason', 'tidy \u202E up');
    expect(pruned).toContain(`${TABLES} deleted`);
    await config(source, 'rollback', 'query-routes/db.t1');
    expect(await config(source, 'diff', 'query-routes/db.t1')).toContain('+ db: "größe"');
    expect(await config(source, 'history', 'query-routes/db.t1')).toMatch(/delete +tidy \\u202e up/);
  });
});
