/** Estimates the needs of a broker that holds a whole fleet (docs/internals/capacity-model.md). */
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
  const { kind, hosts, seriesPerHost, everySeconds, historyDays, rollupDays = ROLLUP_DAYS } = fleet;
  const { cpuSeconds, logBytes, historyBytes, rollupDayBytes, seriesBytes } = COSTS[kind];
  const series = hosts * seriesPerHost;
  const samplesPerSecond = series / everySeconds;
  const perSecond = (cost: { readonly report: number; readonly sample: number }): number =>
    (hosts / everySeconds) * cost.report + samplesPerSecond * cost.sample;
  const dayBytes = samplesPerSecond * DAY_SECONDS * historyBytes.sample + series * historyBytes.seriesDay;
  const storeBytes = withHeadroom(historyDays * dayBytes);
  const logLimit = withHeadroom(LOG_SECONDS * perSecond(logBytes));
  const headBytes = series * HEAD.seriesBytes + samplesPerSecond * HEAD.seconds * HEAD.sampleBytes;
  const heldBytes = BASE.memoryBytes + HEAD.overhead * headBytes + series * seriesBytes;
  const keptBytes = storeBytes + Math.ceil(series * Math.max(rollupDays, historyDays) * rollupDayBytes);
  return {
    cores: Number((BASE.cores + perSecond(cpuSeconds)).toPrecision(2)),
    memoryBytes: GIB * Math.ceil(heldBytes / (1 - QUERY_FRACTION) / GIB),
    diskBytes: keptBytes + 2 * logLimit,
  };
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
