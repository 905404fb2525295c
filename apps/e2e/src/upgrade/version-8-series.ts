/** The imported series that need cluster version 8, as a checkout is given them when a fixture is written. */
import type { WrittenSeries } from '../prometheus/remote-write.ts';
import { HOUR, NOW } from './fixture-reports.ts';
import { scrapeTimes } from './fixture-series.ts';

const DAY = 24 * HOUR;
const TODAY = Math.floor(NOW / DAY) * DAY;
const SCRAPES_PER_HOUR = 12;

/** Whole hours of one host's series. */
export interface RolledUpHours {
  /** The host id, and the label `job`. */
  readonly name: string;
  /** Unix seconds. */
  readonly start: number;
  readonly hours: number;
}

/** The brokers build these rollups from stored samples. Queries prefer rollups from three hours on. */
export const BUILT_HOURS: RolledUpHours = { name: 'built', start: TODAY - 4 * HOUR, hours: 4 };
/**
 * These hours, around a midnight, are older than the retention. An import stores their rollups without their
 * samples, so no broker can build them again.
 */
export const ARCHIVED_HOURS: RolledUpHours = {
  name: 'archived',
  start: TODAY - 30 * DAY - 2 * HOUR,
  hours: 4,
};

/** A gauge and a counter with resets. Their sums are exact in floating point. */
export function rolledUpSeries({ name, start, hours }: RolledUpHours): WrittenSeries[] {
  const timesMs = scrapeTimes(start + 1, hours * SCRAPES_PER_HOUR, HOUR / SCRAPES_PER_HOUR);
  const target = { instance: `${name}:9100`, job: name };
  return [
    {
      labels: { __name__: 'room_celsius', ...target },
      timesMs,
      values: timesMs.map((_, i) => (i % 7) - i / 4),
    },
    { labels: { __name__: 'visits_total', ...target }, timesMs, values: timesMs.map((_, i) => (i % 17) * 3) },
  ];
}

export const LONG_JOB = 'long';

/** A key above 4,096 bytes, a host id above `limits.hostIdBytesMax`, and a host id that is shortened. */
export function longSeries(start: number): WrittenSeries[] {
  const timesMs = scrapeTimes(start, 3, 1);
  const labelSets: Record<string, string>[] = [
    { instance: 'long-key:9100', statement: 'é'.repeat(2_500) },
    { instance: 'h'.repeat(300) },
    { instance: 'h'.repeat(1_100) },
  ];
  return labelSets.map((labels, n) => ({
    labels: { __name__: 'statement_seconds', job: LONG_JOB, ...labels },
    timesMs,
    values: timesMs.map((_, i) => n + i / 8),
  }));
}

export const PAIR_JOB = 'pair';
/** The failover takes longer than the writer and the tests. */
export const HA_PAIRS = { clusterLabel: 'cluster', replicaLabel: '__replica__', failoverMs: HOUR * 1_000 };

/** One sample of an HA pair as it is stored, without the replica label. */
export function pairSample(time: number): WrittenSeries {
  const labels = { __name__: 'pair_up', cluster: 'eu', instance: 'pair:9100', job: PAIR_JOB };
  return { labels, timesMs: [time * 1_000], values: [1] };
}

export function fromReplica(series: WrittenSeries, replica: 'elected' | 'standby'): WrittenSeries {
  return { ...series, labels: { ...series.labels, [HA_PAIRS.replicaLabel]: replica } };
}
