import type { SealedStore } from '@ringwatch/sealing';
import type { Metrics } from '@ringwatch/service';

/** With Redis, all values are 0. */
export function publishBlocks(sealed: SealedStore | undefined, metrics: Metrics): void {
  const gauge = (name: string, help: string, read: (store: SealedStore) => number): void =>
    void metrics.gauge(name, help, [], () => (sealed === undefined ? 0 : read(sealed)));
  gauge(
    'ringwatch_history_block_bytes',
    'Size of the history blocks, with their rollups',
    ({ bytes }) => bytes,
  );
  gauge(
    'ringwatch_sealing_backlog_seconds',
    'Time span of the settled history that is not in blocks yet',
    ({ backlogSeconds }) => backlogSeconds,
  );
  gauge(
    'ringwatch_history_blocks_with_tombstones',
    'History blocks that have deleted data, and wait for their rewrite',
    ({ tombstonedBlocks }) => tombstonedBlocks.length,
  );
  gauge(
    'ringwatch_sealing_failing',
    '1 while history blocks cannot be written, merged or deleted',
    ({ problem }) => Number(problem !== undefined),
  );
}
