import { expect, test } from 'vitest';
import { MemoryLogger } from '@ringwatch/kernel/fake';
import { writeTree } from '../fixture-tree.suite.ts';
import { HostCollector } from '../host-collector.ts';

const LATE_MOUNTS = ['/dev/sdb1 /backup ext4', 'archive/2026 /archive zfs', 'vault:/ /vault nfs4'];

test.each([
  ['ZFS datasets', (i: number) => `tank/d${i} /m${i} zfs`],
  ['loop devices', (i: number) => `/dev/loop${i} /m${i} ext4`],
  ['exports of one server', (i: number) => `nas:/home/u${i} /m${i} nfs4`],
  ['shares of one server', (i: number) => `//nas/u${i} /m${i} cifs`],
])('70 %s displace no later disk, pool or server, and the omitted mounts are named', async (_, mountOf) => {
  const mounts = [...Array.from({ length: 70 }, (_, i) => mountOf(i)), ...LATE_MOUNTS];
  const root = writeTree({ 'proc/1/mounts': mounts.map((mount) => `${mount} rw 0 0\n`).join('') });
  const space = { bsize: 1, blocks: 3, bfree: 2, bavail: 1 };
  const collector = new HostCollector(new MemoryLogger(), root, {
    networkFilesystems: true,
    onThread: async () => space,
    inSubprocess: () => ({ answer: Promise.resolve(space), stop: () => undefined }),
  });
  const keys = [...(await collector.collect()).keys()].filter((key) => key.startsWith('filesystem_readonly'));
  const mountpoints = keys.map((key) => /mountpoint="(.*)"/.exec(key)?.[1]);
  expect(mountpoints).toHaveLength(64);
  expect(mountpoints).toEqual(expect.arrayContaining(['/backup', '/archive', '/vault', '/m0']));
  expect(collector.check().detail).toContain('9 file systems beyond 64 are not measured: /m61, /m62');
});
