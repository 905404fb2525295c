import { describe, expect, test } from 'vitest';
import { BUILT_IN_RULES, builtInRule } from '../built-in-rules.ts';
import { documentOf, ruleOf } from '../rule-document.ts';
import { stateOf } from '../rule-state.ts';
import type { Rule } from '../rule.ts';
import { HostBench, type Sample } from './host-bench.suite.ts';
import { Machine, type MachineKind } from './host-model.suite.ts';
import { LISTED_HOSTS_MAX } from './top-consumers.ts';

const MINUTE = 60_000;
const DISK = 'HostDiskNearlyFull';
const KINDS: readonly MachineKind[] = ['agent', 'failing exporter', 'silent exporter'];

const statesOf = (hosts: HostBench, key: string): string[] => hosts.active(key).map(stateOf);

function fullDisk(kind: MachineKind, rules: readonly (string | Rule)[]): [Machine, HostBench] {
  const machine = new Machine('db-1', kind);
  machine.isFull = true;
  return [machine, new HostBench(rules, () => machine.read())];
}

describe('a host that dies', () => {
  test.each(KINDS)('does not fire its pending alert (%s)', async (kind) => {
    const [machine, hosts] = fullDisk(kind, ['HostOffline', DISK]);
    machine.isFull = false;
    await hosts.run(10 * MINUTE);
    machine.isFull = true;
    while (hosts.active(DISK).length === 0) await hosts.run(1);
    machine.setAlive(false);
    await hosts.run(8 * MINUTE);
    expect(hosts.bench.sent.filter(({ labels }) => labels['alertname'] === DISK)).toEqual([]);
  });

  test("holds a user's copy of the rule too", async () => {
    const own = ruleOf('Own', documentOf({ ...builtInRule(DISK)!, name: 'Own', key: 'Own' }), {
      builtIn: BUILT_IN_RULES,
    });
    const [machine, hosts] = fullDisk('agent', ['HostOffline', DISK, own]);
    await hosts.run(4 * MINUTE);
    expect(Object.keys(hosts.active('Own')[0]?.annotations ?? {})).toEqual(['summary', 'description']);
    machine.setAlive(false);
    await hosts.run(7 * MINUTE);
    expect(hosts.active('Own')).toMatchObject([{ annotations: { data_missing: expect.any(String) } }]);
    expect(statesOf(hosts, DISK)).toEqual(['firing']);
  });

  test('holds its alerts although HostOffline is disabled', async () => {
    const [machine, hosts] = fullDisk('agent', [DISK]);
    await hosts.run(4 * MINUTE);
    machine.setAlive(false);
    await hosts.run(7 * MINUTE);
    expect(statesOf(hosts, DISK)).toEqual(['firing']);
  });

  test('keeps the alert of a target that was down before', async () => {
    const machine = new Machine('db-1', 'agent');
    const target: Sample = [{ __name__: 'up', job: 'sql', instance: 'db-1:9104' }, 0];
    const hosts = new HostBench(['HostOffline', 'RingwatchTargetDown'], () => [
      ...machine.read(),
      ...(machine.isAlive ? [target] : []),
    ]);
    await hosts.run(2 * MINUTE);
    machine.setAlive(false);
    await hosts.run(7 * MINUTE);
    expect(hosts.active('RingwatchTargetDown')).toMatchObject([
      { annotations: { data_missing: expect.stringContaining('has stopped reporting') } },
    ]);
  });
});

describe('a check', () => {
  const key = 'CheckFailing';
  const labels = { __name__: 'probe_success', job: 'checks', instance: 'https://shop.example' };

  async function runCheck(failures: number, checks: number): Promise<HostBench> {
    let count = 0;
    const hosts = new HostBench([key], () => [[labels, Number(count++ % checks >= failures)]]);
    await hosts.run(15 * MINUTE);
    return hosts;
  }

  test.each([
    [1, 2],
    [3, 4],
    [7, 8],
    [12, 16],
  ])('that fails %i times of %i has one lasting alert', async (failures, checks) => {
    const hosts = await runCheck(failures, checks);
    expect(statesOf(hosts, key)).toEqual(['firing']);
    expect(hosts.bench.sent.filter(({ isResolved }) => isResolved)).toEqual([]);
  });

  test.each([
    [1, 6],
    [3, 16],
  ])('that fails %i times of %i has no alert', async (failures, checks) => {
    expect((await runCheck(failures, checks)).bench.sent).toEqual([]);
  });
});

test.each(KINDS)('the alerts of a retired host do not keep firing (%s)', async (kind) => {
  const [machine, hosts] = fullDisk(kind, ['HostOffline', DISK]);
  await hosts.run(4 * MINUTE);
  if (kind !== 'agent') {
    machine.setAlive(false);
    await hosts.run(7 * MINUTE);
  }
  expect(statesOf(hosts, DISK)).toEqual(['firing']);
  hosts.retired.add(machine.id);
  await hosts.run(MINUTE + 15_000);
  expect(statesOf(hosts, DISK)).toEqual([]);
});

test('a mount that has always been read-only raises no alert', async () => {
  const [machine, hosts] = fullDisk('agent', [DISK, 'HostFilesystemBecameReadOnly']);
  machine.mount = 'read-only';
  await hosts.run(4 * MINUTE);
  expect(hosts.bench.sent).toEqual([]);
});

test('a failed query of a hold resolves nothing, and fails the rule', async () => {
  const key = 'HostFilesystemBecameReadOnly';
  const [machine, hosts] = fullDisk('agent', [key]);
  await hosts.run(MINUTE);
  machine.mount = 'read-only';
  await hosts.run(12 * MINUTE);
  const { samplesOf } = hosts.bench;
  hosts.bench.samplesOf = (query) =>
    query.templates.length > 0 ? samplesOf(query) : Promise.reject(new Error('timed out'));
  await hosts.run(MINUTE);
  expect(statesOf(hosts, key)).toEqual(['firing']);
  expect(hosts.bench.reasons).toEqual(['partial_result']);
});

describe("a user's rule with the key of a new built-in rule", () => {
  const key = 'HostServiceFailed';
  const defaults = { builtIn: BUILT_IN_RULES };

  test('inherits nothing', () => {
    const document = { expression: builtInRule(key)!.expression, severity: 'info' } as const;
    expect(ruleOf(key, document, defaults)).toEqual(ruleOf(key, document, { builtIn: [] }));
  });

  test('keeps the isolation if it is an edit of that rule', () => {
    expect(ruleOf(key, { ...documentOf(builtInRule(key)!), forMs: 1 }, defaults).isolation).toBe('hosts');
  });
});

describe('the annotations of a memory alert', () => {
  const key = 'HostMemoryLow';
  const MIB = 2 ** 20;

  function lowMemory(instance: string, hasPrograms = true): Sample[] {
    const of = (name: string, more = {}) => ({ __name__: name, job: 'ringwatch', instance, ...more });
    const programs: Sample[] = [
      [of('program_resident_bytes', { program: 'sshd', user: 'root' }), 8 * MIB],
      [of('program_resident_bytes', { program: 'python3 export.py', user: 'billing' }), 812 * MIB],
    ];
    return [
      [of('memory_total_bytes'), 100],
      [of('memory_available_bytes'), 5],
      [of('process_group_resident_bytes', { name: 'python3' }), 1_536 * MIB],
      ...(hasPrograms ? programs : []),
    ];
  }

  test('name the top program, or the process group of an older agent, and link to the chart', async () => {
    const hosts = new HostBench([key], () => [...lowMemory('a/b (1)"'), ...lowMemory('old', false)]);
    await hosts.run(MINUTE);
    const [current, old] = hosts.active(key);
    expect(current?.annotations['top_consumer']).toBe('python3 export.py (user billing), 812 MiB');
    expect(current?.annotations['chart_url']).toBe('/hosts/?range=1h&chart=memory&id=a%2Fb+%281%29%22');
    expect(old?.annotations['top_consumer']).toBe('python3, 1.5 GiB');
    expect(old?.annotations['chart_url']).toBe('/hosts/old?range=1h&chart=memory');
    expect(old?.labels).toEqual({ alertname: key, instance: 'old', job: 'ringwatch', severity: 'warning' });
  });

  test('cost one query for any number of hosts', async () => {
    const ids = Array.from({ length: LISTED_HOSTS_MAX + 1 }, (_, i) => `web-${i}`);
    const hosts = new HostBench([key], () => ids.flatMap((id) => lowMemory(id)));
    await hosts.run(1);
    await hosts.bench.after(100);
    expect(hosts.bench.queries).toHaveLength(2);
    expect(hosts.active(key).filter(({ annotations }) => 'top_consumer' in annotations)).toHaveLength(
      ids.length,
    );
  });
});
