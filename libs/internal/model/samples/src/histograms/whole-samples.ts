/** Finds the bounds of histogram samples among their cells, so that a write is never cut within one. */
import { HostSamples } from '../sample-batch.ts';
import { decodeLayout, isPartKey, SAMPLE_CHARS_MAX } from './parts.ts';

/** The cells of one sample, from position `from` (inclusive) to `to` (exclusive). The last is the anchor. */
export interface CellRange {
  readonly from: number;
  readonly to: number;
}

/**
 * Returns the first position from `position` on at which a write may be cut. The samples may be floats, or
 * the parts of a restore, which arrive series by series and have no such bounds.
 */
export function findCut({ keys, timesMs }: HostSamples, position: number): number {
  let cut = position;
  for (let chars = 0; cut < keys.length && chars < SAMPLE_CHARS_MAX; cut++) {
    const key = keys[cut - 1] as string;
    if (!isPartKey(key) || timesMs[cut] !== timesMs[cut - 1]) break;
    chars += key.length;
  }
  return cut;
}

/**
 * Lists the samples of a range that has only whole samples of a `HistogramWriter`. It reads no key: the
 * layout before each anchor has the number of the sample's cells.
 */
export function listHistograms(
  host: HostSamples,
  range: CellRange = { from: 0, to: host.size },
): CellRange[] {
  const samples: CellRange[] = [];
  for (let { to } = range; to > range.from;) {
    const parts = host.isStaleAt(to - 1) ? 0 : decodeLayout(host.values[to - 2] as number).cells + 1;
    const from = Math.max(range.from, to - 1 - Math.max(0, parts));
    samples.push({ from, to });
    to = from;
  }
  return samples.reverse();
}

/** Counts the samples of hosts that have only whole samples of a `HistogramWriter`. */
export function countHistograms(hosts: readonly HostSamples[]): number {
  return hosts.reduce((count, host) => count + listHistograms(host).length, 0);
}

/** Returns a copy of some samples of a host. */
export function copyCells(host: HostSamples, ranges: readonly CellRange[]): HostSamples {
  const copy = new HostSamples(host.hostId);
  for (const { from, to } of ranges)
    for (let i = from; i < to; i++)
      copy.add(
        host.keys[i] as string,
        host.timesMs[i] as number,
        host.values[i] as number,
        host.isStaleAt(i),
      );
  return copy;
}
