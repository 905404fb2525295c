/**
 * Measures the idle footprint of `npm start` with three brokers and with one, with this machine as the only
 * host: the memory of each process, the total including the launcher, and the agent's CPU share at one report
 * a second.
 *
 * Memory is RSS, as `ps` and `top` show it; `private` excludes shared pages. The total is printed both as a
 * plain sum and with shared pages (such as Node's code) counted once, using the largest shared size of any
 * process.
 *
 * usage: npm run bench -- memory [seconds of idle time and of measurement, default 20]
 */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { launch } from '../src/launcher.ts';
import { appOf, cpuMsOf } from './process-usage.ts';

/** Memory targets in MB, per process and in total, by number of brokers. */
const TARGETS: Readonly<Record<number, Readonly<Record<string, number>>>> = {
  3: { agent: 75, broker: 140, all: 720 },
  1: { agent: 75, broker: 115, all: 450 },
};
const seconds = Number(process.argv[2] ?? 20);

interface Memory {
  readonly rss: number;
  readonly shared: number;
}

/** Memory of a process, MB. */
function memoryOf(pid: number): Memory {
  const text = readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8');
  const mb = (field: string): number =>
    Number(new RegExp(`^${field}:\\s+(\\d+) kB`, 'm').exec(text)?.[1]) / 1_024;
  return { rss: mb('Rss'), shared: mb('Shared_Clean') + mb('Shared_Dirty') };
}

function against(target: number, value: number): object {
  return { against: target, ratio: Math.round((value / target) * 1_000) / 1_000 };
}

function report(name: string, value: number, unit: string, more: object = {}): void {
  console.log(JSON.stringify({ bench: 'memory', name, value: Math.round(value * 100) / 100, unit, ...more }));
}

for (const brokers of [3, 1]) await measure(brokers);
process.exit(0);

async function measure(brokers: number): Promise<void> {
  const targets = TARGETS[brokers] ?? {};
  const system = await launch('--brokers', String(brokers));
  const apps = await system.children();
  const agent = apps.find((pid) => appOf(pid) === 'agent') as number;
  const tell = (
    name: string,
    value: number,
    unit = 'MB',
    target = targets[name],
    more: object = {},
  ): void => {
    const beside = target === undefined ? {} : against(target, value);
    report(`${name}, brokers: ${brokers}`, value, unit, { ...beside, ...more });
  };
  await sleep(seconds * 1_000);
  const all: Memory[] = [...apps, ...(await system.wrappers())].map((pid) => {
    const memory = memoryOf(pid);
    const name = appOf(pid);
    tell(name, memory.rss, 'MB', targets[name], { private: Math.round(memory.rss - memory.shared) });
    return memory;
  });
  const unshared = sum(all.map(({ rss, shared }) => rss - shared));
  tell('all', sum(all.map(({ rss }) => rss)));
  tell('all, shared memory once', unshared + Math.max(...all.map(({ shared }) => shared)));
  const usedMs = cpuMsOf(agent);
  const fromMs = performance.now();
  await sleep(seconds * 1_000);
  const share = ((cpuMsOf(agent) - usedMs) / (performance.now() - fromMs)) * 100;
  tell('agent, cpu', share, '% of a core', 0.5);
  await system.stop();
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
