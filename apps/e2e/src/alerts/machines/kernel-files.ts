/** The files in `/proc` and `/sys` of a machine with two cores, in the formats of Linux 6. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { HEALTHY, type MachineState } from './machine-state.ts';

const GIB_KIB = 1_024 ** 2;
/** The speed of each link is 1,000 Mbit/s. */
const LINK_BYTES = 125e6;

/** Returns the increase of each counter per second. */
function listRates(state: MachineState) {
  return {
    userTicks: 100 * Math.max(0, state.cpuBusy - state.cpuStolen),
    idleTicks: 100 * (1 - state.cpuBusy),
    stealTicks: 100 * state.cpuStolen,
    oomKills: state.oomKillsPerMinute / 60,
    majorFaults: state.majorFaults,
    memoryStallMicros: 1e6 * state.memoryStalled,
    ioStallMicros: 1e6 * state.ioStalled,
    diskBusyMs: 1_000,
    diskQueueMs: 1_000 * state.diskQueue,
    bytes: LINK_BYTES * state.linkUsed,
    packets: 10_000 * (1 - state.dropped),
    drops: 10_000 * state.dropped,
    otherPackets: state.otherPackets * (1 - state.errors),
    errors: state.otherPackets * state.errors,
    listenOverflows: state.listenOverflows,
    udpErrors: state.udpErrors,
    restarts: state.restartsPerMinute / 60,
  };
}

export type Counters = ReturnType<typeof listRates>;

export class KernelFiles {
  readonly root: string;
  state: MachineState = HEALTHY;
  #seconds = 0;
  readonly #counters = new Map<string, number>();
  readonly #texts = new Map<string, string>();

  constructor(root: string) {
    this.root = root;
  }

  get counters(): Counters {
    const entries = [...this.#counters].map(([name, value]) => [name, Math.floor(value + 1e-6)]);
    return Object.fromEntries(entries) as Counters;
  }

  /** Lets time pass, and writes the files. No counter starts at zero. */
  advance(seconds: number): void {
    this.#seconds += seconds;
    for (const [name, rate] of Object.entries(listRates(this.state)))
      this.#counters.set(name, (this.#counters.get(name) ?? 3) + seconds * rate);
    this.write({ ...this.#cpuAndMemory(), ...this.#storage(), ...this.#network(seconds) });
  }

  write(files: Readonly<Record<string, string>>): void {
    for (const [path, text] of Object.entries(files)) {
      if (this.#texts.get(path) === text) continue;
      if (!this.#texts.has(path)) mkdirSync(dirname(join(this.root, path)), { recursive: true });
      writeFileSync(join(this.root, path), `${text}\n`);
      this.#texts.set(path, text);
    }
  }

  #cpuAndMemory(): Record<string, string> {
    const { state } = this;
    const { userTicks, idleTicks, stealTicks, oomKills, majorFaults, ...stalls } = this.counters;
    const ticks = `${userTicks} 0 0 ${idleTicks} 0 0 0 ${stealTicks} 0 0`;
    const hugePages = Math.round(state.hugePagesGib * 512);
    const memoryKib = {
      MemTotal: state.memoryGib * GIB_KIB,
      MemFree: 0,
      MemAvailable: state.availableGib * GIB_KIB,
      SwapTotal: 4 * GIB_KIB,
      SwapFree: 4 * GIB_KIB * state.swapFree,
      HardwareCorrupted: state.corruptKib,
      Hugepagesize: 2_048,
      Hugetlb: 2_048 * hugePages,
    };
    const load = state.load.toFixed(2);
    const anonymousBytes = Math.round(1e9 * state.limitUsed);
    return {
      'proc/stat': `cpu  ${ticks}\ncpu0 ${ticks}\ncpu1 ${ticks}\nctxt 1\nbtime 1700000000\nprocesses 1`,
      'proc/loadavg': `${load} ${load} ${load} 3/400 1234`,
      'proc/uptime': `${this.#seconds}.00 0.00`,
      'proc/meminfo': [
        ...Object.entries(memoryKib).map(([name, kib]) => `${name}:   ${Math.round(kib)} kB`),
        `HugePages_Total:   ${hugePages}`,
      ].join('\n'),
      'proc/spl/kstat/zfs/arcstats': [
        '9 1 0x01 2 96 1 2',
        'name                            type data',
        'c_min                           4    0',
        `size                            4    ${state.arcGib * 2 ** 30}`,
      ].join('\n'),
      'proc/vmstat': `pgmajfault ${majorFaults}\noom_kill ${oomKills}`,
      'proc/pressure/cpu': pressure(0),
      'proc/pressure/memory': pressure(stalls.memoryStallMicros),
      'proc/pressure/io': pressure(stalls.ioStallMicros),
      'proc/sys/fs/file-nr': `${Math.round(10_000 * state.openFiles)}\t0\t10000`,
      'sys/devices/system/cpu/cpu0/online': '1',
      'sys/fs/cgroup/memory.max': '1000000000',
      'sys/fs/cgroup/memory.current': '1000000000',
      'sys/fs/cgroup/memory.stat': `anon ${anonymousBytes}\nactive_file ${1e9 - anonymousBytes}`,
    };
  }

  #storage(): Record<string, string> {
    const { parity, stripe, moreArrays, remountedOptions, failingMount } = this.state;
    const { diskBusyMs, diskQueueMs } = this.counters;
    const statistics = `1 0 8 1 1 0 8 1 4 ${diskBusyMs} ${diskQueueMs} 0 0 0 0 0 0`;
    const arrays = [`md0 : ${parity}`, `md1 : ${stripe}`, ...moreArrays];
    return {
      'proc/diskstats': `   8       0 sda ${statistics}\n   8       1 sda1 ${statistics}`,
      'proc/mdstat': [
        'Personalities : [raid0] [raid1] [raid6] [raid5] [raid4]',
        ...arrays.map((text) => `${text.replaceAll('\n', '\n      ')}\n      `),
        'unused devices: <none>',
      ].join('\n'),
      'proc/1/mounts': [
        '/dev/sda1 /data ext4 rw,relatime 0 0',
        `/dev/sda2 /remounted ext4 ${remountedOptions},errors=remount-ro 0 0`,
        `/dev/sda3 /failing ext4 rw,relatime${failingMount === 'shutdown' ? ',shutdown' : ''} 0 0`,
        '/dev/sda4 /archive ext4 ro,relatime 0 0',
        '/dev/sda5 /private ext4 rw,relatime 0 0',
        '/dev/sda6 /growing xfs rw,relatime 0 0',
      ].join('\n'),
    };
  }

  #network(stepSeconds: number): Record<string, string> {
    const { isLinkUp, bondLinks, conntrack } = this.state;
    const { bytes, packets, drops, otherPackets, errors, listenOverflows, udpErrors } = this.counters;
    const sent = '1 1 0 0 0 0 0 0';
    const devices = [
      'Inter-|   Receive                                                |  Transmit',
      ' face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs drop fifo ' +
        'colls carrier compressed',
      `  eth0: ${bytes} ${packets} 0 ${drops} 0 0 0 0 ${sent}`,
      `  eth1: ${otherPackets} ${otherPackets} ${errors} 0 0 0 0 0 ${sent}`,
      // The interface of a container always seems to be in trouble.
      ` veth1: ${bytes} 1 ${packets} ${packets} 0 0 0 0 ${sent}`,
    ];
    const protocols = {
      dev: devices.join('\n'),
      snmp: `Udp: InDatagrams RcvbufErrors\nUdp: 1 ${udpErrors}`,
      netstat: `TcpExt: ListenOverflows ListenDrops\nTcpExt: ${listenOverflows} ${listenOverflows}`,
    };
    // The agent reads the namespaces of process 1.
    const copies = Object.entries(protocols).flatMap(([name, text]): [string, string][] => [
      [`proc/net/${name}`, text],
      [`proc/1/net/${name}`, text],
    ]);
    return {
      ...Object.fromEntries(copies),
      'proc/sys/net/netfilter/nf_conntrack_count': String(Math.round(1_000 * conntrack)),
      'proc/sys/net/netfilter/nf_conntrack_max': '1000',
      'sys/class/net/eth0/device/vendor': '0x8086',
      'sys/class/net/eth0/operstate': 'up',
      'sys/class/net/eth0/speed': '1000',
      'sys/class/net/eth1/device/vendor': '0x8086',
      'sys/class/net/eth1/operstate': linkState(isLinkUp),
      'sys/class/net/veth1/operstate': linkState((this.#seconds / stepSeconds) % 2 === 0),
      'sys/class/net/bonding_masters': 'bond0',
      'sys/class/net/bond0/bonding/slaves': 'eth2 eth3',
      'sys/class/net/bond0/lower_eth2/bonding_slave/mii_status': linkState(bondLinks > 0),
      'sys/class/net/bond0/lower_eth3/bonding_slave/mii_status': linkState(bondLinks > 1),
    };
  }
}

function linkState(isUp: boolean): string {
  return isUp ? 'up' : 'down';
}

function pressure(totalMicros: number): string {
  const totals = `avg10=0.00 avg60=0.00 avg300=0.00 total=${totalMicros}`;
  return `some ${totals}\nfull ${totals}`;
}
