// @module-tag redis
// @module-tag consul
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { globSync, mkdtempSync, readdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import {
  readReadmeExamples,
  askRedis,
  startConsul,
  startRedis,
  type Missing,
  type Server,
} from '../../../../tools/services/index.mjs';
import { findLibrary } from '../../../../tools/services/projects.mjs';
import { launch, stopLaunchers } from '../launcher.ts';
import { ROOT } from '../system.ts';
import { ConsumerProject } from './consumer-project.ts';
import { readLatest, sendReport } from './installed-package.ts';
import { JestProject } from './jest-project.ts';

const execute = promisify(execFile);

/** The output of each README example, by its position. Examples without output check their own claims. */
const OUTPUTS: Readonly<Record<string, Readonly<Record<number, unknown>>>> = {
  'redis-keyspace': { 0: '', 1: '' },
  'consul-client': { 0: 'Welcome', 1: "[ '8080 is passing' ]", 3: 'the report', 4: 'Welcome' },
  'hash-ring': { 0: '' },
  'config-store': { 0: '5' },
  'broker-client': { 0: expect.stringContaining('web-1 online') },
  'live-client': { 0: '' },
  contracts: { 0: '' },
  promql: { 0: '' },
  raft: { 0: '' },
  'raft-node': { 0: '' },
};
const LIBRARIES = Object.keys(OUTPUTS);

/** Passes objects between libraries, and checks the class of their errors. */
const COMBINED_PROGRAM = `
import { rejects, throws } from 'node:assert';
import { ConfigStore } from '@ringwatch/config-store';
import { EmbeddedConsul, Fault as ConsulFault } from '@ringwatch/consul-client';
import { HashRing } from '@ringwatch/hash-ring';
import { Fault } from '@ringwatch/kernel';
import { Fault as LiveFault } from '@ringwatch/live-client';
import { parse } from '@ringwatch/promql';
import { Keyspace } from '@ringwatch/redis-keyspace';
${LIBRARIES.map((library) => `import '@ringwatch/${library}';`).join('\n')}

const kv = await EmbeddedConsul.open();
const store = new ConfigStore({ kv });
await store.start();
const classes: (typeof Fault)[] = [Fault, ConsulFault, LiveFault];
for (const faultClass of classes) {
  throws(() => HashRing.of([]).ownerOf('web-1'), faultClass);
  throws(() => new Keyspace().host(''), faultClass);
  throws(() => parse('sum('), faultClass);
  await rejects(kv.put('', 'value'), faultClass);
  await rejects(store.put('brokers', 'settings', { intervalMs: -1 }), faultClass);
}
await store.close();
await kv.close();
console.log('done');
`;

const REQUIRING_PROGRAM = `
import { strictEqual } from 'node:assert';
import { createRequire } from 'node:module';
import { Fault } from '@ringwatch/kernel';
strictEqual(createRequire(import.meta.url)('@ringwatch/consul-client').Fault, Fault);
`;

/** Continues the README's example of `registerAsync`. */
const NEST_PROGRAM = `
import { NestFactory } from '@nestjs/core';
import { Consul } from '@ringwatch/consul-client';
const app = await NestFactory.createApplicationContext(AppModule, { abortOnError: false, logger: false });
checkClaim((await app.get(Consul).discovery.find('consul')).instances.length, 1);
await app.close();
`;

/** Continues the Nest example of config-store. */
const SHOP_PROGRAM = `
import { setTimeout as sleep } from 'node:timers/promises';
import { NestFactory } from '@nestjs/core';
const app = await NestFactory.createApplicationContext(AppModule, { abortOnError: false, logger: false });
await app.get(ShippingService).setFee('express', 9);
while (app.get(ShippingService).getFee('express') === undefined) await sleep(50);
checkClaim(app.get(ShippingService).getFee('express'), 9);
await app.close();
`;

const packages = mkdtempSync(join(tmpdir(), 'ringwatch-packages-'));
const folderGlobs = LIBRARIES.map((library) => `${packages}/${library}/*.tgz`);
let registryRequests: unknown[] = [];
const registry = createServer((request, response) => {
  registryRequests.push(request.url);
  response.writeHead(404).end();
});

const readmePath = (library: string): string => join(ROOT, findLibrary(ROOT, library), 'README.md');

function readInstallCommand(library: string): string {
  const command = /^npm install .*/m.exec(readFileSync(readmePath(library), 'utf8'))?.[0];
  if (command === undefined) throw new Error(`the README of ${library} has no npm install command`);
  return command.replace('/path/to/clone/dist/packages', packages);
}

const registryUrl = (): string => `http://127.0.0.1:${(registry.address() as AddressInfo).port}`;

beforeAll(async () => {
  registry.listen(0, '127.0.0.1');
  await once(registry, 'listening');
  await execute(process.execPath, ['tools/package.mjs', packages], { cwd: ROOT });
});
beforeEach(() => {
  registryRequests = [];
});
afterAll(() => void registry.close());

test('this spec covers the libraries that the README lists', () => {
  const readme = readFileSync(join(ROOT, 'README.md'), 'utf8');
  expect(readme.match(/(?<=^\| \[`@ringwatch\/)[\w-]+/gm)).toEqual(LIBRARIES);
});

test('only the public libraries have a folder, and only their dependencies are packed', () => {
  const folders = readdirSync(packages).filter((name) => !name.endsWith('.tgz'));
  expect(folders.toSorted()).toEqual(LIBRARIES.toSorted());
  expect(globSync('ringwatch-kernel-*.tgz', { cwd: packages })).toHaveLength(1);
  expect(globSync('**/ringwatch-partition-*.tgz', { cwd: packages })).toEqual([]);
});

test('the test registry receives the request for a missing ringwatch dependency', async () => {
  const project = new ConsumerProject(registryUrl());
  const install = project.runShell(`npm install --no-audit ${packages}/ringwatch-hash-ring-*.tgz`);
  await expect(install).rejects.toThrow('404');
  expect(registryRequests).toContain('/@ringwatch%2fkernel');
});

describe('a library in an empty project', () => {
  const servers: Server[] = [];
  /** The addresses of the test servers, by the addresses in the examples. */
  const addresses: Record<string, string> = {};

  function useServer(address: string, server: Server | Missing): void {
    if (server.reason !== undefined) throw new Error(server.reason);
    servers.push(server);
    addresses[address] = server.url;
  }

  beforeAll(async () => {
    useServer('redis://127.0.0.1:6379', await startRedis());
    useServer('http://127.0.0.1:8500', await startConsul());
    const system = await launch('--brokers', '1');
    const gateway = new URL(system.url).origin;
    addresses['http://127.0.0.1:7301'] = gateway;
    addresses['127.0.0.1:7102'] = /broker\s+http\S+\s+gRPC (\S+)/.exec(system.output())?.[1] ?? '';
    await sendReport(system, { hostId: 'web-1', timestamp: Date.now() / 1_000, metrics: { load1: 0.5 } });
    await readLatest({ gateway }, 'web-1');
  });
  // Two tests run the example that expects its report to be new.
  beforeEach(async () => {
    await askRedis(servers[0]!.port, 'FLUSHALL');
  });
  afterAll(() => Promise.all([stopLaunchers(), ...servers.map((server) => server.stop())]));

  test.each(Object.entries(OUTPUTS))('%s installs and runs its README examples', async (library, outputs) => {
    const project = new ConsumerProject(registryUrl());
    await project.runShell(readInstallCommand(library));
    if (library === 'redis-keyspace') await project.runShell('npm install --no-audit ioredis@6.0.0');
    const examples = readReadmeExamples(readmePath(library), addresses).filter((_, i) => i in outputs);
    expect(await project.runPrograms(examples)).toEqual(Object.values(outputs));
    expect(registryRequests).toEqual([]);
  });

  test('the README examples of all libraries compile as CommonJS and pass under Jest', async () => {
    const project = new JestProject(registryUrl());
    await project.runShell(`npm install --no-audit ${folderGlobs.join(' ')}`);
    const readExamples = (library: string): string[] => readReadmeExamples(readmePath(library), addresses);
    const examples = Object.entries(OUTPUTS).flatMap(([library, outputs]) =>
      readExamples(library).filter((_, i) => i in outputs),
    );
    const nestModule = readExamples('consul-client').find((example) => example.includes('registerAsync'));
    const setUrl = `process.env.CONSUL_URL = '${addresses['http://127.0.0.1:8500']}';`;
    const shop = [readExamples('config-store')[1], SHOP_PROGRAM].join('\n');
    const programs = [...examples, COMBINED_PROGRAM, [setUrl, nestModule, NEST_PROGRAM].join('\n'), shop];
    expect(await project.runAsTests(programs)).toBe(programs.length);
  });

  test('config-store alone runs the table-route consumer of its README', async () => {
    const project = new ConsumerProject(registryUrl());
    await project.runShell(readInstallCommand('config-store'));
    const [, , consumer] = readReadmeExamples(readmePath('config-store'), addresses);
    const program = `${consumer}
      import { setTimeout as sleep } from 'node:timers/promises';
      import { ConfigStore, RedisCopy } from '@ringwatch/config-store';
      import { Consul } from '@ringwatch/consul-client';
      const store = new ConfigStore({ kv: new Consul(consul).kv, copy: new RedisCopy({ url: redisUrl }) });
      await store.start();
      await store.put('query-storages', 's', { type: 'influxdb', address: 'http://127.0.0.3:8086' });
      await store.put('query-routes', 'cpu', { storageID: 's', db: 'first' });
      while ((await resolve('cpu')) === undefined) await sleep(50);
      console.log(await resolve('cpu'));
      process.exit(0);`;
    expect(await project.runPrograms([program])).toEqual([expect.stringContaining("host: '127.0.0.3'")]);
  });
});

test.each([
  { method: 'in one command', commands: [`npm install --no-audit ${folderGlobs.join(' ')}`] },
  { method: 'one after another', commands: [...LIBRARIES.map(readInstallCommand), 'npm ci --no-audit'] },
])('all libraries share their errors and types when installed $method', async ({ commands }) => {
  const project = new ConsumerProject(registryUrl());
  for (const command of commands) await project.runShell(command);
  expect(await project.runPrograms([COMBINED_PROGRAM])).toEqual(['done']);
  expect(await project.runPrograms([REQUIRING_PROGRAM])).toEqual(['']);
  const lockfile = readFileSync(join(project.path, 'package-lock.json'), 'utf8');
  expect(lockfile).not.toContain('/node_modules/@ringwatch/');
  expect(registryRequests).toEqual([]);
});

test('tarballs of `npm pack` install and mix with a folder', async () => {
  const project = new ConsumerProject(registryUrl());
  const workspaces = ['-w', '@ringwatch/kernel', '-w', '@ringwatch/hash-ring'];
  await execute('npm', ['pack', '--pack-destination', project.path, ...workspaces], { cwd: ROOT });
  await project.runShell('npm install --no-audit ./ringwatch-*.tgz');
  registryRequests = []; // npm prefetches the regular dependencies of these tarballs, and ignores the 404.
  await project.runShell(readInstallCommand('raft'));
  const examples = ['hash-ring', 'raft'].flatMap((library) => readReadmeExamples(readmePath(library)));
  expect(await project.runPrograms(examples)).toEqual(['', '']);
  expect(registryRequests).toEqual([]);
});
