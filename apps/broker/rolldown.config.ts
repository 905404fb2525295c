import { nestBundle } from '../../rolldown.shared.ts';

export default nestBundle({
  folder: import.meta.dirname,
  workers: {
    'raft-worker': 'src/raft-worker.ts',
    'pack-worker': 'src/pack-worker.ts',
    'block-worker': 'src/block-worker.ts',
    'query-worker': 'src/query-worker.ts',
  },
});
