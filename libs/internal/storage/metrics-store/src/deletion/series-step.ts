/**
 * One step of a series deletion: it rewrites the windows and rollups of a few hosts. Both stores run it, and
 * differ only in how they replace a value. Every part is idempotent, so a failed step is repeated.
 *
 * 1. Samples and reports are rewritten before the rollups that are built from them.
 * 2. Window summaries are invalidated before the rollups of reports are rewritten, for the same reason.
 * 3. A value that cannot be read stays as it is, except for a page, whose window then records a loss.
 *
 * Tested on both stores by delete-series.contract.spec.ts.
 */
import { Fault } from '@ringwatch/kernel';
import { chunkSchemaHash, type Schema } from '@ringwatch/metrics';
import { Mask, maskChunk, type MaskedChunk, type SpanMs, type Tombstone } from '@ringwatch/partition';
import type { WriteOptions } from '../metrics-store.ts';

export interface SeriesStep {
  /** Each names its hosts. */
  readonly tombstones: readonly Tombstone[];
  /** `logged` is the position of the step. */
  readonly options: WriteOptions;
  /** Removes the summaries of the partition's windows that start at these times, in Unix seconds. */
  readonly invalidate: (windows: readonly number[]) => Promise<void>;
}

/** The operations of one store. The masks of rollups cover whole hours. */
export interface StepBackend {
  deleteSamples(hostId: string, mask: Mask): Promise<void>;
  deleteSampleRollups(hostId: string, mask: Mask): Promise<void>;
  deleteReports(hostId: string, mask: Mask): Promise<void>;
  /** The starts of the windows that may have a summary with the host's reports in the range. */
  summarisedWindows(hostId: string, range: RangeSeconds): Promise<Iterable<number>>;
  deleteReportRollups(hostId: string, mask: Mask): Promise<void>;
}

/** Unix seconds: start <= time < end. */
export interface RangeSeconds {
  readonly start: number;
  readonly end: number;
}

export function listHosts(tombstones: readonly Tombstone[]): string[] {
  return [...new Set(tombstones.flatMap(({ hostIds = [] }) => hostIds))];
}

export async function runStep(
  backend: StepBackend,
  step: SeriesStep,
  hostIds: readonly string[],
): Promise<void> {
  const reported = new Map<string, Mask>();
  const windows = new Set<number>();
  for (const hostId of hostIds) {
    const ofSamples = Mask.of(step.tombstones, hostId, 'imported');
    if (ofSamples !== undefined) {
      await backend.deleteSamples(hostId, ofSamples);
      await backend.deleteSampleRollups(hostId, ofSamples.widenToHours());
    }
    const ofReports = Mask.of(step.tombstones, hostId, 'reported');
    if (ofReports === undefined) continue;
    await backend.deleteReports(hostId, ofReports);
    reported.set(hostId, ofReports.widenToHours());
    for (const window of await backend.summarisedWindows(hostId, toRange(ofReports.widenToHours().span)))
      windows.add(window);
  }
  if (windows.size > 0) await step.invalidate([...windows]);
  for (const [hostId, mask] of reported) await backend.deleteReportRollups(hostId, mask);
}

/** The margin covers the timestamps of reports that are rounded into the span. */
export function toRange({ firstMs, lastMs }: SpanMs): RangeSeconds {
  return { start: Math.max(0, (firstMs - 1) / 1_000), end: (lastMs + 1) / 1_000 };
}

/** A chunk of a rewritten window. Only a new chunk has `schema` and `expirySeconds`. */
export type KeptChunk = Pick<MaskedChunk, 'bytes'> & Partial<MaskedChunk>;

/** Returns all chunks of a window after the deletion, in their order, or undefined if none changes. */
export function maskWindow(
  mask: Mask,
  chunks: readonly Uint8Array[],
  schemas: readonly Schema[],
): KeptChunk[] | undefined {
  const masked = chunks.map((bytes) => {
    try {
      const schema = schemas.find(({ hash }) => hash === chunkSchemaHash(bytes));
      return schema && maskChunk(mask, bytes, schema);
    } catch (error) {
      if (error instanceof Fault) return undefined;
      throw error;
    }
  });
  if (masked.every((replacement) => replacement === undefined)) return undefined;
  return chunks.flatMap((bytes, i): KeptChunk[] => masked[i] ?? [{ bytes: Buffer.from(bytes) }]);
}
