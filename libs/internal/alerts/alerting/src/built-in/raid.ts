/** Rules about the software RAID arrays of a machine. */
import { COUNT, INSTANCE, MINUTE, type Definition, type HostTraits } from './definition.ts';
import { machineExpr, type Metrics } from './machine-expr.ts';

const ARRAY = `RAID array {{ $labels.device }} on ${INSTANCE}`;
/** The members of an IMSM or DDF container are spares with only their metadata, in blocks of 1 KiB. */
const CONTAINER_BLOCKS_PER_DISK_MAX = 2e6;

/**
 * Node exporter has no state for a broken array, and none for a reshape, which its progress tells apart. It
 * lists a healthy container as inactive, which only its size tells apart.
 */
function isBroken({ source, select }: Metrics): string {
  if (source === 'agent') return `${select('md_broken')} > 0`;
  const hasNoWorkingState = `max without (state) (${select('md_state', 'state!="inactive"')}) == 0`;
  const blocks = select('md_blocks');
  const isSyncing = `${select('md_blocks_synced')} < ${blocks}`;
  const isInactive = `max without (state) (${select('md_state', 'state="inactive"')}) == 1`;
  const spares = `max without (state) (${select('md_disks', 'state="spare"')})`;
  const isContainer = `${blocks} < ${CONTAINER_BLOCKS_PER_DISK_MAX} * ${spares} and ${isInactive}`;
  return `(1 + (${hasNoWorkingState}) unless ${isSyncing} unless (${isContainer}))`;
}

const BROKEN = machineExpr({ metric: 'md_broken', write: isBroken });
/** An array that has stopped no longer counts its disks. */
const HELD_WHILE_BROKEN: HostTraits = { chart: 'raid', subjectHolds: [{ expression: BROKEN }] };

export const RAID_FAILURES: readonly Definition[] = [
  {
    name: 'HostRaidDegraded',
    expression: machineExpr({
      metric: 'md_disks_required',
      write: ({ select }) =>
        `${select('md_disks_required')} - ignoring (state) ${select('md_disks', 'state="active"')} > 0`,
    }),
    forMs: MINUTE,
    severity: 'warning',
    summary: `${ARRAY} lacks ${COUNT} of its disks`,
    description:
      'Another failure may lose its data. `mdadm --detail` names the missing disk, and shows the progress ' +
      'of a recovery. Replace the disk.',
    host: HELD_WHILE_BROKEN,
  },
  {
    name: 'HostRaidDiskFailed',
    expression: machineExpr({
      metric: 'md_disks_required',
      write: ({ select }) => `max without (state) (${select('md_disks', 'state="failed"')} > 0)`,
    }),
    forMs: MINUTE,
    severity: 'warning',
    summary: `${ARRAY} has ${COUNT} failed disk(s)`,
    description: '`mdadm --detail` names the disk. Remove it from the array, and add a replacement.',
    host: HELD_WHILE_BROKEN,
  },
  {
    name: 'HostRaidBroken',
    expression: BROKEN,
    forMs: MINUTE,
    severity: 'critical',
    summary: `${ARRAY} does not work`,
    description:
      'The array has lost too many disks, or was not started. Read /proc/mdstat and `mdadm --examine` of ' +
      'its disks. Reassemble it, or restore it from a backup. Remove an unused array with `mdadm --stop`.',
    host: { chart: 'raid' },
  },
];
