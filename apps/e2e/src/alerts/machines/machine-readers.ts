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

/** The blocks and the inodes of each file system. */
const UNITS = 1_000_000;
const BLOCK_BYTES = 4_096;
const MOUNTS = ['/data', '/growing', '/remounted', '/failing', '/archive', '/private'];
const COLLECTORS =
  'bonding conntrack cpu diskstats filefd loadavg mdadm meminfo ' +
  'netclass netdev netstat pressure textfile vmstat zfs';

/** Returns the text of the error of statfs, or the free share of the blocks and of the inodes. */
function statMount({ state }: KernelFiles, mountpoint: string): string | number {
  if (mountpoint === '/private') return 'permission denied';
  if (mountpoint === '/failing' && state.failingMount === 'error') return 'input/output error';
  if (mountpoint === '/remounted' && state.remountedFails) return 'input/output error';
  return { '/archive': 0, '/data': state.dataFree, '/growing': state.growingFree }[mountpoint] ?? 0.5;
}

function listUnitsAndClock({ state, counters }: KernelFiles, unitLabels = ''): [string, number][] {
  const units = { 'backup.service': state.hasBackupFailed, 'shop.service': state.hasShopFailed };
  const failed = Object.entries(units).filter(([, hasFailed]) => hasFailed);
  // Only node exporter lists healthy units.
  const listed = unitLabels === '' ? failed : Object.entries(units);
  return [
    ['systemd_units{state="failed"}', failed.length],
    ...listed.map(([name, hasFailed]): [string, number] => [
      `systemd_unit_state{name="${name}",state="failed"${unitLabels}}`,
      Number(hasFailed),
    ]),
    ['systemd_service_restart_total{name="shop.service"}', counters.restarts],
    ['timex_sync_status', Number(state.isSynchronised)],
  ];
}

export function openAgent(files: KernelFiles): MachineReader {
  const clock = new FakeClock();
  const onThread = async (path: string) => {
    const result = statMount(files, path.slice(files.root.length));
    if (typeof result === 'string') throw new Error(result);
    const free = Math.round(result * UNITS);
    return { bsize: BLOCK_BYTES, blocks: UNITS, bfree: free, bavail: free, files: UNITS, ffree: free };
  };
  const collector = new HostCollector(silentLogger, files.root, { clock, onThread });
  return {
    async read(elapsedMs) {
      await clock.advance(elapsedMs);
      const own = new Map(listUnitsAndClock(files));
      // The first call starts the slow sources.
      await collector.collect(own);
      while (collector.stuck) await nextTick();
      return collector.collect(own);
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
      files.write({ 'texts/jobs.prom': files.state.textFile });
      const lines = (await (await fetch(`${exporter.url}/metrics`)).text()).split('\n');
      const scraped = lines
        .filter((line) => line.startsWith('node_'))
        .map((line): [string, number] => [line.replace(/ \S+$/, ''), Number(line.split(' ').at(-1))]);
      const given: [string, number][] = [
        ...listUnitsAndClock(files, ',type="oneshot"'),
        ['timex_offset_seconds', files.state.clockOffset],
        ...MOUNTS.flatMap((path) => listMount(files, path)),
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
  const isReadOnly =
    mountpoint === '/archive' || (mountpoint === '/remounted' && files.state.remountedOptions === 'ro');
  const free = typeof result === 'number' ? Math.round(result * UNITS) : undefined;
  const values = {
    device_error: Number(error !== ''),
    readonly: Number(isReadOnly),
    ...(free !== undefined && {
      size_bytes: UNITS * BLOCK_BYTES,
      avail_bytes: free * BLOCK_BYTES,
      files: UNITS,
      files_free: free,
    }),
  };
  return Object.entries(values).map(([name, value]) => [`filesystem_${name}${labels}`, value]);
}
