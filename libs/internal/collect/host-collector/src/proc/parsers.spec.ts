import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { addDiskstats } from './diskstats.ts';
import { addLoadavg, addUptime } from './loadavg.ts';
import { addMeminfo } from './meminfo.ts';
import { addSpace, parseMounts } from './mounts.ts';
import { addNetDev } from './net-dev.ts';
import { Samples } from './samples.ts';
import { addStat } from './stat.ts';

const fixture = (name: string): string =>
  readFileSync(new URL(`../../testdata/${name}.txt`, import.meta.url), 'utf8');

function parsed(add: (text: string, samples: Samples) => void, text: string): Record<string, number> {
  const samples = new Samples();
  add(text, samples);
  return Object.fromEntries(samples.values);
}

test('stat: CPU seconds per core and mode, guest time not twice, and the counts', () => {
  const values = parsed(addStat, fixture('stat'));
  expect(values).toMatchObject({
    'cpu_seconds_total{cpu="0",mode="user"}': 487.91,
    'cpu_seconds_total{cpu="1",mode="idle"}': 2092.97,
    'cpu_seconds_total{cpu="0",mode="steal"}': 73.02,
    context_switches_total: 4_021_915,
    forks_total: 19_650,
    processes_running: 2,
    processes_blocked: 1,
  });
  expect(Object.keys(values)).toHaveLength(2 * 8 + 6);
});

test('meminfo: bytes, and only lines in kB', () => {
  expect(parsed(addMeminfo, fixture('meminfo'))).toEqual({
    memory_total_bytes: 25_276_514_304,
    memory_free_bytes: 21_985_935_360,
    memory_available_bytes: 22_626_430_976,
    memory_buffers_bytes: 3_497_984,
    memory_cached_bytes: 763_736_064,
    swap_total_bytes: 2_147_483_648,
    swap_free_bytes: 2_048_000_000,
  });
});

test('diskstats: whole disks without partitions and virtual devices', () => {
  const values = parsed(addDiskstats, fixture('diskstats'));
  expect(new Set(Object.keys(values).map((key) => /device="(\w+)"/.exec(key)?.[1]))).toEqual(
    new Set(['vda', 'sda', 'nvme0n1']),
  );
  expect(values).toMatchObject({
    'disk_reads_total{device="vda"}': 162_957,
    'disk_read_bytes_total{device="vda"}': 6_824_098 * 512,
    'disk_written_bytes_total{device="vda"}': 4_952_080 * 512,
    'disk_io_seconds_total{device="vda"}': 68.712,
  });
});

test('net/dev: also without a space after the name', () => {
  const values = parsed(addNetDev, fixture('net-dev'));
  expect(values).toMatchObject({
    'network_receive_bytes_total{device="eth0"}': 1_234_567_890,
    'network_receive_errors_total{device="eth0"}': 1,
    'network_transmit_bytes_total{device="eth0"}': 987_654_321,
    'network_transmit_drops_total{device="eth0"}': 4,
  });
  expect(Object.keys(values)).toHaveLength(16);
});

test('mounts: real filesystems, each device once, with blanks in paths restored', () => {
  const mounts = parseMounts(fixture('mounts'));
  expect(mounts.map((mount) => mount.mountpoint)).toEqual(['/', '/mnt/with space']);
  const samples = new Samples();
  addSpace(mounts[0] as never, { bsize: 4_096, blocks: 10, bfree: 5, bavail: 4 }, samples);
  expect(Object.fromEntries(samples.values)).toEqual({
    'filesystem_size_bytes{fstype="ext4",mountpoint="/"}': 40_960,
    'filesystem_free_bytes{fstype="ext4",mountpoint="/"}': 20_480,
    'filesystem_available_bytes{fstype="ext4",mountpoint="/"}': 16_384,
  });
});

describe('mounts', () => {
  const of = (...lines: string[]): string[] =>
    parseMounts(lines.map((line) => `${line} rw 0 0`).join('\n')).map(({ mountpoint }) => mountpoint);

  test('of several mounts on one path, only the topmost is measured', () => {
    expect(of('/dev/sda1 /data xfs', 'tmpfs /data tmpfs')).toEqual([]);
    expect(of('/dev/sda1 /data xfs', 'nas:/x /data nfs4')).toEqual([]);
    expect(of('tmpfs /data tmpfs', '/dev/sda1 /data xfs')).toEqual(['/data']);
    expect(of('systemd-1 /boot autofs', '/dev/sda1 /boot vfat')).toEqual(['/boot']);
  });

  test('mounts below an overmounted path are skipped', () => {
    expect(of('/dev/sda1 /a xfs', '/dev/sdb1 /a/b ext4', 'tmpfs /a tmpfs')).toEqual([]);
    expect(of('/dev/sda1 /a xfs', 'tmpfs /a tmpfs', '/dev/sdb1 /a/b ext4')).toEqual(['/a/b']);
    expect(of('/dev/sda1 /ab xfs', 'tmpfs /a tmpfs')).toEqual(['/ab']);
  });

  test('a root that comes late in the list hides nothing', () => {
    expect(of('/dev/sda1 /boot ext4', 'rootfs / rootfs', '/dev/sda2 / xfs')).toEqual(['/boot', '/']);
  });

  test('an overmounted device is measured where it is still visible', () => {
    expect(of('/dev/sda1 /a xfs', '/dev/sda1 /b xfs', 'tmpfs /a tmpfs')).toEqual(['/b']);
  });

  test('network file systems and mounts below them are measured only on request', () => {
    const lines = 'nas:/x /nas nfs4 rw 0 0\n/dev/sdb1 /nas/inner ext4 rw 0 0\nx /f fuse.sshfs rw 0 0';
    expect(parseMounts(lines)).toEqual([]);
    expect(parseMounts(lines, true).map(({ mountpoint }) => mountpoint)).toEqual([
      '/nas',
      '/nas/inner',
      '/f',
    ]);
  });

  test('a path with blanks of any kind is one path', () => {
    expect(of('/dev/sda1 /a\u00a0b\u3000c\\040d\\134 xfs')).toEqual(['/a\u00a0b\u3000c d\\']);
  });
});

describe('available memory is estimated and flagged when the kernel omits it', () => {
  const lines = (...entries: [string, number][]): string =>
    entries.map(([name, kib]) => `${name}: ${kib} kB`).join('\n');

  test.each([
    { title: 'not said', available: [], estimate: 710 },
    { title: 'more than there is', available: [['MemAvailable', 1270]], estimate: 710 },
    { title: 'said', available: [['MemAvailable', 640]], estimate: undefined },
  ] as { title: string; available: [string, number][]; estimate: number | undefined }[])(
    '$title',
    ({ available, estimate }) => {
      const text = lines(
        ['MemTotal', 1000],
        ['MemFree', 500],
        ...available,
        ['Buffers', 10],
        ['Cached', 190],
        ['Shmem', 40],
        ['SReclaimable', 50],
      );
      const values = parsed(addMeminfo, text);
      expect(values['memory_available_bytes']).toBe((estimate ?? 640) * 1_024);
      expect(values['memory_available_estimated']).toBe(estimate === undefined ? undefined : 1);
    },
  );

  test('the estimate is between zero and the total', () => {
    const much = parsed(addMeminfo, lines(['MemTotal', 100], ['MemFree', 90], ['Cached', 90]));
    expect(much['memory_available_bytes']).toBe(100 * 1_024);
    const shared = parsed(
      addMeminfo,
      lines(['MemTotal', 100], ['MemFree', 0], ['Cached', 10], ['Shmem', 90]),
    );
    expect(shared['memory_available_bytes']).toBe(0);
    expect(parsed(addMeminfo, lines(['MemTotal', 100], ['Cached', 90]))['memory_available_bytes']).toBe(
      undefined,
    );
  });
});

describe('no memory value exceeds its total', () => {
  const BELOW_ZERO = '18446744073709551612';
  const of = (text: string): Record<string, number> => parsed(addMeminfo, text.replaceAll(/$/gm, ' kB'));

  test('an underflowed counter is omitted, also from the estimate', () => {
    const values = of(`MemTotal: 1000\nMemFree: 100\nCached: ${BELOW_ZERO}\nBuffers: 10`);
    expect(values['memory_available_bytes']).toBe(110 * 1_024);
    expect(values['memory_cached_bytes']).toBeUndefined();
    expect(of(`MemTotal: 1000\nMemFree: ${BELOW_ZERO}`)).toEqual({ memory_total_bytes: 1_024_000 });
  });

  test.each([
    { total: 100, free: BELOW_ZERO, told: 100 },
    { total: 0, free: 5, told: 0 },
    { total: 100, free: 101, told: 100 },
    { total: 100, free: 99, told: 99 },
  ])('free swap of $free in $total is $told', ({ total, free, told }) => {
    const values = of(`SwapTotal: ${total}\nSwapFree: ${free}`);
    expect(values).toEqual({ swap_total_bytes: total * 1_024, swap_free_bytes: told * 1_024 });
  });
});

test.each([
  { title: 'over-committed, as unsigned', space: { bfree: 10, bavail: 2 ** 64 - 100 }, told: [10, 0] },
  { title: 'over-committed, as signed', space: { bfree: -1, bavail: -5 }, told: [0, 0] },
  { title: 'full', space: { bfree: 0, bavail: 0 }, told: [0, 0] },
])('space that is $title stays between zero and the file system size', ({ space, told }) => {
  const samples = new Samples();
  addSpace({ device: 'd', mountpoint: '/', fstype: 'ext4' }, { bsize: 1, blocks: 100, ...space }, samples);
  expect([...samples.values.values()]).toEqual([100, ...told]);
});

test('loadavg and uptime', () => {
  expect(parsed(addLoadavg, '1.62 1.54 1.25 2/161 19650\n')).toEqual({
    load1: 1.62,
    load5: 1.54,
    load15: 1.25,
  });
  expect(parsed(addUptime, '3004.20 4446.00\n')).toEqual({ uptime_seconds: 3_004.2 });
});

describe('an unrecognized format is skipped, never guessed', () => {
  test.each([
    { title: 'stat', add: addStat },
    { title: 'meminfo', add: addMeminfo },
    { title: 'diskstats', add: addDiskstats },
    { title: 'net/dev', add: addNetDev },
    { title: 'loadavg', add: addLoadavg },
    { title: 'uptime', add: addUptime },
  ])('$title', ({ add }) => {
    for (const text of ['', '\n\n', 'cpu0\nMemTotal: many kB\neth0: x y z\n8 0 sda', '\0']) {
      expect(Object.values(parsed(add, text)).every(Number.isFinite)).toBe(true);
    }
  });
});
