/**
 * The history of a synthetic fleet, as a pure function of time. It shares no code with the brokers, so it
 * is both the source of a test's data and the reference for its results.
 *
 * Each host sends a report and imported series once a minute. Volumes and pods are replaced over time, and
 * batch hosts live for less than an hour.
 */
export const MINUTE_MS = 60_000;
export const HOUR_MS = 60 * MINUTE_MS;
export const DAY_MS = 24 * HOUR_MS;

/** No sample lies on a full minute, so the bounds of a range do not matter. */
const PHASE_MS = 7_000;
const VOLUME_LIFE_MS = 17 * HOUR_MS;
const POD_LIVES_MS = [5 * HOUR_MS, 19 * HOUR_MS, 33 * HOUR_MS];
const BATCH = { everyMs: 12 * HOUR_MS, lifeMs: 40 * MINUTE_MS };

/** Unix milliseconds. The end is exclusive. */
export interface RangeMs {
  readonly startMs: number;
  readonly endMs: number;
}

export interface ModelSeries {
  readonly origin: 'reported' | 'imported';
  readonly hostId: string;
  readonly name: string;
  /** The labels of the series' key. */
  readonly labels: Readonly<Record<string, string>>;
  /** The samples in the requested range, of which there is at least one. */
  readonly timesMs: readonly number[];
  readonly values: readonly number[];
}

export interface FleetOptions {
  /** A full hour. The fleet has no earlier data. */
  readonly startMs: number;
  readonly hosts: number;
  /** The number of constant series per host and origin. */
  readonly gauges: number;
  /** True for a cluster that accepts no imported series. */
  readonly isReportsOnly?: boolean;
}

/** Series of one name that follow each other. Without `everyMs` there is only one. */
interface Family extends Pick<ModelSeries, 'origin' | 'name'> {
  readonly hostId: (generation: number) => string;
  readonly labels?: (generation: number) => ModelSeries['labels'];
  readonly everyMs?: number;
  /** Default: until the next series begins. */
  readonly lifeMs?: number;
}

export class FleetModel {
  readonly startMs: number;
  /** The hosts that send reports. */
  readonly hostIds: readonly string[];
  readonly names: readonly string[];
  readonly #families: readonly Family[];

  constructor({ startMs, hosts, gauges, isReportsOnly = false }: FleetOptions) {
    this.startMs = startMs;
    this.hostIds = Array.from({ length: hosts }, (_, i) => `aged-${i}`);
    const families = this.hostIds.flatMap((hostId) => createHostFamilies(hostId, gauges));
    families.push({ origin: 'imported', name: 'batch_rows', hostId: (n) => `batch-${n}`, ...BATCH });
    this.#families = families.filter(({ origin }) => origin === 'reported' || !isReportsOnly);
    this.names = [...new Set(this.#families.map(({ name }) => name))];
  }

  /** Returns the series that have samples in the range. `matcher` selects by constant labels. */
  select(range: RangeMs, name?: string, matcher: ModelSeries['labels'] = {}): ModelSeries[] {
    return this.#families.flatMap((family, index) => {
      const hasLabels = Object.entries(matcher).every(
        ([label, value]) => family.labels?.(0)[label] === value,
      );
      return family.name === (name ?? family.name) && hasLabels ? this.#generate(family, index, range) : [];
    });
  }

  #generate(family: Family, index: number, range: RangeMs): ModelSeries[] {
    const { origin, name, everyMs = Number.MAX_SAFE_INTEGER, lifeMs = everyMs } = family;
    const all: ModelSeries[] = [];
    const first = Math.max(0, Math.floor((range.startMs - this.startMs) / everyMs));
    for (let generation = first; this.startMs + generation * everyMs < range.endMs; generation++) {
      const bornMs = this.startMs + generation * everyMs;
      const timesMs = listTimes(Math.max(bornMs, range.startMs), Math.min(bornMs + lifeMs, range.endMs));
      if (timesMs.length === 0) continue;
      const values = timesMs.map((timeMs) => computeValue(name, index, Math.floor(timeMs / MINUTE_MS)));
      const labels = family.labels?.(generation) ?? {};
      all.push({ origin, hostId: family.hostId(generation), name, labels, timesMs, values });
    }
    return all;
  }
}

/** The labels of a series in PromQL, without its name. */
export function toQueryLabels({ origin, hostId, labels }: ModelSeries): Record<string, string> {
  if (origin === 'reported') return { ...labels, instance: hostId, job: 'ringwatch' };
  return { ...labels, instance: `${hostId}:8080`, job: 'app' };
}

export function floorTo(timeMs: number, unitMs: number): number {
  return Math.floor(timeMs / unitMs) * unitMs;
}

function createHostFamilies(id: string, gauges: number): Family[] {
  const reported = { origin: 'reported', hostId: () => id } as const;
  const imported = { origin: 'imported', hostId: () => id } as const;
  const families: Family[] = [
    { ...reported, name: 'served_total' },
    { ...reported, name: 'volume_bytes', everyMs: VOLUME_LIFE_MS, labels: (n) => ({ volume: `v${n}` }) },
    { ...imported, name: 'orders_total' },
  ];
  for (const [slot, everyMs] of POD_LIVES_MS.entries())
    families.push({
      ...imported,
      name: 'pod_bytes',
      everyMs,
      labels: (n) => ({ pod: `${id}-${slot}-${n}` }),
    });
  for (let i = 0; i < gauges; i++) {
    families.push({ ...reported, name: 'queue_length', labels: () => ({ queue: `q${i}` }) });
    families.push({ ...imported, name: 'pool_size', labels: () => ({ pool: `p${i}` }) });
  }
  return families;
}

function listTimes(startMs: number, endMs: number): number[] {
  const timesMs: number[] = [];
  const firstMs = Math.ceil((startMs - PHASE_MS) / MINUTE_MS) * MINUTE_MS + PHASE_MS;
  for (let timeMs = firstMs; timeMs < endMs; timeMs += MINUTE_MS) timesMs.push(timeMs);
  return timesMs;
}

/** Values are integers, so their sums are exact. Gauges are noise, which does not compress. */
function computeValue(name: string, family: number, minute: number): number {
  const mixed = Math.imul(minute ^ Math.imul(family + 1, 0x9e3779b1), 0x85ebca6b);
  const noise = Math.imul(mixed ^ (mixed >>> 15), 0xc2b2ae35) >>> 8;
  return name.endsWith('_total') ? 100 * minute + (noise % 100) : noise;
}
