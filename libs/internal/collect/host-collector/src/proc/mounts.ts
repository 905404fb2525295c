/**
 * Parses `/proc/mounts`, which is in mount order, and selects the file systems whose space is measured.
 *
 * 1. Mounts hidden by a later mount on the same or a parent path are skipped, because statfs would return the
 *    top mount's numbers for them.
 * 2. Each device is measured once, at its first mount point, because bind mounts repeat the numbers.
 * 3. Network and FUSE file systems, and mounts below them, are skipped by default, because they can hang.
 *
 * Tested by parsers.spec.ts.
 */
import { fieldsOf, type Samples } from './samples.ts';

const LOCAL = new Set([
  'ext2',
  'ext3',
  'ext4',
  'xfs',
  'btrfs',
  'f2fs',
  'zfs',
  'vfat',
  'exfat',
  'msdos',
  'ntfs',
  'ntfs3',
  'bcachefs',
  'jfs',
  'reiserfs',
  'nilfs2',
  'hfsplus',
  'ubifs',
]);
const SERVED = /^(nfs4?|cifs|smb3|smbfs|ceph|9p|afs|lustre|gpfs|beegfs|fuse(blk|\..+)?)$/;
/** Maximum mount points in a message. */
const NAMED_MOUNTS_MAX = 10;

export interface Mount {
  readonly device: string;
  readonly mountpoint: string;
  readonly fstype: string;
  readonly isReadOnly?: boolean;
  /** A file system that has shut down fails reads and writes, but may still answer statfs. */
  readonly isShutDown?: boolean;
  /** True for a network or FUSE file system, or a mount below one. */
  readonly served: boolean;
}

/** The result of statfs(2), with Node's field names. */
export interface Space {
  readonly bsize: number;
  readonly blocks: number;
  readonly bfree: number;
  readonly bavail: number;
  /** Total inodes. It is 0 on file systems without an inode limit, such as btrfs and vfat. */
  readonly files?: number;
  readonly ffree?: number;
}

/** @param withServed whether to include network and FUSE file systems. */
export function parseMounts(text: string, withServed = false): readonly Mount[] {
  return withServed ? selectAllMounts(text) : selectLocalMounts(text);
}

const selectAllMounts = whileUnchanged((text) => selectMounts(text, true));
const selectLocalMounts = whileUnchanged((text) => selectMounts(text, false));
const parseInitMounts = whileUnchanged(visibleMounts);

/** Reuses the last result. A container host has hundreds of mounts, which rarely change between reports. */
function whileUnchanged<T>(parse: (text: string) => T): (text: string) => T {
  let last: { readonly text: string; readonly result: T } | undefined;
  return (text) => {
    if (last?.text !== text) last = { text, result: parse(text) };
    return last.result;
  };
}

function selectMounts(text: string, withServed: boolean): readonly Mount[] {
  const visible = visibleMounts(text);
  const byDevice = new Map<string, Mount>();
  for (const mount of visible.values()) {
    const { device, mountpoint, fstype } = mount;
    const isServed = (path: string): boolean => SERVED.test(visible.get(path)?.fstype ?? '');
    const served = [mountpoint, ...parentsOf(mountpoint)].some(isServed);
    const wanted = served ? withServed && (LOCAL.has(fstype) || SERVED.test(fstype)) : LOCAL.has(fstype);
    if (wanted && !byDevice.has(device)) byDevice.set(device, { ...mount, served });
  }
  return [...byDevice.values()];
}

/**
 * Splits the mounts into the `countMax` that are measured and the rest. Every disk and the first file system
 * of every ZFS pool or server come first, because further datasets share their space with that one, and loop
 * devices are files on a disk.
 */
export function limitMounts(
  mounts: readonly Mount[],
  countMax: number,
): { readonly kept: readonly Mount[]; readonly omitted: readonly Mount[] } {
  if (mounts.length <= countMax) return { kept: mounts, omitted: [] };
  const pools = new Set<string>();
  const ranked = mounts.map((mount) => {
    const pool = nameStoragePool(mount);
    const isFirst = !pools.has(pool);
    pools.add(pool);
    return { mount, rank: rankMount(mount, isFirst) };
  });
  const ordered = ranked.sort((a, b) => a.rank - b.rank).map(({ mount }) => mount);
  return { kept: ordered.slice(0, countMax), omitted: ordered.slice(countMax) };
}

/** Returns `tank` for the dataset `tank/home`, `nas:` for the export `nas:/home`, or else the device. */
function nameStoragePool({ device }: Mount): string {
  return /^(\/\/)?[^/]+/.exec(device)?.[0] ?? device;
}

/** A lower rank is measured first. */
function rankMount({ device, mountpoint, served }: Mount, isFirstOfPool: boolean): number {
  if (mountpoint === '/') return 0;
  if (!isFirstOfPool || device.startsWith('/dev/loop')) return 3;
  return served ? 2 : 1;
}

/** Describes the mounts that exceed the limit, for the readiness check. */
export function describeOmittedMounts(omitted: readonly Mount[], countMax: number): string {
  const names = omitted.slice(0, NAMED_MOUNTS_MAX).map(({ mountpoint }) => mountpoint);
  if (omitted.length > NAMED_MOUNTS_MAX) names.push(`and ${omitted.length - NAMED_MOUNTS_MAX} more`);
  return `${omitted.length} file systems beyond ${countMax} are not measured: ${names.join(', ')}`;
}

/**
 * A sandbox such as systemd's `ProtectSystem` makes the agent's own mounts read-only. A mount counts as
 * read-only only if it is so for process 1 too, and if its device has no writable mount: a device is measured
 * once, and the disk alerts skip read-only file systems.
 */
export function withoutSandbox(mounts: readonly Mount[], readInitMounts: () => string): readonly Mount[] {
  if (!mounts.some(({ isReadOnly }) => isReadOnly)) return mounts;
  let text = '';
  try {
    text = readInitMounts();
  } catch {
    // `hidepid` hides process 1. The mounts then count as writable, which suppresses no disk alert.
  }
  const ofInit = parseInitMounts(text);
  const writable = [...ofInit.values()].filter(({ isReadOnly }) => !isReadOnly);
  const writableDevices = new Set(writable.map(({ device }) => device));
  return mounts.map((mount) => {
    const device = ofInit.get(mount.mountpoint)?.device;
    return { ...mount, isReadOnly: device !== undefined && !writableDevices.has(device) };
  });
}

function visibleMounts(text: string): ReadonlyMap<string, Omit<Mount, 'served'>> {
  const visible = new Map<string, Omit<Mount, 'served'>>();
  for (const [device = '', path = '', fstype = '', options = ''] of fieldsOf(text)) {
    const mountpoint = unescapeOctal(path);
    // After a pivot_root the root appears late in the list, but hides nothing.
    if (mountpoint !== '/' && visible.size > 0)
      for (const other of visible.keys()) if (other.startsWith(`${mountpoint}/`)) visible.delete(other);
    visible.delete(mountpoint);
    const flags = options.split(',');
    // After an error, current kernels keep the option `rw` of ext4, and add `emergency_ro`.
    const isReadOnly = flags.includes('ro') || flags.includes('emergency_ro');
    const isShutDown = flags.includes('shutdown');
    const states = { ...(isReadOnly && { isReadOnly }), ...(isShutDown && { isShutDown }) };
    visible.set(mountpoint, { device, mountpoint, fstype, ...states });
  }
  return visible;
}

/** Returns `/a` and `/a/b` for `/a/b/c`. The root is omitted: if it hangs, everything does. */
function parentsOf(path: string): string[] {
  const parents: string[] = [];
  for (let at = path.indexOf('/', 1); at > 0; at = path.indexOf('/', at + 1)) parents.push(path.slice(0, at));
  return parents;
}

/** Queries take the `device` of all series of a file system from `filesystem_readonly`. */
export function addMount(
  { device, mountpoint, fstype, isReadOnly, isShutDown = false }: Mount,
  isFailing: boolean,
  samples: Samples,
): void {
  samples.add('filesystem_readonly', Number(isReadOnly === true), { device, mountpoint, fstype });
  samples.add('filesystem_device_error', Number(isFailing || isShutDown), { mountpoint, fstype });
}

export function addSpace(
  { mountpoint, fstype }: Omit<Mount, 'served'>,
  space: Space,
  samples: Samples,
): void {
  const labels = { mountpoint, fstype };
  const { blocks, bfree, bavail, bsize } = space;
  // An over-committed file system has negative free space, which appears as a huge unsigned number.
  const within = (part: number): number => (part > blocks || part < 0 ? 0 : part);
  samples.add('filesystem_size_bytes', blocks * bsize, labels);
  samples.add('filesystem_free_bytes', within(bfree) * bsize, labels);
  samples.add('filesystem_available_bytes', within(bavail) * bsize, labels);
}

export function addInodes({ mountpoint, fstype }: Mount, space: Space, samples: Samples): void {
  const { files = 0, ffree = 0 } = space;
  if (files === 0) return;
  samples.add('filesystem_inodes', files, { mountpoint, fstype });
  samples.add('filesystem_inodes_free', Math.min(ffree, files), { mountpoint, fstype });
}

/** Decodes the three-digit octal escapes that the kernel uses for whitespace and backslashes in paths. */
function unescapeOctal(path: string): string {
  return path.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
}
