/**
 * Uses `/sys/block` to select the block devices whose traffic no other device counts, so that a sum over them
 * counts each I/O once.
 *
 * 1. `/sys/block` lists whole devices, and any other name is a partition. Names are unreliable: Xen has whole
 *    disks called `xvda1`.
 * 2. A device with `slaves` (md, dm, bcache) forwards its I/O and is skipped. So is a virtual device (loop,
 *    zram, zvol, drbd), which is backed by a file, a pool or memory. nbd is kept, because its disk is remote.
 * 3. Without `/sys/block`, a name is a partition if its disk is also in the list.
 */
import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { cacheSelection } from './cache-selection.ts';

/** Selects the devices to count from a list of names. */
export type CountedDevices = (names: readonly string[]) => ReadonlySet<string>;

/** The names of memory-backed devices and removable media. */
const NO_DISK = /^(loop|ram|zram|fd|sr)\d+(p\d+)?$/;
const STACKED = /^(md[\d_]|dm-\d|drbd\d|zd\d|bcache\d|nvme\d+c\d)/;

/** @param sys where sysfs is mounted. */
export function countedDevices(sys: string): CountedDevices {
  return cacheSelection((names) => {
    const block = `${sys}/block`;
    if (!existsSync(block)) return countedByName(names);
    return new Set(names.filter((name) => isCounted(`${block}/${name.replaceAll('/', '!')}`, name)));
  });
}

/** Selects devices by name alone, for systems without sysfs. */
export function countedByName(names: readonly string[]): ReadonlySet<string> {
  const listed = new Set(names);
  return new Set(
    names.filter((name) => !NO_DISK.test(name) && !STACKED.test(name) && !hasItsDiskIn(listed, name)),
  );
}

function isCounted(folder: string, name: string): boolean {
  if (NO_DISK.test(name) || !existsSync(folder)) return false;
  if (entriesOf(`${folder}/slaves`).length > 0) return false;
  if (textOf(`${folder}/hidden`) === '1') return false; // One of several paths to an NVMe disk.
  return name.startsWith('nbd') || !isVirtual(folder);
}

/** Whether the partition's disk is listed: `sda` for `sda1`, or `nvme0n1` for `nvme0n1p1`. */
function hasItsDiskIn(names: ReadonlySet<string>, name: string): boolean {
  const disk = name.replace(/\d+$/, '');
  if (disk === name) return false;
  return names.has(disk) || (/\dp$/.test(disk) && names.has(disk.slice(0, -1)));
}

function isVirtual(folder: string): boolean {
  try {
    return readlinkSync(folder).includes('/virtual/block/');
  } catch {
    return false; // Not a link: sysfs of a kernel before 2.6.25.
  }
}

function entriesOf(folder: string): readonly string[] {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
}

function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8').trim();
  } catch {
    return '';
  }
}
