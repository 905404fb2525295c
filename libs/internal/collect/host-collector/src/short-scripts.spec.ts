/** The whole collector, on a fake `/proc` and clock. */
import { rmSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { FakeClock, MemoryLogger } from '@ringwatch/kernel/fake';
import { expect, onTestFinished, test } from 'vitest';
import { writeTree } from './fixture-tree.suite.ts';
import { HostCollector } from './host-collector.ts';

const DURATIONS = [25, 35, 15, 15, 60, 16, 45, 15, 19, 30];
const PERIOD_SECONDS = 10;
const SHELL_PID = 2;

interface Script {
  readonly name: string;
  readonly start: number;
  readonly end: number;
}

function scheduleScripts(firstSecond: number): Script[] {
  let end = firstSecond;
  return DURATIONS.map((seconds, i) => {
    end += seconds;
    return { name: `job${i}.py`, start: end - seconds, end };
  });
}

/** A shell runs the scripts one after the other. Each uses a core, and less memory than the database. */
function writeProc(root: string, scripts: readonly Script[], second: number): void {
  const write = (pid: number, command: string, start: number, times: string, pages: number): void => {
    const words = command.split(' ');
    const parent = Math.min(pid - 1, SHELL_PID);
    const counts = `0 0 0 0 ${times} 0 0 1 0 ${start} 5 ${pages} 0`;
    const stat = `${pid} (${words[0]}) R ${parent} 1 1 0 0 0 ${counts}\n`;
    const files = { stat, cmdline: `${words.join('\0')}\0`, status: 'Uid:\t0\t0\t0\t0\n' };
    writeTree(files, `${root}/proc/${pid}`);
  };
  let reapedTicks = 0;
  for (const [i, { name, start, end }] of scripts.entries()) {
    if (second >= end) {
      rmSync(`${root}/proc/${100 + i}`, { recursive: true, force: true });
      reapedTicks += (end - start) * 100;
    } else if (second >= start) {
      write(100 + i, `python3 ${name}`, start * 100, `${(second - start) * 100} 0 0 0`, 1_000);
    }
  }
  write(1, 'postgres', 1, `${second * 10} 0 0 0`, 500_000);
  write(SHELL_PID, 'sh all.sh', 1, `0 0 ${reapedTicks} 0`, 1);
}

/** Returns the seconds at which a report lists each program. */
async function record(scripts: readonly Script[], intervalSeconds: number): Promise<Map<string, number[]>> {
  const root = writeTree({});
  onTestFinished(() => rmSync(root, { recursive: true }));
  const clock = new FakeClock();
  const collector = new HostCollector(new MemoryLogger(), root, { clock });
  const listed = new Map<string, number[]>();
  for (let second = 0; second < 420; second += intervalSeconds) {
    if (second % PERIOD_SECONDS === 0) writeProc(root, scripts, second);
    for (const [key, value] of await collector.collect()) {
      const name = /^program_cpu_ratio\{program="python3 (.+?)"/.exec(key)?.[1];
      if (name !== undefined && !Number.isNaN(value)) listed.getOrInsert(name, []).push(second);
    }
    while (collector.stuck) await setImmediate();
    await clock.advance(intervalSeconds * 1_000);
  }
  return listed;
}

test.each([12, 65, 79])('ten scripts from second %i are each listed at their time', async (first) => {
  const scripts = scheduleScripts(first);
  const listed = await record(scripts, 1);
  for (const { name, start, end } of scripts) {
    const seconds = listed.get(name) ?? [];
    expect(seconds[0]).toBeGreaterThan(start);
    expect(seconds[0]).toBeLessThanOrEqual(end);
    expect(seconds.at(-1)).toBeGreaterThanOrEqual(end);
    expect(seconds.at(-1)).toBeLessThan(end + PERIOD_SECONDS);
  }
});

test('reports at a long interval list a script only while it runs', async () => {
  const listed = await record([{ name: 'job.py', start: 100, end: 135 }], 60);
  expect([...listed]).toEqual([['job.py', [120]]]);
});
