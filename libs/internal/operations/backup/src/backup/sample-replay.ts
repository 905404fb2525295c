/** Removes the samples of a backup that are older than the retention, which brokers would refuse. */
import { hostOfKey, type SampleLine } from '@ringwatch/samples';
import { Replay } from './replay.ts';

/** A sample that expires within this time may do so before a broker has checked its age. */
const EXPIRING_MS = 10_000;

export class SampleReplay extends Replay {
  async *pages(stored: AsyncIterable<readonly SampleLine[]>): AsyncGenerator<readonly SampleLine[]> {
    for await (const page of stored)
      yield page.map((line) => this.#retained(line)).filter(({ values }) => values.length > 0);
  }

  /** The timestamps of a line of a backup ascend. */
  #retained(line: SampleLine): SampleLine {
    const cutoffs = this.cutoffsOf(hostOfKey(line.series), EXPIRING_MS);
    let expired = 0;
    for (const timeMs of line.timestampsMs) {
      const timestamp = timeMs / 1_000;
      if (timestamp >= cutoffs.keptSince) break;
      this.countExpired(timestamp, cutoffs);
      expired++;
    }
    return { ...line, timestampsMs: line.timestampsMs.slice(expired), values: line.values.slice(expired) };
  }
}
