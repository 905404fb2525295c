/** Persists a flusher's progress: in the target if it is local, and in the log if it is shared. */
import type { FlushMark } from '../ports.ts';
import type { LocalMarks, Watermarks } from '../target.ts';

export interface MarkStore {
  /** Loads the persisted mark, from the log or from a local target. */
  readonly recall: () => Promise<FlushMark | undefined>;
  /** Reads the watermark that is stored in the target. */
  readonly readWatermark: (log: string) => Promise<number | undefined>;
  readonly keepWatermark: (log: string, index: number) => boolean;
  /** Persists a mark. It is durable when the promise resolves. */
  readonly remember: (mark: FlushMark) => Promise<void>;
  /** Called when the flush progress advances. */
  readonly onFlushed: (mark: FlushMark) => void;
}

/** A local target never fails over, so it needs no watermark. */
export function localMarkStore(target: LocalMarks, logId: string): MarkStore {
  return {
    recall: () => target.recall(logId),
    remember: async (mark) => target.remember(logId, mark),
    onFlushed: (mark) => target.remember(logId, mark),
    readWatermark: async () => undefined,
    keepWatermark: () => true,
  };
}

/** The leader logs the progress of shared targets periodically, and not after each write. */
export function sharedMarkStore(target: Watermarks, log: Pick<MarkStore, 'recall' | 'remember'>): MarkStore {
  return {
    ...log,
    onFlushed: () => undefined,
    readWatermark: (name) => target.readWatermark(name),
    keepWatermark: (name, index) => target.keepWatermark(name, index),
  };
}
