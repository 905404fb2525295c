/** The reports of a simulated fleet. Each is a function of its host and second, so nothing is stored. */
import type { Labels } from '@ringwatch/metrics';
import { createAgentModel, scramble, valueOf, type HostModel } from '../../src/fleet/host-models.ts';

export const HOUR = 3_600;
export const DAY = 24 * HOUR;
/** The host label that divides the fleet into {@link GROUPS} groups. */
export const GROUP_LABEL = 'env';
export const GROUPS = 4;
/** The host page shows this host, which therefore always has all series. */
export const SHOWN_HOST = 0;
/** The metrics that the queries over the whole fleet read. */
export const QUERIED_METRICS = new Set(['cpu_seconds_total', 'load1', 'uptime_seconds']);

/** A history ends at 12:35, when a broker has sealed the hours before 11:00. */
const END_OF_DAY_SECONDS = 12 * HOUR + 35 * 60;
const UNSEALED_SECONDS = 95 * 60;
/** The Top page also ranks an earlier range, which begins up to this part of the range sooner. */
const EARLIER_PART = 1 / 12;
const LOOKBACK_SECONDS = 900;

/** An outage occurs once in each period, at a time that depends on the host. */
interface Outage {
  readonly periodSeconds: number;
  readonly seconds: number;
}

const RESTART: Outage = { periodSeconds: 6 * HOUR, seconds: 90 };
const GAPS: readonly Outage[] = [
  { periodSeconds: 4 * HOUR, seconds: 400 },
  { periodSeconds: HOUR / 2, seconds: 7 },
];
const JITTER_MS = 40;
/** An iowait counter falls back to its value of `seconds` ago in one report out of `every`. */
const DIP = { every: 600, seconds: 3 };

export interface FleetShape {
  readonly hosts: number;
  readonly hours: number;
  readonly cores: number;
  readonly isQueriedOnly: boolean;
  readonly isIrregular: boolean;
}

/** The reports of one host in a range. */
export interface Timeline {
  /** Unix seconds. */
  readonly times: Float64Array;
  /** The seconds since the host's start. The values depend on them, so a restart resets the counters. */
  readonly uptimes: Int32Array;
}

/** Returns the latest end of a history that is not in the future, in Unix seconds. */
export function findLatestEnd(): number {
  return Math.floor((Date.now() / 1_000 - END_OF_DAY_SECONDS) / DAY) * DAY + END_OF_DAY_SECONDS;
}

export function groupOf(host: number): Labels {
  return { [GROUP_LABEL]: `${GROUP_LABEL}${host % GROUPS}` };
}

export class History {
  readonly shape: FleetShape;
  /** Unix seconds: start < sealedUntil < end. */
  readonly start: number;
  readonly sealedUntil: number;
  readonly end: number;
  readonly #full: HostModel;
  readonly #reduced: HostModel;

  constructor(shape: FleetShape, end: number) {
    this.shape = shape;
    this.end = end;
    this.sealedUntil = end - UNSEALED_SECONDS;
    const earliest = end - shape.hours * HOUR * (1 + EARLIER_PART) - LOOKBACK_SECONDS;
    this.start = Math.min(Math.floor(earliest / HOUR) * HOUR, this.sealedUntil - HOUR);
    const agent = createAgentModel(shape.cores);
    const uptime = { name: 'uptime_seconds', labels: {}, curve: (_: number, __: number, up: number) => up };
    this.#full = { ...agent, series: [...agent.series, uptime] };
    this.#reduced = { ...agent, series: this.#full.series.filter(({ name }) => QUERIED_METRICS.has(name)) };
  }

  get hosts(): number[] {
    return Array.from({ length: this.shape.hosts }, (_, host) => host);
  }

  modelOf(host: number): HostModel {
    return this.shape.isQueriedOnly && host !== SHOWN_HOST ? this.#reduced : this.#full;
  }

  /** Returns the reports of the seconds from `from` to before `to`. */
  createTimeline(host: number, from = this.start, to = this.end): Timeline {
    const { isIrregular } = this.shape;
    const times = new Float64Array(to - from);
    const uptimes = new Int32Array(to - from);
    let rows = 0;
    for (let second = from; second < to; second++) {
      const elapsed = second - this.start;
      if (isIrregular && isSilent(host, elapsed)) continue;
      const jitterMs = isIrregular ? scramble(scramble(host + 1) + elapsed) % JITTER_MS : 0;
      times[rows] = (1_000 * second + jitterMs) / 1_000;
      uptimes[rows] = elapsed - (isIrregular ? findLastBoot(host, elapsed) : -DAY);
      rows++;
    }
    return { times: times.subarray(0, rows), uptimes: uptimes.subarray(0, rows) };
  }

  /** @param series a position in the host's model. */
  createValues(host: number, series: number, { uptimes }: Timeline): Float64Array {
    const model = this.modelOf(host);
    const hasDips = this.shape.isIrregular && model.series[series]?.labels['mode'] === 'iowait';
    const dipSeed = scramble(1 + host * model.series.length + series) >>> 1;
    const values = new Float64Array(uptimes.length);
    for (let row = 0; row < values.length; row++) {
      const uptime = uptimes[row] as number;
      const isDip = hasDips && scramble(dipSeed + uptime) % DIP.every === 0;
      values[row] = valueOf(model, host, series, isDip ? uptime - DIP.seconds : uptime);
    }
    return values;
  }

  countReports(host: number, to = this.end): number {
    return this.createTimeline(host, this.start, to).times.length;
  }

  countSamples(to: number): number {
    const counts = this.hosts.map((host) => this.countReports(host, to) * this.modelOf(host).series.length);
    return counts.reduce((sum, count) => sum + count, 0);
  }
}

/** Returns the start of the outage in the period of `elapsed`. Both count from the history's start. */
function findOutage(host: number, { periodSeconds, seconds }: Outage, elapsed: number): number {
  const period = Math.floor(elapsed / periodSeconds);
  const offset = scramble(scramble(host + periodSeconds) + period) % (periodSeconds - seconds);
  return period * periodSeconds + offset;
}

function isDuring(host: number, outage: Outage, elapsed: number): boolean {
  const from = findOutage(host, outage, elapsed);
  return elapsed >= from && elapsed < from + outage.seconds;
}

function isSilent(host: number, elapsed: number): boolean {
  return isDuring(host, RESTART, elapsed) || GAPS.some((gap) => isDuring(host, gap, elapsed));
}

function findLastBoot(host: number, elapsed: number): number {
  const boot = findOutage(host, RESTART, elapsed);
  return boot <= elapsed ? boot : findOutage(host, RESTART, elapsed - RESTART.periodSeconds);
}
