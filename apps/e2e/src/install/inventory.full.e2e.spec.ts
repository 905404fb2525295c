/** The files of `ringwatch deploy` with the embedded stores. Each machine is a loopback address. */
import { execFile } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { promisify } from 'node:util';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterAll, expect, test } from 'vitest';
import { freePort } from '../../../../tools/services/index.mjs';
import { appMain, ROOT } from '../system.ts';

const TEST_MS = 240_000;
const SOON = { timeout: 60_000, interval: 1_000 };
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-inventory-'));
const network = `127.${randomInt(1, 255)}.${randomInt(1, 255)}.`;
const agentPort = await freePort();

afterAll(async () => {
  await stopAll();
  rmSync(folder, { recursive: true });
});

/** Runs the CLI with the generated variables, once they exist. */
async function ringwatch(...args: string[]): Promise<string> {
  const script = '[ ! -e deployment ] || source deployment/workstation.env; exec "$@"';
  const command = ['-c', script, 'bash', process.execPath, appMain('cli'), ...args];
  return (await promisify(execFile)('bash', command, { cwd: folder })).stdout;
}

/** @param brokers the last part of the address of each machine but m1. */
function deploy(brokers: Readonly<Record<string, number>>): Promise<string> {
  const lines = [
    'cluster: prod',
    `settings: { agent: { http-port: ${agentPort} } }`,
    'machines:',
    `  m1: { address: ${network}1, apps: [broker, gateway, config-sync, agent] }`,
    ...Object.entries(brokers).map(([name, n]) => `  ${name}: { address: ${network}${n}, apps: [broker] }`),
  ];
  writeFileSync(join(folder, 'inventory.yaml'), lines.join('\n'));
  return ringwatch('deploy', 'inventory.yaml');
}

/** Starts an app from its generated configuration, with the machine's paths moved into the test's folder. */
function start(machine: string, app: string): Promise<ChildApp> {
  const generated = join(folder, 'deployment/machines', machine);
  const text = readFileSync(join(generated, `${app}.yaml`), 'utf8')
    .replaceAll('/etc/ringwatch', generated)
    .replaceAll('/var/lib/ringwatch', join(folder, machine));
  const config = join(folder, `${machine}-${app}.yaml`);
  writeFileSync(config, text);
  const main = appMain(app === 'gateway' ? 'visualization-gateway' : app);
  return ChildApp.start({ main, args: ['--config', config] });
}

test(
  'one broker grows to three, one of which changes its address and then leaves',
  async () => {
    const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { version: string };
    for (const app of ['agent', 'broker', 'config-sync', 'visualization-gateway'])
      writeFileSync(join(folder, `ringwatch-${app}-${version}.tgz`), gzipSync(''));
    const status = (): Promise<string> => ringwatch('status');
    const health = (): Promise<string> => ringwatch('health');

    expect(await deploy({})).toContain('changed: m1');
    const [first] = await Promise.all(
      ['broker', 'config-sync', 'gateway', 'agent'].map((app) => start('m1', app)),
    );
    await expect.poll(() => ringwatch('hosts'), SOON).toMatch(/m1 +online/);
    await expect.poll(health, SOON).toContain('all is well');

    // The new brokers start first, and see only each other.
    await deploy({ m2: 2, m3: 3 });
    await first?.stop();
    const added = Promise.all([start('m2', 'broker'), start('m3', 'broker')]);
    await expect.poll(() => isListening(`${network}3`), SOON).toBe(true);
    await start('m1', 'broker');
    const [, third] = await added;
    await expect.poll(status, SOON).toMatch(/m3 +\S+\.3:7101 +active/);
    await expect.poll(health, SOON).toContain('all is well');
    expect((await status()).match(/bootstrap/g)).toHaveLength(1);

    await third.stop();
    await deploy({ m2: 2, m3: 4 });
    await start('m3', 'broker');
    await expect.poll(status, SOON).toMatch(/m3 +\S+\.4:7101 +active/);
    await expect.poll(health, SOON).toContain('all is well');

    expect(await deploy({ m2: 2 })).toContain('ringwatch leave m3');
    await ringwatch('leave', 'm3');
    await expect.poll(status, SOON).not.toMatch(/m3 .* active/);
    expect(await ringwatch('hosts')).toMatch(/m1 +online/);
  },
  TEST_MS,
);

/** Whether the broker's cluster port accepts connections. */
function isListening(host: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(7103, host, () => {
      socket.destroy();
      resolve(true);
    });
    socket.on('error', () => resolve(false));
  });
}
