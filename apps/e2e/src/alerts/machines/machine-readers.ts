/**
 * Reads a machine's kernel files with the agent's collector and with a real node exporter. Neither reads
 * statfs, systemd or adjtimex from a file, so those results are given in the form that each program has.
 */
import { join } from 'node:path';
import { setImmediate as nextTick } from 'node:timers/promises';
import { HostCollector } from '@ringwatch/host-collector';
import { silentLogger } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { startNodeExporter } from '../../../../../tools/services/index.mjs';
import { required } from '../../prometheus/reference-programs.ts';
import type { KernelFiles } from './kernel-files.ts';

/** Values by series, such as `load1` or `up{job="node"}`. */
export type Reading = ReadonlyMap<string, number>;

export interface MachineReader {
  read(elapsedMs: number): Promise<Reading>;
  stop(): Promise<void>;
}

const INODES = 1_000_000;
const COLLECTORS =
  'bonding conntrack cpu diskstats filefd loadavg mdadm meminfo ' +
  'netclass netdev netstat pressure textfile vmstat';

/** Returns the text of the error of statfs, or the number of free inodes. */
function statMount({ isBroken, counters }: KernelFiles, mountpoint: string): string | number {
  if (mountpoint === '/private') return 'permission denied';
  if (mountpoint === '/failing' && isBroken) return 'input/output error';
  if (mountpoint === '/archive') return 0;
  return mountpoint === '/data' && isBroken ? 80_000 - counters.newInodes : 150_000;
}

function listUnitsAndClock({ isBroken, counters }: KernelFiles, unitLabels = ''): [string, number][] {
  return [
    ['systemd_units{state="failed"}', Number(isBroken)],
    [`systemd_unit_state{name="backup.service",state="failed"${unitLabels}}`, Number(isBroken)],
    ['systemd_service_restart_total{name="shop.service"}', counters.restarts],
    ['timex_sync_status', Number(!isBroken)],
  ];
}

export function openAgent(files: KernelFiles): MachineReader {
  const clock = new FakeClock();
  const onThread = async (path: string) => {
    const result = statMount(files, path.slice(files.root.length));
    if (typeof result === 'string') throw new Error(result);
    return { bsize: 4_096, blocks: 1e6, bfree: 5e5, bavail: 5e5, files: INODES, ffree: result };
  };
  const collector = new HostCollector(silentLogger, files.root, { clock, onThread });
  return {
    async read(elapsedMs) {
      await clock.advance(elapsedMs);
      // The first call starts the slow sources.
      await collector.collect();
      while (collector.stuck) await nextTick();
      return collector.collect(new Map(listUnitsAndClock(files)));
    },
    async stop() {
      await collector.drain();
      collector.close();
    },
  };
}

export async function openExporter(files: KernelFiles): Promise<MachineReader> {
  const exporter = await required(
    startNodeExporter({
      args: [
        `--path.procfs=${join(files.root, 'proc')}`,
        `--path.sysfs=${join(files.root, 'sys')}`,
        `--collector.textfile.directory=${join(files.root, 'texts')}`,
        '--collector.disable-defaults',
        '--no-collector.netdev.netlink',
        '--web.disable-exporter-metrics',
        ...COLLECTORS.split(' ').map((name) => `--collector.${name}`),
      ],
    }),
  );
  return {
    async read() {
      files.write({ 'texts/jobs.prom': files.isBroken ? 'jobs{' : 'jobs 1' });
      const lines = (await (await fetch(`${exporter.url}/metrics`)).text()).split('\n');
      const scraped = lines
        .filter((line) => line.startsWith('node_'))
        .map((line): [string, number] => [line.replace(/ \S+$/, ''), Number(line.split(' ').at(-1))]);
      const given: [string, number][] = [
        ...listUnitsAndClock(files, ',type="oneshot"'),
        ['timex_offset_seconds', files.isBroken ? -0.25 : 0.02],
        ...['/data', '/remounted', '/failing', '/archive', '/private'].flatMap((path) =>
          listMount(files, path),
        ),
      ];
      return new Map([
        ...scraped,
        ...given.map(([key, value]) => [`node_${key}`, value] as const),
        ['up', 1],
      ]);
    },
    stop: () => exporter.stop(),
  };
}

function listMount(files: KernelFiles, mountpoint: string): [string, number][] {
  const result = statMount(files, mountpoint);
  const error = typeof result === 'string' ? result : '';
  const labels = `{device="/dev/sda",device_error="${error}",fstype="ext4",mountpoint="${mountpoint}"}`;
  const isReadOnly = mountpoint === '/archive' || (mountpoint === '/remounted' && files.isBroken);
  const values = {
    device_error: Number(error !== ''),
    readonly: Number(isReadOnly),
    ...(typeof result === 'number' && { size_bytes: 4e9, files: INODES, files_free: result }),
  };
  return Object.entries(values).map(([name, value]) => [`filesystem_${name}${labels}`, value]);
}
