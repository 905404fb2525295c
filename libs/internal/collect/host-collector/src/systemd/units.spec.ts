import { utimesSync } from 'node:fs';
import { expect, test } from 'vitest';
import { Fault } from '@ringwatch/kernel';
import { FakeClock, MemoryLogger } from '@ringwatch/kernel/fake';
import { NO_READING } from '../extra/extra-source.ts';
import { OPTIONAL_SOURCES, slowSources } from '../extra/slow-sources.ts';
import { SourcePoller } from '../extra/source-poller.ts';
import { selectedValues, writeTree } from '../fixture-tree.suite.ts';
import { hostPaths } from '../host-paths.ts';
import { clockSyncSource, RETRY_MS } from './clock-sync.ts';
import type { BusValue, MethodCall } from './dbus-wire.ts';
import type { Bus } from './system-bus.ts';
import { REPORTED_UNITS_MAX, REUSE_MS, unitSource } from './units.ts';

/** A service without `restarts` has been removed after the listing. */
type Unit = readonly [name: string, state: string, subState: string, restarts?: number];

class MemorySystemd implements Bus {
  units: readonly Unit[] = [];

  async call({ member, path, args = [] }: MethodCall): Promise<BusValue> {
    if (member === 'ListUnits')
      return this.units.map(([name, state, subState]) => [name, '', 'loaded', state, subState, '', name]);
    if (args[1] === 'NFailedUnits') return this.units.filter(([, state]) => state === 'failed').length;
    const restarts = this.units.find(([name]) => name === path)?.[3];
    if (restarts === undefined) throw new Fault('failed_precondition', 'UnknownObject');
    return restarts;
  }
}

function startMachine() {
  const run = writeTree({ 'systemd/units/invocation:a.service': '' });
  const clock = new FakeClock();
  const systemd = new MemorySystemd();
  const source = unitSource(run, systemd, clock);
  const read = async (...units: readonly Unit[]): Promise<Record<string, number | undefined>> => {
    systemd.units = units;
    return selectedValues(await source.read());
  };
  return { run, clock, read };
}

test('only failed units and restarted services have series of their own', async () => {
  const values = await startMachine().read(
    ['healthy.service', 'active', 'running', 0],
    ['removed.service', 'active', 'running'],
    ['flapping.service', 'active', 'running', 3],
    ['crashed.service', 'activating', 'auto-restart', 0],
    ['exhausted.service', 'failed', 'failed', 5],
    ['data.mount', 'failed', 'failed'],
    ['session-4.scope', 'failed', 'failed'],
  );
  expect(values).toEqual({
    'systemd_units{state="active"}': 3,
    'systemd_units{state="activating"}': 1,
    'systemd_units{state="deactivating"}': 0,
    'systemd_units{state="inactive"}': 0,
    'systemd_units{state="failed"}': 3,
    'systemd_unit_state{name="exhausted.service",state="failed"}': 1,
    'systemd_unit_state{name="data.mount",state="failed"}': 1,
    'systemd_service_restart_total{name="flapping.service"}': 3,
    'systemd_service_restart_total{name="crashed.service"}': 0,
    'systemd_service_restart_total{name="exhausted.service"}': 5,
  });
});

test('thousands of failed instances of a template hide no other unit', async () => {
  const instances = Array.from({ length: 2_000 }, (_, i): Unit => [
    `sshd@${i}.service`,
    'failed',
    'failed',
    0,
  ]);
  const values = await startMachine().read(...instances, ['web.service', 'failed', 'failed', 0]);
  expect(values['systemd_unit_state{name="web.service",state="failed"}']).toBe(1);
  expect(Object.keys(values)).toHaveLength(5 + REPORTED_UNITS_MAX);
});

test('the units are listed again after a start, a failure or a minute', async () => {
  const { run, clock, read } = startMachine();
  const readRestarts = async (state: string, restarts: number): Promise<number | undefined> =>
    (await read(['a.service', state, '', restarts]))['systemd_service_restart_total{name="a.service"}'];
  await readRestarts('active', 1);
  expect(await readRestarts('active', 2)).toBe(1);
  utimesSync(`${run}/systemd/units`, 1, 1);
  expect(await readRestarts('active', 2)).toBe(2);
  expect(await readRestarts('failed', 3)).toBe(3);
  await clock.advance(REUSE_MS);
  expect(await readRestarts('failed', 4)).toBe(4);
});

test.each([true, false])(
  'the clock has the status %s of timedated, except in a container',
  async (status) => {
    const bus: Bus = { call: async () => status };
    const read = (files: Record<string, string>) =>
      clockSyncSource(writeTree(files), bus, new FakeClock()).read();
    expect(selectedValues(await read({}))).toEqual({ timex_sync_status: Number(status) });
    expect(await read({ 'systemd/container': 'lxc\n' })).toBe(NO_READING);
  },
);

test('a masked timedated is called only rarely', async () => {
  const clock = new FakeClock();
  const bus: Bus = { call: () => Promise.reject(new Fault('failed_precondition', 'UnitMasked')) };
  const source = clockSyncSource(writeTree({}), bus, clock);
  await expect(source.read()).rejects.toThrow('UnitMasked');
  expect(await source.read()).toBe(NO_READING);
  await clock.advance(RETRY_MS);
  await expect(source.read()).rejects.toThrow('UnitMasked');
});

test('an unreadable source is logged once, ends no series and is not a problem of the agent', async () => {
  const clock = new FakeClock();
  const logger = new MemoryLogger();
  const root = writeTree({
    'run/systemd/system/a': '',
    'proc/mdstat/a': '',
    'sys/fs/cgroup/memory.max': '1024\n',
  });
  const names = ['clock', 'memory-limit', 'raid', 'systemd'];
  const sources = slowSources(hostPaths(root), {}, clock, logger);
  for (const name of [...names, ...names]) expect(await sources[name]?.read()).toBe(NO_READING);
  const poller = new SourcePoller(sources, clock, logger);
  await expect.poll(() => poller.poll(0)).toBeDefined();
  expect(poller.problems()).toEqual([]);
  expect(logger.lines).toMatchObject(names.map((source) => ({ level: 'warn', fields: { source } })));
});

test('every optional source can be turned off', () => {
  const paths = hostPaths(writeTree({ 'run/systemd/system/a': '' }));
  const sources = slowSources(
    paths,
    { disabledSources: OPTIONAL_SOURCES },
    new FakeClock(),
    new MemoryLogger(),
  );
  expect(Object.keys(sources)).toEqual(['uname']);
});
