/**
 * Real faults of file systems and a link, in namespaces that a real agent measures through `--host-root`.
 * Three brokers evaluate the built-in rules, and restart two hours later without the agent.
 */
import { execFile, spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { editableDocument } from '@ringwatch/alerting';
import { ChildApp } from '@ringwatch/testing';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { configure } from '../../chaos/configuration.ts';
import { appMain } from '../../system.ts';
import { shiftedClockEnv } from '../../upgrade/fixture.ts';
import { listRules, type ApiRule } from '../alert-history.ts';
import { IncidentSystem } from '../incident-system.ts';

const CAN_MOUNT = process.getuid?.() === 0 && existsSync('/dev/loop-control');
const WAIT = { timeout: 150_000, interval: 500 };
const HOUR_MS = 3_600_000;
/** The agent reads a link every 10 s. */
const LINK_STATE_MS = 11_000;
/** The kernel frees the loop devices with the mount namespace. */
const MACHINE = `set -e
  mount -t sysfs sysfs /sys
  mount -t tmpfs tmpfs /mnt
  for name in full inodes archive; do
    truncate -s 8M /mnt/$name.img
    mkfs.ext4 -q -N 64 /mnt/$name.img
    mkdir /mnt/$name
    mount -o loop /mnt/$name.img /mnt/$name
  done
  mount -o remount,ro /mnt/archive
  ip link add eth0 type veth peer name switch0
  ip link set eth0 up
  ip link set switch0 up
  echo ready
  exec cat`;

const FULL = 'HostDiskNearlyFull /mnt/full';
const READ_ONLY = 'HostFilesystemBecameReadOnly /mnt/full';
const FLAPPING = 'HostLinkFlapping eth0';
const INODES = 'HostInodesNearlyExhausted /mnt/inodes';

const system = new IncidentSystem();
let machine: ChildProcessWithoutNullStreams;
let agent: ChildApp;

function onMachine(script: string): Promise<unknown> {
  const namespaces = [`--target=${machine.pid}`, '--mount', '--net'];
  const processes = `--pid=/proc/${machine.pid}/ns/pid_for_children`;
  return promisify(execFile)('nsenter', [...namespaces, processes, 'sh', '-c', script]);
}

async function startAgent(): Promise<void> {
  const args = ['--http-port=0', '--host-id=db-1', `--data-dir=${join(system.folder, 'agent')}`];
  const brokers = system.cluster.brokers.map(({ grpc }) => `--brokers=${grpc}`);
  const root = `--host-root=/proc/${machine.pid}/root`;
  agent = await ChildApp.start({ main: appMain('agent'), args: [...args, ...brokers, root] });
}

/** The firing alerts about the planted faults, by name and subject. The real machine may have its own. */
async function findFiring(): Promise<Map<string, ApiRule['alerts'][number]>> {
  const alerts = (await listRules(`${system.gateway.http}/prometheus`)).flatMap((rule) => rule.alerts);
  const named = alerts.map((alert) => {
    const { alertname, mountpoint, device = '' } = alert.labels;
    return [`${alertname} ${mountpoint ?? device}`.trim(), alert] as const;
  });
  const isPlanted = (name: string): boolean => /^HostOffline$| \/mnt\/| eth0$/.test(name);
  return new Map(named.filter(([name, { state }]) => state === 'firing' && isPlanted(name)));
}

const listFiring = async (): Promise<string[]> => [...(await findFiring()).keys()].sort();

async function listWithoutData(): Promise<string[]> {
  const held = [...(await findFiring())].filter(([, { annotations }]) => 'data_missing' in annotations);
  return held.map(([name]) => name).sort();
}

const listResolved = (): string[] =>
  system.titlesAt('slack').flatMap((title) => /RESOLVED.*\] (Host\w+)/.exec(title)?.[1] ?? []);

describe.runIf(CAN_MOUNT)('the built-in alerts of a host', () => {
  beforeAll(async () => {
    const namespaces = ['--mount', '--net', '--pid', '--kill-child', '--mount-proc'];
    machine = spawn('unshare', [...namespaces, 'sh', '-c', MACHINE]);
    machine.stderr.pipe(process.stderr);
    await once(machine.stdout, 'data');
    await system.listen();
    system.writeReceivers([{ name: 'slack', type: 'slack', group_wait: '0s', group_interval: '0s' }]);
    await system.start('--rule-interval-ms=2000');
    for (const key of ['HostDiskNearlyFull', 'HostInodesNearlyExhausted']) {
      const edited = { ...editableDocument(key, undefined), forMs: 1_000, keepFiringForMs: 0 };
      await configure(system.configSync, `alert-rules/${key}`, edited);
    }
    await startAgent();
  }, WAIT.timeout);

  afterAll(async () => {
    vi.unstubAllEnvs();
    await system.close();
    machine.stdin.end();
  });

  test('fire for a full disk, exhausted inodes and a flapping link', WAIT, async () => {
    await onMachine('cat /dev/zero > /mnt/full/a; cd /mnt/inodes; touch $(seq 200); sync -f /mnt/full');
    while (!(await listFiring()).includes(FLAPPING))
      for (const state of ['down', 'up']) {
        await onMachine(`ip link set switch0 ${state}`);
        await delay(LINK_STATE_MS);
      }
    await expect.poll(listFiring, WAIT).toEqual([FULL, INODES, FLAPPING]);
    const link = `${system.gateway.http}/hosts/db-1?range=1h&amp;chart=inodes|Host page`;
    await expect.poll(() => JSON.stringify(system.postedTo('slack')), WAIT).toContain(link);
  });

  test('resolve for free inodes, but not for a full disk that becomes read-only', WAIT, async () => {
    await onMachine('rm /mnt/inodes/[0-9]*; mount -o remount,ro /mnt/full');
    await expect.poll(listFiring, WAIT).toEqual([FULL, READ_ONLY, FLAPPING]);
    await expect.poll(listResolved, WAIT).toEqual(['HostInodesNearlyExhausted']);
  });

  test('are held while the host is offline, after a restart of all brokers', WAIT, async () => {
    await agent.stop();
    await Promise.all(system.cluster.brokers.map((broker) => broker.stop()));
    for (const [name, value] of Object.entries(shiftedClockEnv(Date.now() + 2 * HOUR_MS)))
      vi.stubEnv(name, value);
    await Promise.all(system.cluster.brokers.map((_, index) => system.cluster.restart(index)));
    await expect.poll(listFiring, WAIT).toEqual([FULL, READ_ONLY, FLAPPING, 'HostOffline']);
    await expect.poll(listWithoutData, WAIT).toEqual([FULL, READ_ONLY, FLAPPING]);
  });

  test('keep firing for the read-only disk after the host has returned', WAIT, async () => {
    await startAgent();
    await expect.poll(listWithoutData, WAIT).toEqual([]);
    expect(await listFiring()).toEqual([FULL, READ_ONLY, FLAPPING]);
    await expect.poll(listResolved, WAIT).toEqual(['HostInodesNearlyExhausted', 'HostOffline']);
  });

  test('resolve when the host is retired', WAIT, async () => {
    await agent.stop();
    await system.cli('hosts', 'retire', 'db-1');
    await expect.poll(listFiring, WAIT).toEqual([]);
  });
});
