/** What the built-in rules observe of a machine, and of a target and a site that it watches. */

const RAID5 = '1953260544 blocks super 1.2 level 5, 512k chunk, algorithm 2';
const RAID0 = '1000079360 blocks super 1.2 512k chunks';
const BAR = '[=========>...........]';
const PROGRESS = '= 48.0% (468782530/976630272) finish=42.3min speed=200000K/sec';

/** Entries of `/proc/mdstat`, as `md_seq_show` in the kernel's drivers/md/md.c prints them. */
export const ARRAYS = {
  complete: `active raid5 sdd[2] sdc[1] sdb[0]\n${RAID5} [3/3] [UUU]`,
  checking: `active raid5 sdd[2] sdc[1] sdb[0]\n${RAID5} [3/3] [UUU]\n${BAR}  check ${PROGRESS}`,
  reshaping: `active raid5 sdg[2] sdf[1] sde[0]\n${RAID5} [3/3] [UUU]\n${BAR}  reshape ${PROGRESS}`,
  degraded: `active raid5 sdd[2](F) sdc[1] sdb[0]\n${RAID5} [3/2] [UU_]`,
  broken: `broken raid5 sdd[2](F) sdc[1](F) sdb[0]\n${RAID5} [3/1] [U__]`,
  stripe: `active raid0 sdf[1] sde[0]\n${RAID0}`,
  brokenStripe: `broken raid0 sdf[1] sde[0]\n${RAID0}`,
  unassembled: 'inactive sdb[0](S)\n976630488 blocks super 1.2',
  container: 'inactive sdi[1](S) sdh[0](S)\n10402 blocks super external:imsm',
  contained:
    'active (auto-read-only) raid1 sdh[1] sdi[0]\n976759808 blocks super external:/md127/0 [2/2] [UU]',
};

/** A number is a share from 0 to 1 or a rate per second, unless its name has a unit. */
export const HEALTHY = {
  cpuBusy: 0.2,
  cpuStolen: 0,
  load: 1,
  memoryGib: 16,
  availableGib: 8,
  hugePagesGib: 0,
  arcGib: 0,
  swapFree: 1,
  corruptKib: 0,
  /** The part of the guest's memory limit that is no cache. The cache fills the rest. */
  limitUsed: 0.3,
  oomKillsPerMinute: 0,
  majorFaults: 0,
  memoryStalled: 0,
  ioStalled: 0,
  /** The mean length of the queue, by the time of completed requests. */
  diskQueue: 1,
  openFiles: 0.1,
  /** The space and the inodes of `/data`, and of `/growing`. */
  dataFree: 0.5,
  growingFree: 0.45,
  remountedOptions: 'rw',
  remountedFails: false,
  failingMount: 'works' as 'works' | 'error' | 'shutdown',
  /** The arrays md0 and md1. */
  parity: ARRAYS.complete,
  stripe: ARRAYS.stripe,
  moreArrays: [] as readonly string[],
  /** Of eth0. */
  linkUsed: 0.1,
  dropped: 0,
  /** Of eth1. */
  isLinkUp: true,
  otherPackets: 10_000,
  errors: 0,
  bondLinks: 2,
  conntrack: 0.1,
  listenOverflows: 0,
  udpErrors: 0,
  hasBackupFailed: false,
  hasShopFailed: false,
  restartsPerMinute: 0,
  isSynchronised: true,
  clockOffset: 0,
  textFile: 'jobs 1',
  /** A silent machine has no samples at all. */
  reach: 'up' as 'up' | 'down' | 'silent',
  isTargetUp: true,
  isSiteUp: true,
  /** NaN if the check sees no certificate. */
  certificateDays: 80,
};

export type MachineState = Readonly<typeof HEALTHY>;
