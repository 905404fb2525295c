/**
 * CPU and resident memory of the busiest processes, summed by name, from `/proc/PID/stat` (proc_pid_stat(5)).
 * Processes that are named after their main thread are also summed by program, in series of their own.
 */
import { readdirSync } from 'node:fs';
import type { Clock } from '@ringwatch/kernel';
import { Busiest, joinReadings, type GroupUsage } from '../extra/busiest.ts';
import type { SlowSource } from '../extra/extra-source.ts';
import { ifPresent, readOnThread, readText } from '../read-text.ts';
import { CpuLedger } from './cpu-ledger.ts';
import { parseProcessStat, type ProcessStat } from './process-stat.ts';
import { isThreadName, parseProgramName } from './program-name.ts';
import type { Programs, ProcessUsage } from './programs.ts';
import { TICKS_PER_SECOND } from './stat.ts';

/** Maximum processes in one reading. */
const PROCESSES_MAX = 32_768;

/** @param allPrograms adds the series by program and user, from the same pass over the processes. */
export function processSource(proc: string, clock: Clock, allPrograms?: Programs): SlowSource {
  const busiest = new Busiest({
    cpuMetric: 'process_group_cpu_ratio',
    memoryMetric: 'process_group_resident_bytes',
    byCpu: 10,
    byMemory: 5,
  });
  const busiestPrograms = new Busiest({
    cpuMetric: 'process_group_program_cpu_ratio',
    memoryMetric: 'process_group_program_resident_bytes',
    byCpu: 5,
    byMemory: 5,
  });
  const ledger = new CpuLedger();
  let pageBytes: number | undefined;
  return {
    periodMs: 10_000,
    isCpuBound: true,
    async read() {
      pageBytes ??= pageSize();
      const startMs = clock.monotonicMs();
      const pids = listPids(proc);
      const charges = ledger.charge(await readStats(proc, pids.slice(0, PROCESSES_MAX)));
      const current = new Map<string, ProcessUsage>();
      const groups = new Map<string, GroupUsage>();
      const programs = new Map<string, GroupUsage>();
      for (const [pid, { stat, ticks, isNew }] of charges) {
        const { name } = stat;
        const cpuSeconds = ticks / TICKS_PER_SECOND;
        const bytes = stat.residentPages * pageBytes;
        current.set(pid, { stat, cpuSeconds, bytes, isNew });
        addUsage(groups, name, { labels: { name }, cpuSeconds, bytes });
        if (!isThreadName(name)) continue;
        const program = parseProgramName((await readOnThread(`${proc}/${pid}/cmdline`)) ?? '');
        if (program === undefined) continue;
        addUsage(programs, `${name} ${program}`, { labels: { name, program }, cpuSeconds, bytes });
      }
      const problems = pids.length > PROCESSES_MAX ? [`processes beyond ${PROCESSES_MAX} are skipped`] : [];
      const readings = [busiest.readingOf(groups, startMs), busiestPrograms.readingOf(programs, startMs)];
      if (allPrograms !== undefined) readings.push(await allPrograms.read(current, startMs));
      return { ...joinReadings(readings), problems };
    },
  };
}

function addUsage(groups: Map<string, GroupUsage>, id: string, usage: GroupUsage): void {
  const group = groups.getOrInsertComputed(id, () => ({ labels: usage.labels, cpuSeconds: 0, bytes: 0 }));
  group.cpuSeconds += usage.cpuSeconds;
  group.bytes += usage.bytes;
}

function listPids(proc: string): string[] {
  return (ifPresent(() => readdirSync(proc)) ?? []).filter((name) => /^\d+$/.test(name));
}

async function readStats(proc: string, pids: readonly string[]): Promise<Map<string, ProcessStat>> {
  const stats = new Map<string, ProcessStat>();
  for (const pid of pids) {
    const stat = parseProcessStat((await readOnThread(`${proc}/${pid}/stat`)) ?? '');
    if (stat !== undefined) stats.set(pid, stat);
  }
  // A parent that was read after its child may already have the child's whole time.
  for (const pid of new Set(pids).difference(new Set(listPids(proc)))) stats.delete(pid);
  return stats;
}

/** Node has no call for the page size, so it is derived from this process's size in bytes and in pages. */
function pageSize(): number {
  const pages = Number(readText('/proc/self/statm').split(' ')[1]);
  return 2 ** Math.round(Math.log2(process.memoryUsage.rss() / pages));
}
