/** Estimates a broker's and a Redis' needs for a whole fleet (docs/internals/capacity-model.md). */
import { formatBytes } from './text/format-bytes.ts';

const GIB = 2 ** 30;
const DAY_SECONDS = 86_400;
const ROLLUP_DAYS = 400;
/** The log keeps 15 minutes in half of its limit. */
const LOG_SECONDS = 1_800;
const HEAD = { seconds: 7_800, seriesBytes: 550, sampleBytes: 1.25, overhead: 1.5 };
/** The process, its threads and its caches. */
const BASE = { cores: 0.05, memoryBytes: 0.75 * GIB };
const HEADROOM = 1.25;
/** The main thread does more than half of a broker's work. */
const USABLE_CORES = 2;
const REPLICAS = 3;
/** The part of a broker's memory that is left for its queries. */
const QUERY_FRACTION = 1 / 4;
/** Redis keeps raw reports for 15 minutes, and seals blocks only while a fifth of its memory is free. */
const REDIS = { rawSeconds: 900, reportBytes: 440, sampleBytes: 50, usableFraction: 0.8 };
/** The minute rollups and the window summaries of reports. */
const REDIS_HISTORY = { factor: 1.1, seriesDayBytes: 3_600 };

/** The costs of one report or scrape, of one sample, and of one series. */
const COSTS = {
  reports: {
    cpuSeconds: { report: 350e-6, sample: 1.5e-6 },
    logBytes: { report: 100, sample: 8 },
    historyBytes: { sample: 0.35, seriesDay: 10_000 },
    rollupDayBytes: 131,
    seriesBytes: 250,
  },
  imported: {
    cpuSeconds: { report: 0, sample: 10e-6 },
    logBytes: { report: 0, sample: 9 },
    historyBytes: { sample: 0.8, seriesDay: 0 },
    rollupDayBytes: 150,
    seriesBytes: 1_000,
  },
};

export interface Fleet {
  readonly kind: keyof typeof COSTS;
  readonly hosts: number;
  readonly seriesPerHost: number;
  readonly everySeconds: number;
  readonly historyDays: number;
  /** Default: 400. */
  readonly rollupDays?: number | undefined;
}

export interface BrokerNeeds {
  /** The mean use, without queries other than the built-in rules. */
  readonly cores: number;
  readonly memoryBytes: number;
  readonly diskBytes: number;
}

export function estimateBroker(fleet: Fleet): BrokerNeeds {
  const { kind, hosts, seriesPerHost, everySeconds } = fleet;
  const { cpuSeconds, logBytes, seriesBytes } = COSTS[kind];
  const series = hosts * seriesPerHost;
  const samplesPerSecond = series / everySeconds;
  const perSecond = (cost: { readonly report: number; readonly sample: number }): number =>
    (hosts / everySeconds) * cost.report + samplesPerSecond * cost.sample;
  const logLimit = withHeadroom(LOG_SECONDS * perSecond(logBytes));
  const headBytes = series * HEAD.seriesBytes + samplesPerSecond * HEAD.seconds * HEAD.sampleBytes;
  const heldBytes = BASE.memoryBytes + HEAD.overhead * headBytes + series * seriesBytes;
  const keptBytes = withHeadroom(blockBytesOf(fleet)) + rollupBytesOf(fleet);
  return {
    cores: Number((BASE.cores + perSecond(cpuSeconds)).toPrecision(2)),
    memoryBytes: GIB * Math.ceil(heldBytes / (1 - QUERY_FRACTION) / GIB),
    diskBytes: keptBytes + 2 * logLimit,
  };
}

export interface RedisNeeds {
  readonly rawReports: number;
  readonly rawBytes: number;
  readonly packedBytes: number;
  readonly rollupBytes: number;
  readonly totalBytes: number;
}

export function estimateRedis(fleet: Fleet): RedisNeeds {
  const { kind, hosts, seriesPerHost, everySeconds, historyDays } = fleet;
  const isReported = kind === 'reports';
  const rawReports = isReported ? Math.round((hosts * REDIS.rawSeconds) / everySeconds) : 0;
  const rawBytes = Math.ceil(rawReports * (REDIS.reportBytes + REDIS.sampleBytes * seriesPerHost));
  const summaryBytes = isReported ? hosts * seriesPerHost * historyDays * REDIS_HISTORY.seriesDayBytes : 0;
  const packedBytes = Math.round(REDIS_HISTORY.factor * blockBytesOf(fleet) + summaryBytes);
  const rollupBytes = rollupBytesOf(fleet);
  return { rawReports, rawBytes, packedBytes, rollupBytes, totalBytes: rawBytes + packedBytes + rollupBytes };
}

export function formatRedisNeeds({ rawBytes, packedBytes, rollupBytes, totalBytes }: RedisNeeds): string {
  const parts = [
    `${formatBytes(rawBytes)} of raw reports`,
    `${formatBytes(packedBytes)} of history`,
    `${formatBytes(rollupBytes)} of hourly rollups`,
  ];
  const limit = `give it and each replica ${formatBytes(totalBytes / REDIS.usableFraction)} or more`;
  return `Redis: about ${formatBytes(totalBytes)} in all (${parts.join(', ')}); ${limit}\n`;
}

function blockBytesOf({ kind, hosts, seriesPerHost, everySeconds, historyDays }: Fleet): number {
  const { sample, seriesDay } = COSTS[kind].historyBytes;
  return hosts * seriesPerHost * historyDays * ((DAY_SECONDS / everySeconds) * sample + seriesDay);
}

function rollupBytesOf({ kind, hosts, seriesPerHost, historyDays, rollupDays = ROLLUP_DAYS }: Fleet): number {
  return Math.ceil(hosts * seriesPerHost * Math.max(rollupDays, historyDays) * COSTS[kind].rollupDayBytes);
}

/** Rounds up to whole GiB. */
function withHeadroom(bytes: number): number {
  return GIB * Math.ceil((HEADROOM * bytes) / GIB);
}

export function formatBrokerNeeds({ cores, memoryBytes, diskBytes }: BrokerNeeds): string {
  const disk = `${formatBytes(diskBytes)} of disk`;
  const sizes = `${formatBytes(memoryBytes)} of memory and, with the embedded store, ${disk}`;
  return `each of up to three brokers: about ${cores} cores, ${sizes}\n`;
}

/** Returns a warning if three brokers cannot carry the load, whatever their machines. */
export function overloadWarning({ cores }: BrokerNeeds): string | undefined {
  if (cores <= USABLE_CORES) return undefined;
  const brokers = Math.ceil((REPLICAS * cores) / USABLE_CORES);
  const remedy = `run at least ${brokers} brokers, each with ${REPLICAS}/${brokers} of these needs`;
  return `warning: a broker cannot use ${cores} cores for ingest, only about ${USABLE_CORES}; ${remedy}`;
}
