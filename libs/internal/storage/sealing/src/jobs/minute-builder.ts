/** Builds and drops the minute blocks of raw blocks. Queries need none of them. */
import { minuteBlockOf, minuteNameOf, planMinutes, type LiveBlock } from '@ringwatch/history-blocks';
import type { SealedHistory } from '../sealed-history.ts';
import type { JobContext } from './sealer.ts';

/** A minute block rarely exceeds this part of its raw block's size. */
const MINUTE_PART = 1 / 2;
/** One pass reads about this much, so that a backlog does not hold up sealing. */
const PASS_BYTES = 256 * 1024 * 1024;

interface MinuteContext extends Pick<JobContext, 'run' | 'isPaused'> {
  readonly history: Pick<SealedHistory, 'partitions' | 'reader' | 'blocksOf' | 'hold' | 'commit'>;
}

export class MinuteBuilder {
  constructor(private readonly context: MinuteContext) {}

  /** Builds the newest of the missing blocks. @param roomBytes returns the size that they may add. */
  async build(roomBytes: () => number = () => Infinity): Promise<void> {
    const { history, isPaused } = this.context;
    let readBytes = 0;
    for (const { partition, name, bytes } of planMinutes(this.#blocks)) {
      if (readBytes >= PASS_BYTES || bytes * MINUTE_PART > roomBytes()) return;
      // A change of a shared catalogue replaces the objects of all its blocks.
      const [block] = planMinutes(history.blocksOf(partition).filter((one) => one.name === name));
      if (block === undefined || isPaused(partition)) continue;
      await this.#build(block);
      readBytes += bytes;
    }
  }

  /** Drops the oldest minute blocks until it has freed `wantedBytes`. */
  async dropOldest(wantedBytes: number): Promise<void> {
    let freedBytes = 0;
    for (const block of this.#blocks.toSorted((a, b) => a.endMs - b.endMs)) {
      if (freedBytes >= wantedBytes) return;
      const bytes = minuteBlockOf(block)?.bytes ?? 0;
      if (bytes > 0) await this.drop(block);
      freedBytes += bytes;
    }
  }

  /** A query that is reading the minute block starts again with the raw block. */
  async drop({ partition, name }: LiveBlock): Promise<void> {
    const { history } = this.context;
    await history.commit(partition, { kind: 'minutes', minutes: new Map([[name, undefined]]) });
    await history.reader.bucket.delete(minuteNameOf(name) as string);
  }

  get #blocks(): LiveBlock[] {
    const { history } = this.context;
    return history.partitions.flatMap((partition) => history.blocksOf(partition));
  }

  async #build(block: LiveBlock): Promise<void> {
    const { history, run } = this.context;
    const { partition, name } = block;
    const release = history.hold();
    try {
      const { blocks, corrupt } = await run({ kind: 'minutes', inputs: [block] }, block.bytes * MINUTE_PART);
      const corruption = corrupt.get(0);
      if (corruption !== undefined)
        return await history.commit(partition, { kind: 'corrupt', name, corruption });
      const { bytes = 0, contentsBytes = 0 } = blocks[0] ?? {};
      const minutes = { name: minuteNameOf(name) as string, bytes, contentsBytes };
      await history.commit(partition, { kind: 'minutes', minutes: new Map([[name, minutes]]) });
    } finally {
      release();
    }
  }
}
