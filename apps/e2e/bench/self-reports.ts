/**
 * Measures the CPU cost of self-reports to each server process of `npm start`. A broker's figure includes
 * storing the reports of all processes.
 *
 * At the default interval the cost is smaller than the noise of an idle process. The benchmark therefore
 * compares an idle system without self-reports with one that reports every second, and scales the difference
 * to 15 s.
 *
 * usage: npm run bench -- self-reports [seconds of warm-up and of measurement, default 30]
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { launch } from '../src/launcher.ts';
import { appOf, cpuMsOf } from '../src/process-usage.ts';

const MEASURED_INTERVAL_MS = 1_000;
const DEFAULT_INTERVAL_MS = 15_000;
const TARGET_PERCENT = 1;
const durationMs = Number(process.argv[2] ?? 30) * 1_000;

/** By app: the percentage of a core that its busiest process uses. */
async function measure(intervalMs: number): Promise<Map<string, number>> {
  process.env['RINGWATCH_SELF_REPORT_INTERVAL_MS'] = String(intervalMs);
  const system = await launch('--brokers', '3', '--demo', '0');
  try {
    const pids = (await system.children()).filter((pid) => appOf(pid) !== 'agent');
    await sleep(durationMs);
    const [before, startMs] = [pids.map(cpuMsOf), performance.now()];
    await sleep(durationMs);
    const percents = new Map<string, number>();
    for (const [i, pid] of pids.entries()) {
      const percent = (100 * (cpuMsOf(pid) - (before[i] as number))) / (performance.now() - startMs);
      percents.set(appOf(pid), Math.max(percent, percents.get(appOf(pid)) ?? 0));
    }
    return percents;
  } finally {
    await system.stop();
  }
}

const round = (value: number): number => Math.round(value * 1_000) / 1_000;
const idle = await measure(0);
for (const [name, percent] of await measure(MEASURED_INTERVAL_MS)) {
  const off = idle.get(name) ?? Number.NaN;
  const value = round(((percent - off) * MEASURED_INTERVAL_MS) / DEFAULT_INTERVAL_MS);
  const more = { against: TARGET_PERCENT, off: round(off), everySecond: round(percent) };
  console.log(JSON.stringify({ bench: 'self-reports', name, value, unit: '% of a core', ...more }));
}
