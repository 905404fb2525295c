/** Runs the Consul 1.8.7 CLI and a plain npm `consul` client against the embedded Consul. */
import { EmbeddedConsul, serveConsul } from './index.ts';
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import Consul from 'consul';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ensureConsul, testServer } from '../../../tools/services/index.mjs';

const server = testServer('consul');
const program = server.available ? await ensureConsul() : { reason: server.reason };
const path = 'path' in program ? program.path : '';
const soon = { timeout: 15_000 };
const run = promisify(execFile);

describe.skipIf(path === '')(`consul ${program.reason ?? 'on the embedded Consul'}`, () => {
  let folder: string;
  let embedded: EmbeddedConsul;
  let served: Awaited<ReturnType<typeof serveConsul>>;
  const children = new Set<ChildProcess>();

  const begin = async (port = 0): Promise<void> => {
    embedded = await EmbeddedConsul.open({ path: join(folder, 'kv') });
    served = await serveConsul(embedded, port);
  };
  const end = async (): Promise<void> => {
    await served.close();
    await embedded.close();
  };
  const environment = (): NodeJS.ProcessEnv => ({ ...process.env, CONSUL_HTTP_ADDR: served.url });
  const consul = async (...args: readonly string[]): Promise<string> =>
    (await run(path, args, { env: environment() })).stdout.trim();
  const listSessions = async () => (await fetch(`${served.url}/v1/session/list`)).json();
  /** Starts a long-running command and collects its output. */
  const start = (...args: readonly string[]): { readonly child: ChildProcess; lines: () => string[] } => {
    const child = spawn(path, args, {
      env: environment(),
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    children.add(child);
    let text = '';
    child.stdout.on('data', (chunk: Buffer) => (text += chunk.toString()));
    return { child, lines: () => text.split('\n').filter((line) => line !== '') };
  };

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'ringwatch-consul-'));
    await begin();
  });

  afterAll(async () => {
    for (const child of children) child.kill('SIGKILL');
    await end();
    await rm(folder, { recursive: true });
  });

  test('kv put, get, export, delete and import', async () => {
    await consul('kv', 'put', '-flags=42', 'a/b', 'hello');
    await consul('kv', 'put', 'a/c', 'other');
    expect(await consul('kv', 'get', 'a/b')).toBe('hello');
    const file = join(folder, 'export.json');
    await writeFile(file, await consul('kv', 'export', 'a/'));
    await consul('kv', 'delete', '-recurse', 'a/');
    await expect(consul('kv', 'get', 'a/b')).rejects.toThrow('No key exists');
    await consul('kv', 'import', `@${file}`);
    expect(await consul('kv', 'get', '-detailed', 'a/b')).toMatch(/Flags +42[^]*Value +hello/);
  });

  test('members, info, and services in the catalog', async () => {
    expect(await consul('members')).toMatch(/alive +server/);
    expect(await consul('info')).toContain('leader = true');
    await consul('services', 'register', '-name=web', '-port=80', '-tag=blue');
    expect(await consul('catalog', 'services', '-tags')).toMatch(/^web +blue$/);
    expect(await consul('catalog', 'nodes', '-service=web')).toContain('127.0.0.1');
    await consul('services', 'deregister', '-id=web');
    expect(await consul('catalog', 'services')).toBe('');
  });

  test('each watch calls its handler for five changes, across a restart of the embedded Consul', async () => {
    const log = join(folder, 'handled-');
    const kinds = {
      key: ['-type=key', '-key=watched/a'],
      keyprefix: ['-type=keyprefix', '-prefix=watched/'],
      service: ['-type=service', '-service=db'],
      services: ['-type=services'],
      nodes: ['-type=nodes'],
      checks: ['-type=checks', '-service=db'],
    };
    for (const [kind, args] of Object.entries(kinds))
      start('watch', ...args, 'sh', '-c', `cat >> ${log}${kind}; echo >> ${log}${kind}`);
    const last = async (kind: string): Promise<string> =>
      (await readFile(`${log}${kind}`, 'utf8').catch(() => '')).trim().split('\n').at(-1) ?? '';
    await expect.poll(() => last('nodes'), soon).toContain('"Node":"ringwatch"');
    for (let change = 1; change <= 5; change++) {
      if (change === 4) {
        const port = Number(new URL(served.url).port);
        await end();
        await begin(port);
      }
      await consul('kv', 'put', 'watched/a', `value ${change}`);
      await consul('services', 'register', '-name=db', `-port=${change}`, `-tag=v${change}`);
      const check = { ID: 'db-check', Name: `check ${change}`, ServiceID: 'db', TTL: '1h' };
      await fetch(`${served.url}/v1/agent/check/register`, { method: 'PUT', body: JSON.stringify(check) });
      const value = Buffer.from(`value ${change}`).toString('base64');
      for (const kind of ['key', 'keyprefix']) await expect.poll(() => last(kind), soon).toContain(value);
      await expect.poll(() => last('service'), soon).toContain(`"Port":${change}`);
      await expect.poll(() => last('services'), soon).toContain(`v${change}`);
      await expect.poll(() => last('checks'), soon).toContain(`check ${change}`);
    }
  }, 60_000);

  test('a lock passes to the next waiter when the command of its holder exits', async () => {
    const done = join(folder, 'done');
    const first = start('lock', 'locks/hourly', `echo mine; until [ -e ${done} ]; do sleep 0.1; done`);
    await expect.poll(first.lines, soon).toContain('mine');
    const second = start('lock', 'locks/hourly', 'echo mine');
    await expect.poll(listSessions, soon).toHaveLength(2);
    expect(second.lines()).toEqual([]);
    await writeFile(done, '');
    await expect.poll(second.lines, soon).toContain('mine');
  });

  test('a lock passes to the next waiter when its holder is killed', { tags: ['full'] }, async () => {
    const args = ['lock', 'locks/nightly', 'echo mine; exec sleep 60'];
    const first = start(...args);
    await expect.poll(first.lines, soon).toContain('mine');
    const second = start(...args);
    first.child.kill('SIGKILL');
    // The session expires after 15 s, and the lock delay takes another 15 s.
    await expect.poll(second.lines, { timeout: 45_000 }).toContain('mine');
  });

  test('sessions work through npm consul', async () => {
    const { hostname, port } = new URL(served.url);
    const stranger = new Consul({ host: hostname, port: Number(port) });
    const { ID } = await stranger.session.create({ ttl: '10s', lockdelay: '0s' });
    const take = (session: string): Promise<boolean> =>
      stranger.kv.set({ key: 'stranger', value: 'x', acquire: session });
    expect(await take(ID)).toBe(true);
    expect(await stranger.session.get(ID)).toMatchObject({ ID, TTL: '10s' });
    expect(await stranger.session.renew(ID)).toMatchObject([{ ID }]);
    const other = await stranger.session.create();
    expect(await take(other.ID)).not.toBe(true);
    await stranger.session.destroy(ID);
    expect(await take(other.ID)).toBe(true);
    stranger.destroy();
  });
});
