/**
 * Determines the index from which a target must be written, after a start or a change of its identity.
 *
 * 1. A different server gets everything after its own watermark again, and a target with different data gets
 *    the whole retained log. The lower index is persisted first.
 * 2. The target first receives the deletions that it has missed or lost, even if the log has trimmed them.
 * 3. Reports that a local target has lost may exist on another replica, and are backfilled separately.
 * 4. A vacant target has no history to lose, so another store can take its place.
 */
import type { FlusherOptions } from './flusher-options.ts';
import { UNBOUND_IDENTITY, type StoreIdentity } from '@ringwatch/partition';
import type { FlushMark } from '../ports.ts';
import { lossOf, resumptionOf } from './resumption.ts';
import type { WriteFence } from './write-fence.ts';
import type { DeletionReplay } from './deletion-replay.ts';

type ResyncOptions = Pick<
  FlusherOptions,
  'target' | 'retained' | 'state' | 'logger' | 'recall' | 'remember' | 'readWatermark' | 'isVacant'
>;

export class TargetResync {
  /** True if the log may have lost its tail since the last resynchronisation. */
  hasLostEnd = false;

  constructor(
    private readonly options: ResyncOptions,
    private readonly fence: WriteFence,
    private readonly deletions: DeletionReplay,
  ) {}

  /** Returns the persisted mark, and whether the target lacks entries that the log has trimmed. */
  async run(): Promise<{ readonly mark: FlushMark; readonly hasLost: boolean }> {
    const { target, retained, recall, remember, logger, state } = this.options;
    const identity = await target.identity();
    const known = await recall();
    const trimmed = retained.firstIndex - 1;
    this.fence.ends = known?.ends ?? 0;
    let kept = known === undefined ? 0 : await this.#keptOf(known, identity);
    if (kept > state.appliedIndex) {
      // The store is ahead of the log, so these indices will be reused for different entries.
      logger.error({ hasUntil: state.appliedIndex, hadUntil: kept }, 'the log has lost its end');
      kept = state.appliedIndex;
    }
    if (this.hasLostEnd) {
      this.fence.ends++;
      kept = Math.min(kept, trimmed);
    }
    const { hasLost, heard, ...progress } = resumptionOf({ mark: known, kept, trimmed });
    if (heard < progress.flushed) {
      await this.deletions.forgetMissed(heard, identity);
      await this.deletions.deleteSeries(heard, progress.flushed, identity);
    }
    const { carried: _, heard: __, ...remembered } = known ?? {};
    const mark: FlushMark = {
      ...remembered,
      ...progress,
      identity,
      ...(hasLost && lossOf(state, target.scope)),
      ...(this.fence.ends > 0 && { ends: this.fence.ends }),
    };
    if (JSON.stringify(mark) !== JSON.stringify(known)) await remember(mark);
    const from = { target: target.id, fromIndex: mark.flushed + 1 };
    if (mark.flushed < (known?.flushed ?? 0))
      logger.warn(from, 'the store has changed; rewriting reports from the log');
    return { mark, hasLost };
  }

  /**
   * Returns the index up to which the server has the log, which is 0 if its data was replaced. A different
   * server may have started from an older copy. Without a readable watermark, it is assumed to have
   * `believed`.
   */
  async #keptOf(
    { identity, flushed, believed }: FlushMark,
    { server, data }: StoreIdentity,
  ): Promise<number> {
    if (identity.data === UNBOUND_IDENTITY.data) return flushed;
    if (identity.data !== data && this.options.isVacant?.()) return flushed;
    if (identity.data !== data) return 0;
    if (identity.server === server) return flushed;
    return Math.min(flushed, (await this.options.readWatermark(this.fence.log)) ?? believed);
  }
}
