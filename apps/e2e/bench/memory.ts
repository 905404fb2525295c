/**
 * Measures the idle footprint of `npm start` with three brokers and with one, with this machine as the only
 * host: the memory of each process, the total including the launcher, and the agent's CPU share at one report
 * a second.
 *
 * Memory is RSS, as `ps` and `top` show it; `private` excludes shared pages. The total is printed both as a
 * plain sum and with shared pages (such as Node's code) counted once, using the largest shared size of any
 * process.
 *
 * It then compares the agent with node exporter. The argument `agent` runs only that part, in a minute.
 *
 * usage: npm run bench -- memory [agent | seconds of idle time and of measurement, default 20]
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { launch } from '../src/launcher.ts';
import { measureFootprints } from './agent-footprint.ts';
import { appOf, cpuMsOf, memoryOf, type Memory } from '../src/process-usage.ts';

const AGENT_MB = 80;
/** Memory targets in MB, per process and in total, by number of brokers. */
const TARGETS: Readonly<Record<number, Readonly<Record<string, number>>>> = {
  3: { agent: AGENT_MB, broker: 140, all: 720 },
  1: { agent: AGENT_MB, broker: 115, all: 450 },
};
const seconds = Number(process.argv[2] ?? 20);

function against(target: number, value: number): object {
  return { against: Math.round(target * 100) / 100, ratio: Math.round((value / target) * 1_000) / 1_000 };
}

function report(name: string, value: number, unit: string, more: object = {}): void {
  console.log(JSON.stringify({ bench: 'memory', name, value: Math.round(value * 100) / 100, unit, ...more }));
}

if (process.argv[2] !== 'agent') for (const brokers of [3, 1]) await measure(brokers);
await compareWithNodeExporter();
process.exit(0);

async function compareWithNodeExporter(): Promise<void> {
  const { agent, exporter } = await measureFootprints();
  const { version, series } = exporter;
  report('node exporter', exporter.rss, 'MB', { version, series });
  report('node exporter, cpu', exporter.cpu, '% of a core');
  report('agent, all sources', agent.rss, 'MB', { ...against(AGENT_MB, agent.rss), series: agent.series });
  report('agent, all sources, cpu', agent.cpu, '% of a core', against(exporter.cpu, agent.cpu));
}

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
  tell('agent, cpu', share, '% of a core');
  await system.stop();
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
