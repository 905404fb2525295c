/** The files in `/proc` and `/sys` of a machine with two cores, in the formats of Linux 6. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const GIB_KIB = 1_024 ** 2;
/** The speed of the link is 1,000 Mbit/s. */
const LINK_BYTES = 125e6;

/** A busy machine stays just short of each alert. A broken machine has every fault. */
export type Condition = 'busy' | 'broken';

/** The increase of each counter per second, for a busy and for a broken machine. */
const RATES = {
  userTicks: [70, 65],
  idleTicks: [5, 3],
  iowaitTicks: [10, 2],
  stealTicks: [15, 30],
  oomKills: [0, 1 / 30],
  majorFaults: [400, 900],
  memoryStallMicros: [80_000, 300_000],
  ioStallMicros: [400_000, 700_000],
  diskBusyMs: [1_000, 1_000],
  diskQueueMs: [8_000, 32_000],
  bytes: [0.8 * LINK_BYTES, 0.95 * LINK_BYTES],
  packets: [10_000, 9_500],
  errors: [50, 500],
  drops: [100, 500],
  listenOverflows: [0.5, 20],
  udpErrors: [5, 200],
  /** One restart in four minutes, or four in a minute. */
  restarts: [1 / 240, 1 / 15],
  newInodes: [0, 10],
} as const;

export type Counters = Record<keyof typeof RATES, number>;

export class KernelFiles {
  readonly root: string;
  condition: Condition = 'busy';
  #seconds = 0;
  readonly #counters = new Map<string, number>();

  constructor(root: string) {
    this.root = root;
  }

  get isBroken(): boolean {
    return this.condition === 'broken';
  }

  get counters(): Counters {
    const entries = Object.keys(RATES).map((name) => [name, Math.floor(this.#counters.get(name) ?? 0)]);
    return Object.fromEntries(entries) as Counters;
  }

  /** Lets time pass, and writes the files. */
  advance(seconds: number): void {
    this.#seconds += seconds;
    for (const [name, rates] of Object.entries(RATES))
      this.#counters.set(name, (this.#counters.get(name) ?? 0) + seconds * rates[this.isBroken ? 1 : 0]);
    this.write({ ...this.#cpuAndMemory(), ...this.#storage(), ...this.#network(seconds) });
  }

  write(files: Readonly<Record<string, string>>): void {
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(this.root, path)), { recursive: true });
      writeFileSync(join(this.root, path), `${text}\n`);
    }
  }

  #choose<T>(busy: T, broken: T): T {
    return this.isBroken ? broken : busy;
  }

  #cpuAndMemory(): Record<string, string> {
    const { userTicks, idleTicks, iowaitTicks, stealTicks, oomKills, majorFaults, ...stalls } = this.counters;
    const ticks = `${userTicks} 0 0 ${idleTicks} ${iowaitTicks} 0 0 ${stealTicks} 0 0`;
    const memoryKib = {
      MemTotal: 16 * GIB_KIB,
      MemFree: GIB_KIB,
      MemAvailable: this.#choose(5, 2) * GIB_KIB,
      SwapTotal: 4 * GIB_KIB,
      SwapFree: 0.0625 * GIB_KIB,
      HardwareCorrupted: this.#choose(0, 8),
    };
    const load = this.#choose('5.50', '9.00');
    return {
      'proc/stat': `cpu  ${ticks}\ncpu0 ${ticks}\ncpu1 ${ticks}\nctxt 1\nbtime 1700000000\nprocesses 1`,
      'proc/loadavg': `${load} ${load} ${load} 3/400 1234`,
      'proc/uptime': `${this.#seconds}.00 0.00`,
      'proc/meminfo': Object.entries(memoryKib)
        .map(([name, kib]) => `${name}:   ${kib} kB`)
        .join('\n'),
      'proc/vmstat': `pgmajfault ${majorFaults}\noom_kill ${oomKills}`,
      'proc/pressure/cpu': pressure(0),
      'proc/pressure/memory': pressure(stalls.memoryStallMicros),
      'proc/pressure/io': pressure(stalls.ioStallMicros),
      'proc/sys/fs/file-nr': `${this.#choose(7_500, 9_000)}\t0\t10000`,
      'sys/devices/system/cpu/cpu0/online': '1',
      'sys/fs/cgroup/memory.max': '1000000000',
      'sys/fs/cgroup/memory.current': '990000000',
      'sys/fs/cgroup/memory.stat': `inactive_file ${this.#choose(400_000_000, 20_000_000)}`,
    };
  }

  #storage(): Record<string, string> {
    const { diskBusyMs, diskQueueMs } = this.counters;
    const statistics = `1 0 8 1 1 0 8 1 0 ${diskBusyMs} ${diskQueueMs} 0 0 0 0 0 0`;
    return {
      'proc/diskstats': `   8       0 sda ${statistics}\n   8       1 sda1 ${statistics}`,
      'proc/mdstat': [
        'Personalities : [raid1]',
        `md0 : active raid1 sdc1[1]${this.#choose('', '(F)')} sdb1[0]`,
        `      1046528 blocks super 1.2 ${this.#choose('[2/2] [UU]', '[2/1] [U_]')}`,
        '',
        'unused devices: <none>',
      ].join('\n'),
      'proc/1/mounts': [
        '/dev/sda1 /data ext4 rw,relatime 0 0',
        `/dev/sda2 /remounted ext4 ${this.#choose('rw', 'ro')},relatime,errors=remount-ro 0 0`,
        '/dev/sda3 /failing xfs rw,relatime 0 0',
        '/dev/sda4 /archive ext4 ro,relatime 0 0',
        '/dev/sda5 /private ext4 rw,relatime 0 0',
      ].join('\n'),
    };
  }

  #network(stepSeconds: number): Record<string, string> {
    const { bytes, packets, errors, drops, listenOverflows, udpErrors } = this.counters;
    const traffic = `${bytes} ${packets} ${errors} ${drops} 0 0 0 0 ${packets} ${packets} 0 0 0 0 0 0`;
    const isDown = this.isBroken && (this.#seconds / stepSeconds) % 2 === 0;
    const devices = [
      'Inter-|   Receive                                                |  Transmit',
      ' face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs drop fifo ' +
        'colls carrier compressed',
      `  eth0: ${traffic}`,
      ` veth1: ${traffic}`,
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
      'proc/sys/net/netfilter/nf_conntrack_count': this.#choose('750', '950'),
      'proc/sys/net/netfilter/nf_conntrack_max': '1000',
      'sys/class/net/eth0/device/vendor': '0x8086',
      'sys/class/net/eth0/operstate': isDown ? 'down' : 'up',
      'sys/class/net/eth0/speed': '1000',
      'sys/class/net/veth1/operstate': isDown ? 'down' : 'up',
      'sys/class/net/bonding_masters': 'bond0',
      'sys/class/net/bond0/bonding/slaves': 'eth0 eth1',
      'sys/class/net/bond0/lower_eth0/bonding_slave/mii_status': 'up',
      'sys/class/net/bond0/lower_eth1/bonding_slave/mii_status': this.#choose('up', 'down'),
    };
  }
}

function pressure(totalMicros: number): string {
  const totals = `avg10=0.00 avg60=0.00 avg300=0.00 total=${totalMicros}`;
  return `some ${totals}\nfull ${totals}`;
}
