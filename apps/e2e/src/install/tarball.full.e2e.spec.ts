import { existsSync, globSync, mkdtempSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ROOT } from '../system.ts';
import { awaitQuic, readLatest, sendReport, UserFolder, type RunningSystem } from './installed-package.ts';

const INSTALL_MS = 300_000;
const VERSION = /^\S+ \d+\.\d+\.\d+ \(commit ([0-9a-f]{7,}(?:-dirty)?)\)\n$/;
const RELATIVE_LINK = /(?<=\]\()(?!https?:|mailto:)[^)#\s]+(?=[)#])/g;
const newFolder = (): UserFolder => new UserFolder(mkdtempSync(join(tmpdir(), 'ringwatch-user-')));

describe('the ringwatch package', () => {
  let user: UserFolder;
  let system: RunningSystem;
  const ringwatch = (...args: string[]) => user.run('node_modules/.bin/ringwatch', ...args);
  const timestamp = Math.floor(Date.now() / 1_000);

  beforeAll(async () => {
    user = newFolder();
    await user.install(ROOT);
    system = await user.start();
  }, INSTALL_MS);
  afterAll(() => system?.stop());

  test('accepts a report and reads it back', async () => {
    await sendReport(system, { hostId: 'web-1', timestamp, metrics: { queue_depth: 17 } });
    expect(await readLatest(system, 'web-1')).toEqual({ queue_depth: 17 });
  });

  test("serves the page and this machine's metrics", async () => {
    expect(await (await fetch(system.gateway)).text()).toContain('<script type="module"');
    expect(await readLatest(system, hostname())).toHaveProperty('memory_total_bytes');
  });

  test('serves QUIC with the Deno runtime that was installed with it', async () => {
    await expect(awaitQuic(system)).resolves.toBeUndefined();
  });

  test('logs no error', () => {
    const data = join(user.path, '.ringwatch');
    const logs = readdirSync(data).filter((name) => name.endsWith('.log'));
    expect(logs).toHaveLength(6);
    for (const name of logs) expect(readFileSync(join(data, name), 'utf8')).not.toContain('"level":"error"');
  });

  test('contains every file that its pages link to', () => {
    const pages = globSync(join(user.path, 'node_modules/ringwatch/**/*.md'));
    const targets = pages.flatMap((page) => {
      const links = readFileSync(page, 'utf8').match(RELATIVE_LINK) ?? [];
      return links.map((link) => join(dirname(page), link));
    });
    expect(targets).not.toEqual([]);
    expect(targets.filter((target) => !existsSync(target))).toEqual([]);
  });

  test('contains the Helm chart', () => {
    const listChart = (root: string): string[] => globSync('docker/chart/**', { cwd: root }).toSorted();
    expect(listChart(ROOT)).toContain('docker/chart/Chart.yaml');
    expect(listChart(join(user.path, 'node_modules/ringwatch'))).toEqual(listChart(ROOT));
  });

  test('has a compressed source map of each program, and 8 MB of maps at most', () => {
    const apps = join(user.path, 'node_modules/ringwatch/apps');
    const maps = globSync(join(apps, '**/*.map{,.gz}'));
    for (const program of globSync(join(apps, '*/bundle/app.js')))
      expect(maps).toContain(`${program}.map.gz`);
    expect(maps.reduce((bytes, map) => bytes + statSync(map).size, 0)).toBeLessThan(8_000_000);
  });

  test('installs no build tool', () => {
    const installed = readdirSync(join(user.path, 'node_modules'));
    expect(installed.filter((name) => /^(nx|typescript|rolldown)/.test(name))).toEqual([]);
  });

  test('every command has --version, and /metrics and members show the same commit', async () => {
    const [, commit] = VERSION.exec(await ringwatch('--version')) ?? [];
    expect(commit).toBeDefined();
    for (const command of ['start', 'broker', 'gateway', 'config-sync', 'agent'])
      expect(VERSION.exec(await ringwatch(command, '--version'))?.[1]).toBe(commit);
    for (const url of [system.broker, system.gateway]) {
      const metrics = await (await fetch(`${url}/metrics`)).text();
      expect(metrics).toMatch(
        new RegExp(`^ringwatch_build_info\\{version="[\\d.]+",commit="${commit}".* 1$`, 'm'),
      );
    }
    const rows = async () => (await ringwatch('--broker', system.broker, 'members')).split('\n');
    await expect
      .poll(async () => (await rows()).filter((row) => row.includes(commit as string)), { timeout: 30_000 })
      .toHaveLength(3);
  });

  test('keeps its data in ./.ringwatch, and finds it there after a restart', async () => {
    await system.stop();
    expect(readdirSync(join(user.path, '.ringwatch'))).toEqual(
      expect.arrayContaining(['broker', 'broker-3']),
    );
    expect(existsSync(join(user.path, 'node_modules/ringwatch/.ringwatch'))).toBe(false);
    system = await user.start();
    expect(await readLatest(system, 'web-1')).toEqual({ queue_depth: 17 });
  });

  test('ringwatch broker passes its flags to the broker, also those that the CLI has itself', async () => {
    const refused = ringwatch('broker', '--certificates', 'x', '--http-port', 'abc');
    await expect(refused).rejects.toMatchObject({ code: 78, stderr: expect.stringContaining('--http-port') });
  });
});

test(
  'the agent is a small package of its own, without dependencies',
  async () => {
    const user = newFolder();
    const tarballBytes = await user.install(join(ROOT, 'apps/agent/bundle'));
    expect(tarballBytes).toBeLessThan(2_000_000);
    expect(readdirSync(join(user.path, 'node_modules')).filter((name) => !name.startsWith('.'))).toEqual([
      '@ringwatch',
    ]);
    expect(await user.run('npx', '--no', '--', 'ringwatch-agent', '--version')).toMatch(VERSION);
  },
  INSTALL_MS,
);
