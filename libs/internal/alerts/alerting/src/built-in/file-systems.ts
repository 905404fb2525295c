/** Rules about file systems that fail or run out of inodes. hosts.ts has the rules about their space. */
import { MEASURE_BY_ID } from '@ringwatch/host-measures';
import { INSTANCE, MINUTE, PERCENT, type Definition, type SubjectHold } from './definition.ts';
import { machineExpr, type MachineCondition, type Metrics } from './machine-expr.ts';

const FILE_SYSTEM = `File system {{ $labels.mountpoint }} on ${INSTANCE}`;
const SAME_MOUNT = 'on (job, instance, mountpoint)';

/** With less than this share free, a file system may stop growing because writes fail. */
export const FULL_SHARE = 0.02;

/** `filesystem_device_error` exists for every mount, including one that cannot be measured. */
function mountExpr(write: MachineCondition['write'], metric = 'filesystem_device_error'): string {
  return machineExpr({ metric, devices: MEASURE_BY_ID.space.exporter.matchers, write });
}

const isReadOnly = ({ select }: Metrics): string => `${select('filesystem_readonly')} == 1`;
const isFailing = ({ select }: Metrics): string => `${select('filesystem_device_error')} == 1`;
/** Node exporter puts the text of the current error into a label of each series of the mount. */
const withoutError = (expr: string): string => `max without (device_error) (${expr})`;

const WHILE_READ_ONLY: SubjectHold = { expression: mountExpr(isReadOnly) };
/** Older node exporters omit `node_filesystem_readonly` for a mount that fails. */
const UNTIL_WRITABLE: SubjectHold = {
  expression: mountExpr((metrics) => {
    const isWritable = `${metrics.select('filesystem_readonly')} == 0`;
    return `${isReadOnly(metrics)} or (${isFailing(metrics)} unless ${SAME_MOUNT} ${isWritable})`;
  }),
};
const WHILE_FAILING: SubjectHold = { expression: mountExpr(isFailing) };
const WHILE_UNMEASURED: SubjectHold = {
  ...WHILE_FAILING,
  dataMissing: 'The data is missing, because the file system fails. The alert shows its last known state.',
};

/** The rules skip such a file system, or lack its data, although its trouble has not ended. */
export const WHILE_UNWRITABLE: readonly SubjectHold[] = [WHILE_UNMEASURED, WHILE_READ_ONLY];

/**
 * Many mounts are meant to be read-only, or are inaccessible to an unprivileged collector. These rules
 * therefore fire on a change, and a hold keeps their alerts after the change has left the range.
 */
export const FILE_SYSTEM_FAILURES: readonly Definition[] = [
  {
    name: 'HostFilesystemBecameReadOnly',
    expression: mountExpr((metrics) => {
      const wasWritable = `min_over_time(${metrics.select('filesystem_readonly')}[10m]) == 0`;
      return withoutError(`${isReadOnly(metrics)} and ignoring (device_error) ${wasWritable}`);
    }),
    forMs: 0,
    severity: 'warning',
    summary: `${FILE_SYSTEM} has become read-only`,
    description:
      'Writes fail. The kernel remounts a file system after an I/O error, so read `dmesg`, check the disk, ' +
      'and run fsck. After an intended change, wait 10 minutes, and disable and enable this rule.',
    host: { chart: 'readonly', subjectHolds: [UNTIL_WRITABLE] },
  },
  {
    name: 'HostFilesystemFailing',
    expression: mountExpr((metrics) => {
      const wasMeasured = `last_over_time(${metrics.select('filesystem_size_bytes')}[10m])`;
      return withoutError(`${isFailing(metrics)} and ${SAME_MOUNT} ${wasMeasured}`);
    }),
    forMs: MINUTE,
    severity: 'warning',
    summary: `${FILE_SYSTEM} returns errors or does not respond`,
    description:
      'Programs that use it may fail or hang, and its space is unknown. Read `dmesg`, and check the disk ' +
      'and the permissions of the mount point. Repair or unmount the file system.',
    host: { chart: 'readonly', subjectHolds: [WHILE_FAILING] },
  },
];

/** File systems without a limit, such as btrfs, have no inodes. */
const freeInodeShare = ({ select }: Metrics): string =>
  `${select('filesystem_files_free')} / (${select('filesystem_files')} > 0)`;

function inodeExpr(write: MachineCondition['write']): string {
  const writable = (metrics: Metrics): string =>
    `${write(metrics)} unless ${SAME_MOUNT} ${isReadOnly(metrics)}`;
  return mountExpr(writable, 'filesystem_files');
}

/** Two samples cost less than a regression over the range. */
function secondsUntilNoInodes({ select }: Metrics): string {
  const free = select('filesystem_files_free');
  return `${free} / ((${free} offset 9m - ${free}) > 0) * 540`;
}

export const INODES: readonly Definition[] = [
  {
    name: 'HostInodesNearlyExhausted',
    expression: inodeExpr((metrics) => `${freeInodeShare(metrics)} < 0.1`),
    forMs: 2 * MINUTE,
    severity: 'warning',
    summary: `${FILE_SYSTEM} has ${PERCENT} of its inodes free`,
    description:
      'No file can be created without a free inode, even if there is space. Find the folders with many ' +
      'files with `du --inodes`, and delete files.',
    host: { chart: 'inodes', subjectHolds: WHILE_UNWRITABLE },
  },
  {
    name: 'HostInodesExhaustedWithinADay',
    expression: inodeExpr(
      (metrics) => `${secondsUntilNoInodes(metrics)} < 86400 and ${freeInodeShare(metrics)} < 0.5`,
    ),
    forMs: 30 * MINUTE,
    keepFiringForMs: 10 * MINUTE,
    severity: 'warning',
    summary: `${FILE_SYSTEM} will have no free inode in {{ $value | humanizeDuration }}`,
    description:
      'More than half of the inodes are used, and the estimate extrapolates the last 9 minutes. Find the ' +
      'program that creates the files.',
    host: {
      chart: 'inodes',
      isForecast: true,
      subjectHolds: [
        ...WHILE_UNWRITABLE,
        { expression: inodeExpr((metrics) => `${freeInodeShare(metrics)} < ${FULL_SHARE}`) },
      ],
    },
  },
];
