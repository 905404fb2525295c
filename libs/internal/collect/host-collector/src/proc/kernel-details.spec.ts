import { expect, test } from 'vitest';
import { cheapSources } from '../extra/cheap-sources.ts';
import { selectedValues, writeTree } from '../fixture-tree.suite.ts';
import { hostPaths } from '../host-paths.ts';
import { linkSource } from '../sys/links.ts';
import { reportedByName } from '../sys/net-interfaces.ts';
import { addMemoryDetails, addNetstat, addSockstat, addVmstat } from './kernel-details.ts';
import { addMount, parseMounts, withoutSandbox } from './mounts.ts';
import { Samples } from './samples.ts';

test('the parsers keep the listed fields, and skip underflowed and truncated values', () => {
  const samples = new Samples();
  addMemoryDetails(
    'Active(anon):  2 kB\nShmem: 18446744073709551612 kB\nNew: 1 kB\nHugePages_Free:  3\n',
    samples,
  );
  addVmstat('pgfault 5\npgfault_other 6\noom_kill\n', samples);
  addNetstat('Udp: NoPorts InErrors\nUdp: 7\nUdpLite: NoPorts\nUdpLite: 8\n', samples);
  addSockstat('TCP: inuse 9 other 1\n', samples);
  expect(selectedValues(samples)).toEqual({
    'meminfo_bytes{field="Active_anon"}': 2_048,
    'meminfo_huge_pages{field="Free"}': 3,
    'vmstat_total{field="pgfault"}': 5,
    'netstat_total{field="Udp_NoPorts"}': 7,
    'sockstat{field="TCP_inuse"}': 9,
  });
});

test('the option errors=remount-ro does not make a file system read-only', () => {
  const samples = new Samples();
  for (const mount of parseMounts('/dev/a / ext4 rw,errors=remount-ro 0 0\n/dev/b /b ext4 ro,noatime 0 0\n'))
    addMount(mount, false, samples);
  expect(selectedValues(samples)).toMatchObject({
    'filesystem_readonly{device="/dev/a",fstype="ext4",mountpoint="/"}': 0,
    'filesystem_readonly{device="/dev/b",fstype="ext4",mountpoint="/b"}': 1,
  });
});

test('a file system with a second, writable mount is not read-only', () => {
  const text = '/dev/a /sysroot xfs ro 0 0\n/dev/a /var xfs rw 0 0\n/dev/b /b ext4 ro 0 0\n';
  expect(withoutSandbox(parseMounts(text), () => text)).toMatchObject([
    { mountpoint: '/sysroot', isReadOnly: false },
    { mountpoint: '/b', isReadOnly: true },
  ]);
});

test('a machine with ZFS reports the size and the minimum of its ARC', () => {
  const root = writeTree({
    'proc/spl/kstat/zfs/arcstats':
      '9 1 0x01 3 144 1 2\nname  type data\nc_min  4  512\nsize  4  9000\nl2_size  4  7\n',
  });
  const samples = new Samples();
  for (const source of cheapSources(hostPaths(root), {}).values()) source(samples);
  expect(selectedValues(samples)).toEqual({ zfs_arc_size_bytes: 9_000, zfs_arc_min_bytes: 512 });
});

test('a link has its speed in bytes per second, unless the kernel does not know it', async () => {
  const sys = writeTree({
    'class/net/a/operstate': 'up\n',
    'class/net/a/speed': '1000\n',
    'class/net/b/operstate': 'down\n',
    'class/net/b/speed': '-1\n',
  });
  expect(selectedValues(await linkSource(sys, reportedByName).read())).toEqual({
    'network_up{device="a"}': 1,
    'network_speed_bytes{device="a"}': 125_000_000,
    'network_up{device="b"}': 0,
  });
});

test("a mount that only the agent's sandbox makes read-only is writable", () => {
  const own = parseMounts('/dev/a / ext4 ro 0 0\n/dev/b /b ext4 ro 0 0\n');
  const mounts = withoutSandbox(own, () => '/dev/a / ext4 rw 0 0\n/dev/b /b ext4 ro 0 0\n');
  expect(mounts.map(({ isReadOnly }) => isReadOnly)).toEqual([false, true]);
});
