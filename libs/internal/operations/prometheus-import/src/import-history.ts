/**
 * Copies a time range, newest first: as samples back to the end of the retention, and then as rollups.
 *
 * 1. The position advances only when a whole slice is durable. Repeating a slice is idempotent.
 * 2. The range of the rollups is fixed after the samples are written, and reaches into the retention. It
 *    therefore covers every sample that expires during the import, or before a broker has rolled it up.
 * 3. A read covers one instance, so that a broker receives the series of a host together, as it stores them.
 */
import { Fault, sleep, type Clock } from '@ringwatch/kernel';
import { DAY_MS, dayStartMs, HOUR_MS, hourStartMs, ROLLUP_RETENTION_MS } from '@ringwatch/samples';
import type { ImportWriter } from './import-writer.ts';
import type { PrometheusSource } from './prometheus-source.ts';
import type { TimeRange } from './remote-read.ts';

export interface ImportPosition extends TimeRange {
  readonly phase: 'samples' | 'rollups';
  /** The phase is complete from this time on. */
  readonly doneMs: number;
}

export interface ImportProgress {
  /** From 0 to 1. */
  readonly share: number;
  readonly timeMs: number;
}

export interface ImportOptions {
  readonly source: Pick<PrometheusSource, 'instances' | 'read'>;
  readonly writer: Pick<ImportWriter, 'writeSamples' | 'writeRollups'>;
  /** The retentions of all routes. */
  readonly retentionsMs: readonly number[];
  readonly clock: Clock;
  readonly save: (position: ImportPosition) => void;
  readonly onProgress: (progress: ImportProgress) => void;
  readonly warn: (message: string) => void;
}

/** Prometheus ends its chunks at even hours, and a rollup page holds one day. */
const SLICE_MS = { samples: 2 * HOUR_MS, rollups: DAY_MS };
const OVERLAP_MS = 6 * HOUR_MS;
const READS_IN_FLIGHT = 3;
const ATTEMPTS_MAX = 30;
const RETRY_MS = 2_000;

/** @throws the first permanent error of the source or the writer. */
export async function importHistory(from: ImportPosition, options: ImportOptions): Promise<void> {
  const { retentionsMs, clock } = options;
  let position = from;
  if (position.phase === 'samples') {
    await runPhase(position, clock.nowMs() - Math.max(...retentionsMs), options);
    const expiringMs = hourStartMs(clock.nowMs() - Math.min(...retentionsMs) + OVERLAP_MS);
    position = { ...position, phase: 'rollups', doneMs: Math.min(position.endMs, expiringMs) };
  }
  await runPhase(position, clock.nowMs() - ROLLUP_RETENTION_MS, options);
}

async function runPhase(position: ImportPosition, keptFromMs: number, options: ImportOptions): Promise<void> {
  const sliceMs = SLICE_MS[position.phase];
  const oldestMs = Math.max(position.startMs, Math.floor(keptFromMs));
  let endMs = position.doneMs;
  while (endMs > oldestMs) {
    const startMs = Math.max(oldestMs, Math.floor((endMs - 1) / sliceMs) * sliceMs);
    await copySlice(position, { startMs, endMs }, options);
    options.save({ ...position, doneMs: startMs });
    endMs = startMs;
  }
}

async function copySlice(position: ImportPosition, slice: TimeRange, options: ImportOptions): Promise<void> {
  const { source, writer, onProgress } = options;
  const waiting = await withRetries(() => source.instances(slice), options);
  const stepMs = (slice.endMs - slice.startMs) / waiting.length;
  let timeMs = slice.endMs;
  const copy = (instance: string): Promise<void> => {
    const series = source.read(instance, slice, position.phase === 'samples');
    return position.phase === 'samples'
      ? writer.writeSamples(series)
      : writer.writeRollups(series, dayStartMs(slice.startMs));
  };
  const work = async (): Promise<void> => {
    try {
      while (waiting.length > 0) {
        const instance = waiting.pop() as string;
        await withRetries(() => copy(instance), options);
        timeMs -= stepMs;
        onProgress({
          timeMs,
          share: Math.min(1, (position.endMs - timeMs) / (position.endMs - position.startMs)),
        });
      }
    } finally {
      // A failure also stops the other workers.
      waiting.length = 0;
    }
  };
  const workers = Array.from({ length: READS_IN_FLIGHT }, work);
  await Promise.allSettled(workers);
  await Promise.all(workers);
}

async function withRetries<T>(read: () => Promise<T>, { clock, warn }: ImportOptions): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await read();
    } catch (error) {
      if (!(error instanceof Fault) || error.code !== 'unavailable' || attempt === ATTEMPTS_MAX) throw error;
      if (attempt === 1) warn(`${error.detail}; retrying ${ATTEMPTS_MAX - 1} times, ${RETRY_MS} ms apart`);
      await sleep(clock, RETRY_MS);
    }
  }
}
