/** Commands work as soon as the launcher is ready, and during an election. */
import { execFile } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Cluster } from '@ringwatch/contracts';
import { afterEach, expect, test } from 'vitest';
import { request } from '../json-request.ts';
import { launch, stopLaunchers } from '../launcher.ts';
import { appMain } from '../system.ts';

afterEach(stopLaunchers);

/** @throws if a command fails. */
async function runCommands(broker: string, gateway: string): Promise<void> {
  const commands = [
    ['silence', 'add', 'alertname=HostOffline', '-c', 'upgrade', '--gateway', gateway],
    ['store', 'backup', mkdtempSync(join(tmpdir(), 'ringwatch-backup-'))],
    ['moves', 'pause'],
  ];
  const cli = [appMain('cli'), '--broker', broker];
  await Promise.all(commands.map((words) => promisify(execFile)(process.execPath, [...cli, ...words])));
}

test('a single broker is ready with the launcher, and stays single after a restart', async () => {
  const first = await launch('--brokers', '1');
  expect(await request(`${first.url}api/v1/hosts`)).toMatchObject({ partial: false });
  await runCommands(first.broker, first.url);
  await first.stop();
  const second = await launch('--data', first.data);
  await runCommands(second.broker, second.url);
  expect(second.output()).not.toContain('broker-2');
});

test('commands outlast the election after the leader is killed', async () => {
  const system = await launch();
  const { leader, members } = (await request(`${system.broker}/api/v1/cluster`)) as Cluster;
  const leading = members.find(({ id }) => id === leader)?.addresses['http'];
  const surviving = members.find(({ id }) => id !== leader)?.addresses['http'];
  const pid = new RegExp(`${leading} .* process (\\d+)`).exec(system.output())?.[1];
  process.kill(Number(pid), 'SIGKILL');
  await runCommands(`http://${surviving}`, system.url);
  expect(await request(`${system.url}api/v1/silences`)).toMatchObject({ silences: [{ comment: 'upgrade' }] });
});
