/**
 * A synthetic host with realistic metrics, labelled `synthetic="true"` to distinguish it from real hosts.
 *
 * 1. Counters are monotonic and gauges stay in range, so charts and alerts behave as with real hosts.
 * 2. Values have a kernel's granularity, so they compress like real data: CPU time in hundredths of a second,
 *    disk traffic in sectors, memory in KiB, other counts as integers, and load with two decimals.
 */
import { formatSeriesKey, type Labels } from '@ringwatch/metrics';
import { withIncident, type Resource } from './incidents.ts';
import { RandomWalk, seededRandom } from './random-walk.ts';

const ROLES = ['web', 'api', 'db', 'cache', 'queue'] as const;
const ZONES = ['a', 'b', 'c'] as const;
const CORES = 2;
const GIB = 1024 ** 3;
const KIB = 1024;
const SECTOR_BYTES = 512;
const BLOCK_BYTES = 4_096;
/** The share of a file system that only root can use. */
const RESERVE = 0.05;
const DAY_SECONDS = 86_400;
const TICKS_PER_SECOND = 100;
/** The split of a core's busy time by mode. The remaining time is idle. */
const BUSY_SHARES = [
  ['user', 0.7],
  ['system', 0.25],
  ['iowait', 0.05],
] as const;

/** A host runs backwards to generate its history. */
type Direction = 'forwards' | 'backwards';

export class DemoHost {
  readonly id: string;
  readonly labels: Labels;
  readonly #cores: readonly RandomWalk[];
  readonly #memory: RandomWalk;
  readonly #network: RandomWalk;
  readonly #disk: RandomWalk;
  readonly #memoryBytes: number;
  readonly #counters = new Map<string, number>();
  /** The fractional amounts carried over to the next step, by counter. */
  readonly #remainders = new Map<string, number>();
  readonly #number: number;
  readonly #direction: Direction;
  readonly #rootUsed: number;
  readonly #dataUsed: number;
  readonly #startUptimeSeconds: number;
  #load: number;
  /** The time since the demo's start. It is negative in the history. */
  #seconds = 0;

  /** @param number 1 for the first host; the same number gives the same host. */
  constructor(number: number, direction: Direction = 'forwards') {
    this.#number = number;
    this.#direction = direction;
    const random = seededRandom(number * 7_919);
    const role = ROLES[number % ROLES.length] as string;
    this.id = `demo-${role}-${String(number).padStart(4, '0')}`;
    this.labels = { synthetic: 'true', role, zone: ZONES[number % ZONES.length] as string };
    this.#memoryBytes = GIB * 2 ** (2 + Math.floor(random.next() * 4));
    const home = 0.05 + random.next() ** 2 * 0.7;
    this.#cores = Array.from(
      { length: CORES },
      () => new RandomWalk(random, { min: 0.01, max: 1, home, step: 0.04 }),
    );
    this.#load = this.#withIncident('cpu', home) * CORES;
    const memoryHome = 0.3 + random.next() * 0.4;
    this.#memory = new RandomWalk(random, { min: 0.1, max: 0.95, home: memoryHome, step: 0.004 });
    this.#network = new RandomWalk(random, {
      min: 1e3,
      max: 1e8,
      home: 10 ** (4 + random.next() * 3),
      step: 2e5,
    });
    this.#disk = new RandomWalk(random, { min: 0, max: 2e8, home: 10 ** (3 + random.next() * 4), step: 1e5 });
    this.#rootUsed = 0.15 + random.next() * 0.3;
    this.#dataUsed = 0.2 + random.next() * 0.5;
    this.#startUptimeSeconds = (2 + random.next() * 120) * DAY_SECONDS;
  }

  /** Advances the host by `seconds` and returns its values by series key. */
  advance(seconds: number): ReadonlyMap<string, number> {
    const values = new Map<string, number>();
    this.#seconds += this.#direction === 'forwards' ? seconds : -seconds;
    let busy = 0;
    for (const [cpu, walk] of this.#cores.entries())
      busy += this.#addCore(values, String(cpu), this.#withIncident('cpu', walk.advance(seconds)), seconds);
    this.#load += (busy - this.#load) * Math.min(1, seconds / 60);
    values.set('load1', Math.round(this.#load * 100) / 100);
    const usedBytes = this.#withIncident('memory', this.#memory.advance(seconds)) * this.#memoryBytes;
    values.set('memory_total_bytes', this.#memoryBytes);
    values.set('memory_available_bytes', Math.round((this.#memoryBytes - usedBytes) / KIB) * KIB);
    const received = this.#withIncident('network', this.#network.advance(seconds)) * seconds;
    const device = { device: 'eth0' };
    this.#count(values, formatSeriesKey('network_receive_bytes_total', device), received);
    this.#count(values, formatSeriesKey('network_transmit_bytes_total', device), received * 0.6);
    const written = this.#disk.advance(seconds) * seconds;
    const disk = { device: 'vda' };
    this.#count(values, formatSeriesKey('disk_written_bytes_total', disk), written, SECTOR_BYTES);
    this.#count(values, formatSeriesKey('disk_read_bytes_total', disk), written * 0.3, SECTOR_BYTES);
    addFileSystem(values, '/', 40 * GIB, this.#rootUsed);
    addFileSystem(values, '/data', 500 * GIB, this.#withIncident('space', this.#dataUsed));
    values.set('uptime_seconds', Math.round(this.#startUptimeSeconds + this.#seconds));
    return values;
  }

  #withIncident(resource: Resource, normal: number): number {
    return withIncident(this.#number, resource, this.#seconds, normal);
  }

  /** Distributes the elapsed ticks among the CPU modes, and returns the core's utilization. */
  #addCore(values: Map<string, number>, cpu: string, busy: number, seconds: number): number {
    let left = this.#whole(`ticks of ${cpu}`, seconds * TICKS_PER_SECOND, Number.POSITIVE_INFINITY);
    const add = (mode: string, ticks: number): void => {
      left -= ticks;
      const key = formatSeriesKey('cpu_seconds_total', { cpu, mode });
      values.set(key, this.#add(key, ticks) / TICKS_PER_SECOND);
    };
    for (const [mode, share] of BUSY_SHARES)
      add(mode, this.#whole(`${mode} of ${cpu}`, busy * share * seconds * TICKS_PER_SECOND, left));
    add('idle', left);
    return busy;
  }

  /** Adds `bytes` to a counter, in multiples of `unit`. */
  #count(values: Map<string, number>, key: string, bytes: number, unit = 1): void {
    values.set(key, this.#add(key, this.#whole(key, bytes / unit, Number.POSITIVE_INFINITY)) * unit);
  }

  #add(key: string, amount: number): number {
    const total = (this.#counters.get(key) ?? 0) + amount;
    this.#counters.set(key, total);
    return total;
  }

  /** Returns the integer part of `amount` plus the carry, at most `max`, and carries the rest over. */
  #whole(of: string, amount: number, max: number): number {
    const due = (this.#remainders.get(of) ?? 0) + amount;
    const whole = Math.min(max, Math.floor(due + 1e-9));
    this.#remainders.set(of, due - whole);
    return whole;
  }
}

/** @param used the utilization that `df` would show, from 0 to 1. */
function addFileSystem(values: Map<string, number>, mountpoint: string, size: number, used: number): void {
  const available = size * (1 - RESERVE) * (1 - used);
  for (const [part, bytes] of Object.entries({ size, available, free: available + size * RESERVE })) {
    const key = formatSeriesKey(`filesystem_${part}_bytes`, { mountpoint, fstype: 'ext4' });
    values.set(key, Math.round(bytes / BLOCK_BYTES) * BLOCK_BYTES);
  }
}
