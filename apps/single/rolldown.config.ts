import { nestBundle } from '../../rolldown.shared.ts';

/** The apps look for their workers and the page beside the main program. */
export default nestBundle({
  folder: import.meta.dirname,
  assets: { dashboard: '../dashboard/bundle' },
  workers: {
    'raft-worker': '../broker/src/raft-worker.ts',
    'pack-worker': '../broker/src/pack-worker.ts',
    'block-worker': '../broker/src/block-worker.ts',
    'query-worker': '../broker/src/query-worker.ts',
    'quic-child': '../../libs/internal/view/webtransport/src/child/main.ts',
  },
});
