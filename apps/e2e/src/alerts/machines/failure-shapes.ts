/** Five shapes of failure for each built-in rule about hosts and checks. One machine has all rows. */
import { ARRAYS, HEALTHY, type MachineState } from './machine-state.ts';

/** `total` ends in the worst state, in which series may vanish. `lookalike` is healthy. */
export type Shape = 'steady' | 'intermittent' | 'slow' | 'total' | 'lookalike';

/** The worst state begins after the slowest rule has fired, and outlasts every range and `keepFiringFor`. */
const WORST_MINUTE = 41;
export const REPAIR_MINUTE = 64;

type Change = Partial<MachineState>;
/** The state by the minutes since the start of the failure. */
type Course = (minute: number) => Change;
type Source = 'agent' | 'exporter';

export interface Row extends Readonly<Record<Shape, Course>> {
  /** The summary at the end of the steady failure. */
  readonly summary: string;
  /** Labels of the row's alerts. The failures of other rows may raise the rule for other subjects. */
  readonly subject?: Readonly<Record<string, string>>;
  /** The only source that can see the failure, in all shapes or in some. */
  readonly only?: Source | Partial<Record<Shape, Source>>;
  /** The job and instance of each alert, if the rule is not about the recorded machines. */
  readonly targets?: readonly string[];
  /** The alerts that may resolve before the rule can know that the failure is intermittent. */
  readonly earlyAlertsMax?: number;
}

const always =
  (change: Change): Course =>
  () =>
    change;
/** Applies a change for `on` of every `period` minutes, from `start` on. */
const cycle =
  (on: number, period: number, change: Change, start = 0): Course =>
  (minute) =>
    minute >= start && (minute - start) % period < on ? change : {};
const until =
  (end: number, before: Course, after: Course): Course =>
  (minute) =>
    minute < end ? before(minute) : after(minute);
const worsening = (before: Course, worst: Change): Course => until(WORST_MINUTE, before, always(worst));
const both =
  (first: Course, second: Course): Course =>
  (minute) => ({ ...first(minute), ...second(minute) });

/** Moves numbers from their healthy values to those of `change` within 30 minutes. */
function ramp(change: Change): Course {
  return (minute) => {
    const entries = Object.entries(change).map(([name, value]) => {
      const healthy = HEALTHY[name as keyof MachineState] as number;
      return [name, healthy + ((value as number) - healthy) * Math.min(1, minute / 30)];
    });
    return Object.fromEntries(entries) as Change;
  };
}

/** A quantity beyond its threshold. The healthy machine stays just short of it, except for brief peaks. */
function level(bad: Change, worst: Change, near: Change): Record<Shape, Course> {
  return {
    steady: always(bad),
    intermittent: cycle(3, 4, bad),
    slow: ramp(bad),
    total: worsening(always(bad), worst),
    lookalike: both(always(near), cycle(0.5, 20, bad, 5)),
  };
}

/** A resource that is used up. A lull lowers its rate below the threshold for the whole range. */
function saturation(bad: Change, full: Change): Record<Shape, Course> {
  return { ...level(bad, full, {}), intermittent: cycle(9, 10, full), lookalike: cycle(2, 5, full, 3) };
}

/** A part that either works or fails. It fails slowly if it recovers rarely. */
function outage(bad: Change, worst: Change = bad): Record<Shape, Course> {
  return {
    steady: always(bad),
    intermittent: cycle(0.5, 1, bad),
    slow: cycle(12, 14, bad),
    total: worsening(always(bad), worst),
    lookalike: cycle(0.5, 10, bad, 5),
  };
}

const NEARLY_FULL = {
  ...level({ dataFree: 0.05 }, { dataFree: 0 }, { dataFree: 0.11 }),
  subject: { mountpoint: '/data' },
};

const shrinking =
  (usedAt: (minute: number) => number): Course =>
  (minute) => ({ growingFree: Math.max(0, HEALTHY.growingFree - usedAt(minute)) });
const FILLING = {
  subject: { mountpoint: '/growing' },
  steady: shrinking((minute) => 0.002 * minute),
  intermittent: shrinking((minute) => 0.01 * Math.ceil(minute / 5)),
  slow: shrinking((minute) => (HEALTHY.growingFree * minute) / (20 * 60)),
  total: shrinking((minute) => (HEALTHY.growingFree * minute) / WORST_MINUTE),
  // A log is rotated.
  lookalike: shrinking((minute) => 0.005 * (minute % 12)),
};

const HYPERVISOR = { memoryGib: 256, hugePagesGib: 224, availableGib: 19, swapFree: 0 };
const ZFS_SERVER = { availableGib: 1, arcGib: 10, swapFree: 0 };
const SHORT_OF_MEMORY = {
  ...level({ availableGib: 1, hugePagesGib: 4, swapFree: 0.05 }, { availableGib: 0, swapFree: 0 }, {}),
  lookalike: until(30, always(HYPERVISOR), always(ZFS_SERVER)),
};

const LOSING_DISKS = {
  ...outage({ parity: ARRAYS.degraded }),
  subject: { device: 'md0' },
  total: until(
    50,
    worsening(always({ parity: ARRAYS.degraded }), { parity: ARRAYS.broken }),
    always({ parity: ARRAYS.unassembled }),
  ),
  lookalike: always({ parity: ARRAYS.checking }),
};

const FLAPPING = cycle(0.5, 1, { isLinkUp: false });
const UNPLUGGED = { isLinkUp: false, otherPackets: 0 };

export const ROWS: Readonly<Record<string, Row>> = {
  HostOffline: {
    summary: 'Host HOST is offline',
    targets: ['node exporter', 'ringwatch agent'],
    ...outage({ reach: 'down' }, { reach: 'silent' }),
    // An agent delivers its buffer whenever it returns, so each of its outages is an incident.
    only: { intermittent: 'exporter', slow: 'exporter' },
    earlyAlertsMax: 3,
    intermittent: cycle(0.75, 1, { reach: 'down' }),
    slow: cycle(3, 4, { reach: 'down' }),
    lookalike: cycle(0.25, 2, { reach: 'down' }, 1),
  },
  RingwatchTargetDown: {
    summary: 'Target HOST of job sql is down',
    targets: ['sql db:9187'],
    subject: { job: 'sql' },
    ...outage({ isTargetUp: false }),
    intermittent: cycle(0.75, 1, { isTargetUp: false }),
    slow: cycle(3, 4, { isTargetUp: false }),
  },
  CheckFailing: {
    summary: 'The check of HOST fails',
    targets: ['checks https://shop.example'],
    ...outage({ isSiteUp: false }),
    intermittent: cycle(0.75, 1, { isSiteUp: false }),
    slow: cycle(7, 8, { isSiteUp: false }),
  },
  CheckCertificateExpiring: {
    summary: 'The certificate of HOST expires in 5.0 days',
    targets: ['checks https://shop.example'],
    ...outage({ certificateDays: 5 }, { certificateDays: Number.NaN }),
    slow: (minute) => ({ certificateDays: 14 + (20 - minute) / 1_440 }),
    lookalike: always({ certificateDays: 14.5 }),
  },
  HostDiskNearlyFull: { summary: 'File system /data on HOST has 5% of its space available', ...NEARLY_FULL },
  HostInodesNearlyExhausted: {
    summary: 'File system /data on HOST has 5% of its inodes free',
    ...NEARLY_FULL,
  },
  HostDiskFullWithinADay: { summary: 'File system /growing on HOST will be full in 2h 42m 0s', ...FILLING },
  HostInodesExhaustedWithinADay: {
    summary: 'File system /growing on HOST will have no free inode in 2h 42m 0s',
    ...FILLING,
  },
  HostFilesystemBecameReadOnly: {
    summary: 'File system /remounted on HOST has become read-only',
    ...outage({ remountedOptions: 'ro' }, { remountedOptions: 'ro', remountedFails: true }),
    only: { slow: 'agent' },
    slow: until(20, always({}), always({ remountedOptions: 'rw,emergency_ro' })),
    // `/archive` is always read-only.
    lookalike: always({}),
  },
  HostFilesystemFailing: {
    summary: 'File system /failing on HOST returns errors or does not respond',
    subject: { mountpoint: '/failing' },
    ...outage({ failingMount: 'error' }, { failingMount: 'shutdown' }),
    only: { total: 'agent' },
  },
  HostRaidDegraded: { summary: 'RAID array md0 on HOST lacks 1 of its disks', ...LOSING_DISKS },
  HostRaidDiskFailed: { summary: 'RAID array md0 on HOST has 1 failed disk(s)', ...LOSING_DISKS },
  HostRaidBroken: {
    summary: 'RAID array md1 on HOST does not work',
    subject: { device: 'md1' },
    ...outage({ stripe: ARRAYS.brokenStripe }, { stripe: ARRAYS.unassembled }),
    slow: until(20, always({}), always({ stripe: ARRAYS.broken })),
    lookalike: always({
      stripe: ARRAYS.reshaping,
      moreArrays: [`md126 : ${ARRAYS.contained}`, `md127 : ${ARRAYS.container}`],
    }),
  },
  HostMemoryLow: { summary: 'Host HOST has 8.333% of its memory available', ...SHORT_OF_MEMORY },
  HostSwapNearlyFull: { summary: 'Host HOST uses 95% of its swap space', ...SHORT_OF_MEMORY },
  HostMemoryLimitNear: {
    summary: 'Host HOST uses 97% of its memory limit',
    only: 'agent',
    ...level({ limitUsed: 0.97 }, { limitUsed: 1 }, { limitUsed: 0.85 }),
  },
  HostMemoryCorrupted: {
    summary: 'Host HOST has 8kiB of corrupt memory',
    ...level({ corruptKib: 8 }, { corruptKib: 2 ** 20 }, {}),
    lookalike: always({}),
  },
  HostProcessOomKilled: {
    summary: 'Host HOST has killed 10 process(es) for lack of memory in 5 minutes',
    steady: always({ oomKillsPerMinute: 2 }),
    intermittent: cycle(1, 7, { oomKillsPerMinute: 2 }),
    slow: cycle(1, 13, { oomKillsPerMinute: 1 }),
    total: always({ oomKillsPerMinute: 600 }),
    // The counter has earlier kills.
    lookalike: always({}),
  },
  HostMajorFaultsHigh: {
    summary: 'Host HOST has 900 major page faults per second',
    ...level({ majorFaults: 900 }, { majorFaults: 1e5 }, { majorFaults: 400 }),
  },
  HostMemoryStalled: {
    summary: 'All tasks of HOST wait for memory 30% of the time',
    ...level({ memoryStalled: 0.3 }, { memoryStalled: 1 }, { memoryStalled: 0.07 }),
  },
  HostIoStalled: {
    summary: 'All tasks of HOST wait for I/O 70% of the time',
    ...level({ ioStalled: 0.7 }, { ioStalled: 1 }, { ioStalled: 0.4 }),
  },
  HostDiskSaturated: {
    summary: 'Disk sda of HOST is always busy, with 32 requests in its queue',
    // No request of a hung disk completes.
    ...level({ diskQueue: 32 }, { diskQueue: 0 }, { diskQueue: 8 }),
  },
  HostCpuSaturated: {
    summary: 'The CPU of HOST is 95% busy',
    ...saturation({ cpuBusy: 0.95 }, { cpuBusy: 1 }),
  },
  HostCpuStolen: {
    summary: 'The hypervisor withholds 30% of the CPU time of HOST',
    ...level({ cpuStolen: 0.3 }, { cpuStolen: 1 }, { cpuStolen: 0.15 }),
  },
  HostOverloaded: {
    summary: 'Host HOST has a load of 4.5 tasks per core',
    ...level({ load: 9 }, { load: 5_000 }, { load: 5.5 }),
  },
  HostOpenFilesNearLimit: {
    summary: 'Host HOST uses 90% of its file handles',
    ...level({ openFiles: 0.9 }, { openFiles: 1 }, { openFiles: 0.75 }),
  },
  HostServiceFailed: {
    summary: 'Unit backup.service on HOST has failed',
    subject: { name: 'backup.service' },
    ...outage({ hasBackupFailed: true }),
  },
  HostServiceRestarting: {
    summary: 'Service shop.service on HOST has restarted 40 times in 10 minutes',
    steady: always({ restartsPerMinute: 4 }),
    intermittent: cycle(1, 7, { restartsPerMinute: 4 }),
    slow: always({ restartsPerMinute: 1 / 4 }),
    // systemd gives up.
    total: worsening(always({ restartsPerMinute: 4 }), { hasShopFailed: true }),
    lookalike: cycle(1, 20, { restartsPerMinute: 2 }, 5),
  },
  HostClockUnsynchronised: {
    summary: 'The clock of HOST is not synchronised',
    ...outage({ isSynchronised: false }),
    lookalike: cycle(5, 30, { isSynchronised: false }, 5),
  },
  HostClockOffsetHigh: {
    summary: 'The clock of HOST differs from its time source by 250ms',
    only: 'exporter',
    // A clock without a source has no offset.
    ...level({ clockOffset: -0.25 }, { clockOffset: 0 }, { clockOffset: 0.02 }),
  },
  HostTextFileUnreadable: {
    summary: 'Node exporter on HOST cannot read a text file',
    only: 'exporter',
    ...outage({ textFile: 'jobs{' }, { textFile: '\0' }),
  },
  HostLinkFlapping: {
    summary: 'Interface eth1 of HOST has gone down or up 19 times in 10 minutes',
    steady: FLAPPING,
    intermittent: (minute) => (minute % 9 < 2 ? FLAPPING(minute) : {}),
    slow: cycle(0.5, 4, { isLinkUp: false }),
    total: worsening(FLAPPING, UNPLUGGED),
    // A switch restarts.
    lookalike: cycle(2, 30, { isLinkUp: false }, 5),
  },
  HostBondDegraded: {
    summary: 'Bond bond0 of HOST lacks 1 of its links',
    only: 'exporter',
    ...outage({ bondLinks: 1 }, { bondLinks: 0 }),
  },
  HostPacketErrorsHigh: {
    summary: 'Interface eth1 of HOST has errors in 5% of its packets',
    ...level({ errors: 0.05 }, UNPLUGGED, { errors: 0.005 }),
  },
  HostPacketDropsHigh: {
    summary: 'Interface eth0 of HOST drops 5% of its packets',
    ...level({ dropped: 0.05 }, { dropped: 1 }, { dropped: 0.01 }),
  },
  HostLinkSaturated: {
    summary: 'Interface eth0 of HOST uses 95% of its bandwidth',
    ...saturation({ linkUsed: 0.95 }, { linkUsed: 1 }),
  },
  HostConntrackNearlyFull: {
    summary: 'The connection tracking table of HOST is 95% full',
    ...level({ conntrack: 0.95 }, { conntrack: 1 }, { conntrack: 0.75 }),
  },
  HostListenQueueOverflowing: {
    summary: 'Host HOST drops 4 TCP connections per second at a full accept queue',
    ...level({ listenOverflows: 4 }, { listenOverflows: 1e4 }, { listenOverflows: 0.5 }),
  },
  HostUdpBufferOverflowing: {
    summary: 'Host HOST drops 40 UDP datagrams per second at a full receive buffer',
    ...level({ udpErrors: 40 }, { udpErrors: 1e6 }, { udpErrors: 5 }),
  },
};

/** The machine is healthy before the minute 0, and from {@link REPAIR_MINUTE} on. */
export function stateAt(shape: Shape, minute: number): MachineState {
  if (minute < 0 || minute >= REPAIR_MINUTE) return HEALTHY;
  return Object.assign(
    { ...HEALTHY },
    ...Object.values(ROWS).map((row) => row[shape](minute)),
  ) as MachineState;
}
