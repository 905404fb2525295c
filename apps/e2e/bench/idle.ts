/**
 * The CPU and memory of the default system with 50 synthetic hosts and no open page.
 *
 * usage: npm run bench -- idle [seconds before the measurement, default 90] [seconds of it, default 30]
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { launch } from '../src/launcher.ts';
import { appOf, cpuMsOf, memoryOf } from '../src/process-usage.ts';

const warmUpMs = 1_000 * Number(process.argv[2] ?? 90);
const measuredMs = 1_000 * Number(process.argv[3] ?? 30);

interface Usage {
  readonly name: string;
  readonly cores: number;
  readonly rss: number;
  readonly shared: number;
}

function report({ name, cores, rss, shared }: Usage): void {
  const memory = { rssMb: Math.round(rss), unsharedMb: Math.round(rss - shared) };
  console.log(
    JSON.stringify({ bench: 'idle', name, value: Number(cores.toFixed(3)), unit: 'cores', ...memory }),
  );
}

const system = await launch('--demo', '50');
try {
  await sleep(warmUpMs);
  const pids = [...(await system.children()), ...(await system.wrappers())];
  const beforeMs = pids.map(cpuMsOf);
  await sleep(measuredMs);
  const all = pids.map((pid, i) => ({
    name: appOf(pid),
    cores: (cpuMsOf(pid) - (beforeMs[i] as number)) / measuredMs,
    ...memoryOf(pid),
  }));
  const total = (field: Exclude<keyof Usage, 'name'>): number =>
    all.reduce((sum, usage) => sum + usage[field], 0);
  for (const usage of all) report(usage);
  report({ name: 'all', cores: total('cores'), rss: total('rss'), shared: total('shared') });
} finally {
  await system.stop();
}
