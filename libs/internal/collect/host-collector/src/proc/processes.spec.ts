import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { FakeClock } from '@ringwatch/kernel/fake';
import { selectedValues, writeTree } from '../fixture-tree.suite.ts';
import { processSource } from './processes.ts';

/** A process of 10 resident pages. */
const stat = (pid: number, name: string, ticks: number, start = 1, flags = 0): Record<string, string> => ({
  [`${pid}/stat`]: `${pid} (${name}) S 1 1 1 0 0 ${flags} 0 0 0 0 ${ticks} 7 0 0 0 0 1 0 ${start} 5 10 0\n`,
});

test('processes are summed by name, whatever the name contains and although ids are reused', async () => {
  const clock = new FakeClock();
  const tree = (ticks: number): Record<string, string> => ({
    ...stat(1, 'nginx', ticks),
    ...stat(2, 'nginx', ticks),
    ...stat(3, 'a) S "b\n', ticks),
    ...stat(4, `kworker/0:${ticks}-events`, ticks, 1, 0x20_00_00),
    '6/comm': 'exited',
  });
  const proc = writeTree({ ...tree(100), ...stat(5, 'cron', 5_000) });
  const source = processSource(proc, clock);
  await source.read();
  await clock.advance(10_000);
  writeTree({ ...tree(600), ...stat(5, 'cron', 93, 50) }, proc);
  expect(selectedValues(await source.read())).toMatchObject({
    'process_group_cpu_ratio{name="nginx"}': 1,
    'process_group_cpu_ratio{name="a) S \\"b?"}': 0.5,
    'process_group_cpu_ratio{name="kworker"}': 0.5,
    'process_group_cpu_ratio{name="cron"}': 0.1,
    'process_group_resident_bytes{name="nginx"}': 20 * Number(execFileSync('getconf', ['PAGESIZE'])),
  });
});

test('of 300 names at most 15 are reported, and a new name must appear in two readings', async () => {
  const clock = new FakeClock();
  const proc = writeTree({});
  for (let pid = 1; pid <= 300; pid++) writeTree(stat(pid, `p${pid}`, pid), proc);
  const source = processSource(proc, clock);
  const read = async (): Promise<string[]> => {
    await clock.advance(10_000);
    return Object.keys(selectedValues(await source.read()));
  };
  expect(await read()).toHaveLength(2 * 15);
  writeTree(stat(301, 'new', 900, 2), proc);
  expect(await read()).not.toContain('process_group_cpu_ratio{name="new"}');
  writeTree(stat(301, 'new', 1_800, 2), proc);
  expect(await read()).toContain('process_group_cpu_ratio{name="new"}');
});

test('processes that are named MainThread keep their sum, and are also summed by program', async () => {
  const clock = new FakeClock();
  const tree = (ticks: number): Record<string, string> => ({
    ...stat(1, 'MainThread', ticks),
    ...stat(2, 'MainThread', ticks),
    ...stat(3, 'MainThread', ticks),
    ...stat(4, 'nginx', ticks),
    '1/cmdline': 'node\0/srv/shop/main.js\0',
    '2/cmdline': 'node\0/srv/shop/main.js\0',
    '3/cmdline': 'node\0mailer.js\0',
    '4/cmdline': 'nginx\0',
  });
  const proc = writeTree(tree(100));
  const source = processSource(proc, clock);
  await source.read();
  await clock.advance(10_000);
  writeTree(tree(600), proc);
  const cpu = Object.entries(selectedValues(await source.read())).filter(([key]) => key.includes('_cpu_'));
  expect(Object.fromEntries(cpu)).toEqual({
    'process_group_cpu_ratio{name="MainThread"}': 1.5,
    'process_group_cpu_ratio{name="nginx"}': 0.5,
    'process_group_program_cpu_ratio{name="MainThread",program="node shop/main.js"}': 1,
    'process_group_program_cpu_ratio{name="MainThread",program="node mailer.js"}': 0.5,
  });
});
