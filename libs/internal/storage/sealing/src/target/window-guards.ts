/** The wrappers between a store's windows and its blocks. */
import type { PackedTarget } from '@ringwatch/replica';

/** Resolves when the blocks include the host's windows from `start` on that the store has removed. */
export type ReadBarrier = (hostId: string, start: number) => Promise<void>;

/** Refuses each write for which `checkCapacity` throws. */
export function withBackpressure(windows: PackedTarget, checkCapacity: () => void): PackedTarget {
  const unlessFull = async <T>(write: () => Promise<T>): Promise<T> => {
    checkCapacity();
    return write();
  };
  return {
    ...windows,
    write: (...request) => unlessFull(() => windows.write(...request)),
    samples: {
      ...windows.samples,
      write: (...request) => unlessFull(() => windows.samples.write(...request)),
    },
  };
}

/** Runs `after` at the end of each read of a host's windows or rollups. */
export function withReadBarrier(windows: PackedTarget, after: ReadBarrier): PackedTarget {
  const { packed, samples, summaries, sampleRollups } = windows;
  const follow = async <T>(hostId: string, start: number, read: Promise<T>): Promise<T> => {
    const result = await read;
    await after(hostId, start);
    return result;
  };
  return {
    ...windows,
    point: (hostId, time) => follow(hostId, time, windows.point(hostId, time)),
    range: (hostId, start, ...rest) => follow(hostId, start, windows.range(hostId, start, ...rest)),
    packed: { chunks: (hostId, range) => follow(hostId, range.start, packed.chunks(hostId, range)) },
    samples: {
      ...samples,
      pages: (hostId, range) => follow(hostId, range.start, samples.pages(hostId, range)),
    },
    summaries: {
      ...summaries,
      hours: (hostId, start, ...rest) => follow(hostId, start, summaries.hours(hostId, start, ...rest)),
      readRollups: (hostId, days) => follow(hostId, 0, summaries.readRollups(hostId, days)),
    },
    sampleRollups: {
      ...sampleRollups,
      pages: (hostId, range) => follow(hostId, range.start, sampleRollups.pages(hostId, range)),
    },
  };
}
