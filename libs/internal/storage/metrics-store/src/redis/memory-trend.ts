/** Forecasts the memory of each storage cluster from its recent use. A file carries that over a restart. */
import { readFile } from 'node:fs/promises';
import { replaceFile } from '@ringwatch/kernel/system';
import { DAY_MS, HOUR_MS } from '@ringwatch/samples';
import type { ClusterServers } from '../policy/storage-clusters.ts';

/** Two days include the daily merge of blocks. */
const SAMPLES_MAX = 48;
/** With fewer samples, one step would decide the median slope. */
const SAMPLES_MIN = 6;
/** Rollups and the fleet still grow after the history has reached its retention. */
const HORIZON_MIN_MS = 3 * DAY_MS;

type Sample = readonly [timeMs: number, usedBytes: number];

export interface MemoryForecast {
  readonly cluster: string;
  /** The part of the fullest primary's memory that is in use now, and when the history stops growing. */
  readonly used: number;
  readonly needed: number;
  /** Present if `needed` exceeds 1. */
  readonly daysLeft?: number;
}

export class MemoryTrend {
  private constructor(
    private readonly path: string,
    private readonly samples: Map<string, Sample[]>,
  ) {}

  /** Without a readable file, the trend starts anew. */
  static async open(path: string): Promise<MemoryTrend> {
    const samples = await readFile(path, 'utf8')
      .then((text) => new Map(JSON.parse(text) as [string, Sample[]][]))
      .catch(() => new Map<string, Sample[]>());
    return new MemoryTrend(path, samples);
  }

  /** Keeps one sample per hour. */
  async record(probes: readonly ClusterServers[], nowMs: number): Promise<void> {
    let isChanged = false;
    for (const probe of probes) {
      const samples = this.samples.get(probe.cluster) ?? [];
      const fullest = findFullest(probe);
      if (fullest === undefined || Math.abs(nowMs - (samples.at(-1)?.[0] ?? 0)) < HOUR_MS) continue;
      const earlier = samples.filter(([timeMs]) => timeMs < nowMs).slice(1 - SAMPLES_MAX);
      this.samples.set(probe.cluster, [...earlier, [nowMs, fullest.usedBytes]]);
      isChanged = true;
    }
    if (isChanged) await replaceFile(this.path, JSON.stringify([...this.samples]));
  }

  /** @param growingMs the time until the oldest history expires. */
  forecast(probes: readonly ClusterServers[], growingMs: number): MemoryForecast[] {
    return probes.flatMap((probe) => {
      const fullest = findFullest(probe);
      if (fullest === undefined) return [];
      const { usedBytes, limitBytes } = fullest;
      const bytesPerMs = Math.max(0, medianSlope(this.samples.get(probe.cluster) ?? []));
      const needed = (usedBytes + bytesPerMs * Math.max(growingMs, HORIZON_MIN_MS)) / limitBytes;
      const daysLeft = usedBytes < limitBytes ? (limitBytes - usedBytes) / bytesPerMs / DAY_MS : 0;
      return {
        cluster: probe.cluster,
        used: usedBytes / limitBytes,
        needed,
        ...(needed > 1 && { daysLeft }),
      };
    });
  }
}

function findFullest({
  servers = [],
}: ClusterServers): { usedBytes: number; limitBytes: number } | undefined {
  return servers
    .flatMap(({ usedBytes, limitBytes }) => (usedBytes && limitBytes ? { usedBytes, limitBytes } : []))
    .toSorted((a, b) => b.usedBytes / b.limitBytes - a.usedBytes / a.limitBytes)[0];
}

/** The median of neighbouring slopes ignores steps, such as an import or the first raw reports. */
function medianSlope(samples: readonly Sample[]): number {
  if (samples.length < SAMPLES_MIN) return 0;
  const slopes = samples.slice(1).map(([timeMs, bytes], i) => {
    const [earlierMs, earlierBytes] = samples[i] as Sample;
    return (bytes - earlierBytes) / (timeMs - earlierMs);
  });
  return slopes.toSorted((a, b) => a - b)[slopes.length >> 1] as number;
}
