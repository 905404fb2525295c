/**
 * Turns the resource usage of many groups (cgroups, or processes of one name) into the series of the busiest.
 *
 * 1. CPU usage is a gauge, the average number of cores in use since the previous reading. A counter that is
 *    read less often than it is reported would give a false rate.
 * 2. The selection is the union of a ranking by CPU and a ranking by memory.
 * 3. The rankings are sticky, because each change is a new schema: a group replaces a member only if it uses
 *    twice as much, and a significant amount. A new group must appear in two consecutive readings.
 */
import { formatSeriesKey, type Labels } from '@ringwatch/metrics';
import type { Reading } from './extra-source.ts';

export interface GroupUsage {
  readonly labels: Labels;
  /** CPU time since the previous reading, or since the group started if there was no previous reading. */
  cpuSeconds: number;
  /** NaN if memory is not accounted. */
  bytes: number;
}

export interface BusiestOptions {
  readonly cpuMetric: string;
  readonly memoryMetric: string;
  /** The size of the ranking by CPU. */
  readonly byCpu: number;
  /** The size of the ranking by memory. */
  readonly byMemory: number;
}

/** The usage below which a group never replaces a member. */
export const SIGNIFICANT_CORES = 0.02;
export const SIGNIFICANT_BYTES = 32 * 1024 * 1024;
const REPLACE_FACTOR = 2;

export class Busiest {
  readonly #options: BusiestOptions;
  /** The series keys of each group of the previous reading. */
  #keys = new Map<string, readonly [cpu: string, memory: string]>();
  #previousMs: number | undefined;
  #byCpu: readonly string[] = [];
  #byMemory: readonly string[] = [];

  constructor(options: BusiestOptions) {
    this.#options = options;
  }

  /** @param groups usage by a unique id of the group. */
  readingOf(groups: ReadonlyMap<string, GroupUsage>, nowMs: number): Reading {
    const { cpuMetric, memoryMetric, byCpu, byMemory } = this.#options;
    const isFirst = this.#previousMs === undefined;
    const seconds = (nowMs - (this.#previousMs ?? Number.NaN)) / 1_000;
    const keys = new Map<string, readonly [string, string]>();
    const values = new Map<string, number>();
    const [cores, memory] = [new Map<string, number>(), new Map<string, number>()];
    for (const [id, { labels, cpuSeconds, bytes }] of groups) {
      const known = this.#keys.get(id);
      const pair = known ?? [formatSeriesKey(cpuMetric, labels), formatSeriesKey(memoryMetric, labels)];
      const used = seconds > 0 ? Math.round((cpuSeconds / seconds) * 1e4) / 1e4 : Number.NaN;
      keys.set(id, pair);
      values.set(pair[0], used).set(pair[1], bytes);
      if (known === undefined && !isFirst) continue;
      cores.set(id, (isFirst ? cpuSeconds : used) || 0);
      memory.set(id, bytes || 0);
    }
    this.#keys = keys;
    this.#previousMs = nowMs;
    let selected: readonly string[] | undefined;
    const select = (): readonly string[] => {
      this.#byCpu = rerank(this.#byCpu, cores, byCpu, SIGNIFICANT_CORES);
      this.#byMemory = rerank(this.#byMemory, memory, byMemory, SIGNIFICANT_BYTES);
      return [...new Set([...this.#byCpu, ...this.#byMemory])].flatMap((id) => keys.get(id) ?? []);
    };
    return { values, select: () => (selected ??= select()) };
  }
}

/** Combines the readings of one source. */
export function joinReadings(readings: readonly Reading[]): Reading {
  const values = new Map<string, number>();
  for (const reading of readings) for (const [key, value] of reading.values) values.set(key, value);
  const leading = readings.flatMap((reading) => reading.leading ?? []);
  return { values, leading, select: () => readings.flatMap((reading) => reading.select?.() ?? []) };
}

/** Returns the `size` ids with the highest scores, with a bonus for the current members. */
export function rerank(
  members: readonly string[],
  scores: ReadonlyMap<string, number>,
  size: number,
  significant: number,
): string[] {
  const current = new Set(members);
  return [...scores]
    .map(([id, score]) => ({
      id,
      rank: current.has(id) ? Math.max(significant, score * REPLACE_FACTOR) : score,
    }))
    .sort((a, b) => b.rank - a.rank)
    .slice(0, size)
    .map(({ id }) => id);
}
