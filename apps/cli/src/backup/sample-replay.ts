/** Removes the samples of a backup that are older than the retention, which brokers would refuse. */
import { hostOfKey, type SampleLine } from '@ringwatch/samples';
import type { ReplayOptions } from './report-replay.ts';

/** A sample that expires within this time may do so before a broker has checked its age. */
const EXPIRING_MS = 10_000;

export class SampleReplay {
  /** Samples that were not sent because they have expired. */
  expired = 0;
  /** The expired samples that the original system's retention would still keep. */
  cutShort = 0;

  constructor(private readonly options: Pick<ReplayOptions, 'keptMs' | 'originalKeptMs' | 'nowMs'>) {}

  async *pages(stored: AsyncIterable<readonly SampleLine[]>): AsyncGenerator<readonly SampleLine[]> {
    for await (const page of stored)
      yield page.map((line) => this.#retained(line)).filter(({ values }) => values.length > 0);
  }

  /** The timestamps of a line of a backup ascend. */
  #retained(line: SampleLine): SampleLine {
    const { keptMs, originalKeptMs, nowMs } = this.options;
    const [hostId, soonMs] = [hostOfKey(line.series), nowMs() + EXPIRING_MS];
    const countOlder = (retentionMs: number): number => {
      const first = line.timestampsMs.findIndex((timeMs) => timeMs >= soonMs - retentionMs);
      return first < 0 ? line.timestampsMs.length : first;
    };
    const expired = countOlder(keptMs(hostId));
    this.expired += expired;
    this.cutShort += Math.max(0, expired - countOlder(originalKeptMs(hostId)));
    return { ...line, timestampsMs: line.timestampsMs.slice(expired), values: line.values.slice(expired) };
  }
}
