/** The data of `testdata/blocks-v1.tar.gz` and `minutes-v1.tar.gz`, and the store that holds it. */
import { Semaphore, type Clock } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { packValues, schemaOf, type Report } from '@ringwatch/metrics';
import { reportOf } from '@ringwatch/metrics/fake';
import { EmbeddedStore } from '@ringwatch/metrics-store';
import type { SampleSeries } from '@ringwatch/samples';
import type { PackedTarget } from '@ringwatch/replica';
import { SealedStore, type SealingGuards } from './sealed-store.ts';
import { createOpenGuards } from './open-guards.suite.ts';
import { buildTarget } from './target/build-target.ts';

export const HOUR = 3_600;
export const DAY = 24 * HOUR;
export const RETENTION = 4 * DAY;
/** Midnights, in Unix seconds. The first day has expired by {@link NOW}. */
export const EXPIRED_DAY = Date.UTC(2026, 0, 10) / 1_000;
export const KEPT_DAY = EXPIRED_DAY + 4 * DAY;
export const NOW = KEPT_DAY + DAY + 6 * HOUR;
export const HOSTS = ['web-0', 'db:eu/1 {é}'];
/** A tombstone hides this host, whose rows are still in the blocks. */
export const DELETED_HOST = 'deleted';
export const HOURS = 3;
/** A day has more rows than one chunk. */
export const ROWS_PER_HOUR = 180;

export interface FixtureStore {
  readonly store: EmbeddedStore;
  readonly sealed: SealedStore;
  readonly target: PackedTarget;
  readonly guards: SealingGuards;
}

/** @param now Unix seconds. */
export async function openFixtureStore(
  folder: string,
  now: number,
  bytesMax = Infinity,
  clock: Clock = { ...systemClock, nowMs: () => now * 1_000 },
): Promise<FixtureStore> {
  const store = await EmbeddedStore.open({ folder, clock, bytesMax });
  const guards = createOpenGuards();
  const sealed = await SealedStore.open({ store, partitionCount: 1, guards });
  const settings = { rawRetentionMsOf: () => 0, historyRetentionMsOf: () => RETENTION * 1_000 };
  const scope = { partition: 0, partitions: 1, clusterId: 'fixture', logBytesMax: 1e6, settings };
  return { store, sealed, guards, target: buildTarget(sealed.targetParts(new Semaphore(1), scope)) };
}

/** The reports change their schema, labels and interval, and some are late. */
export function createReports(hostId: string, day: number): Report[] {
  return listTimes(day).map((timestamp, i) => {
    const keys = ['extreme', 'load', 'sent_total{path="/a\\"b"}', ...(i % 7 === 0 ? ['sometimes'] : [])];
    const values = [[2 ** 900, -1e-300, Math.PI, -0][i % 4] as number, hostId.length + i / 8, i * i, -i];
    return {
      hostId,
      timestamp,
      intervalMs: i < 100 ? 20_000 : 0,
      labels: i % 200 === 0 ? { rack: `r${i}`, site: 'Zürich' } : undefined,
      schema: schemaOf(keys),
      values: packValues(values.slice(0, keys.length)),
      late: i % 50 === 49,
    };
  });
}

/** Seals ten minutes of a host that reports every second, and of one that reports every ten seconds. */
export async function sealFrequentReports({ target, sealed }: FixtureStore): Promise<void> {
  const reports = Array.from({ length: 600 }, (_, second) =>
    (second % 10 === 0 ? ['fast', 'slow'] : ['fast']).map((hostId) =>
      reportOf(hostId, KEPT_DAY + second, { load: (second % 10) / 10, sent_total: second % 90 }),
    ),
  );
  await target.write(reports.flat(), { retentionMs: () => RETENTION * 1_000, nowMs: NOW * 1_000 });
  // A pass that seals builds nothing else.
  for (let pass = 0; pass < 2; pass++) await sealed.maintain();
}

/** A counter with resets, and a gauge that ends with a staleness marker. Sorted by key. */
export function createSeries(hostId: string, day: number): [counter: SampleSeries, gauge: SampleSeries] {
  const timestamps = Float64Array.from(listTimes(day), (time) => time * 1_000);
  const last = timestamps.length - 1;
  return [
    {
      key: 'orders_total{job="shop"}',
      timestamps,
      values: timestamps.map((_, i) => hostId.length * (i % 250)),
    },
    {
      key: 'room_celsius{room="Küche"}',
      timestamps,
      values: timestamps.map((_, i) => (i === last ? Number.NaN : 20 - i / 4)),
      stale: Uint8Array.from(timestamps, (_, i) => Number(i === last)),
    },
  ];
}

function listTimes(day: number): number[] {
  return Array.from({ length: HOURS * ROWS_PER_HOUR }, (_, i) => day + (i * HOUR) / ROWS_PER_HOUR + 0.25);
}
