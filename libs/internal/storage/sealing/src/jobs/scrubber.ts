/** Verifies each block once a day, and at once after a read has found it corrupt. */
import { xxh32 } from '@ringwatch/hash-ring';
import { minuteBlockOf, type LiveBlock } from '@ringwatch/history-blocks';
import type { MinuteBuilder } from './minute-builder.ts';
import type { JobContext } from './sealer.ts';

/** A block's name determines its turn, so a restart does not begin the day again. */
const TURN_MS = 600_000;
const TURNS = 144;

export class Scrubber {
  readonly #suspects = new Set<string>();
  #turn: number | undefined;

  constructor(
    private readonly context: JobContext,
    private readonly minutes: MinuteBuilder,
  ) {}

  /** @param finding the description of corrupt data. @returns false if it is about no block. */
  suspect(finding: string): boolean {
    const { history } = this.context;
    const name = /\d+\/[\w-]+\.block/.exec(finding)?.[0];
    if (name !== undefined) this.#suspects.add(name);
    const isKnown = (partition: number): boolean =>
      history.blocksOf(partition).some(({ corruption }) => corruption === finding);
    return name !== undefined || history.partitions.some(isKnown);
  }

  async scrub(): Promise<void> {
    const { history, onCorrupt } = this.context;
    const turn = Math.floor(history.clock.nowMs() / TURN_MS) % TURNS;
    const isNewTurn = turn !== this.#turn;
    const suspects = new Set(this.#suspects);
    this.#turn = turn;
    this.#suspects.clear();
    for (const block of history.partitions.flatMap((partition) => history.blocksOf(partition))) {
      // The finding stays current until the block is repaired or expires.
      if (block.corruption !== undefined) onCorrupt(block.corruption);
      else if (suspects.has(block.name) || (isNewTurn && xxh32(block.name) % TURNS === turn))
        await this.#verify(block);
    }
  }

  async #verify(block: LiveBlock): Promise<void> {
    const { history, run, onCorrupt } = this.context;
    const { partition, name } = block;
    const minutes = minuteBlockOf(block);
    const { corrupt } = await run({ kind: 'verify', inputs: minutes ? [block, minutes] : [block] }, 0);
    const corruption = corrupt.get(0);
    // It is built again, so nothing is lost.
    if (corrupt.has(1) && history.isListed(block)) await this.minutes.drop(block);
    // The partition may have been dropped meanwhile.
    if (corruption === undefined || !history.isListed(block)) return;
    onCorrupt(corruption);
    await history.commit(partition, { kind: 'corrupt', name, corruption });
  }
}
