/** Applies deletions to a target from the partition's state, which keeps them after the log is trimmed. */
import type { FlusherOptions } from './flusher-options.ts';
import type { StoreIdentity } from '@ringwatch/partition';
import { deletionsAfter } from './resumption.ts';
import type { WriteFence } from './write-fence.ts';

export class DeletionReplay {
  constructor(
    private readonly options: Pick<FlusherOptions, 'target' | 'state' | 'logger' | 'onSeriesDeleted'>,
    private readonly fence: WriteFence,
  ) {}

  /**
   * Replays the deletions after `flushed` that were trimmed from the log. The target's data of those hosts
   * predates the deletion, even if they have reported again.
   */
  async forgetMissed(flushed: number, to: StoreIdentity): Promise<void> {
    const { target, state } = this.options;
    for (const [index, hostIds] of deletionsAfter(flushed, state.forgotten))
      await target.forget(hostIds, this.fence.positionOf(index), to);
  }

  /** Applies the steps of series deletions with `after` < index <= `until`. */
  async deleteSeries(after: number, until: number, to: StoreIdentity): Promise<void> {
    const { target, state, onSeriesDeleted, logger } = this.options;
    if (after > 0 && after < (state.seriesDeletions?.droppedIndex ?? 0))
      logger.error(
        { target: target.id, fromIndex: after + 1 },
        'the store has missed more series deletions than the partition keeps; repeat the oldest deletions',
      );
    for (const [index, tombstones] of state.seriesDeletions?.stepsBetween(after, until) ?? []) {
      await target.deleteSeries(tombstones, this.fence.writeOptions(this.fence.positionOf(index), to));
      onSeriesDeleted?.(tombstones);
    }
  }
}
