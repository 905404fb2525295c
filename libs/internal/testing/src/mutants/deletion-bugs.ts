/** Bugs planted in the deletion of series. */
import type { Edit } from '../../../../../tools/services/planted-bug.mjs';
import type { Expectation, PlantedBug } from './planted-bug.ts';
import { QUERY_HAS_DELETED_DATA, REPLICAS_DISAGREE, STORE_HAS_DELETED_SERIES } from './replica-violations.ts';

const ENTRY_WRITER = 'libs/internal/storage/replica/src/flush/entry-writer.ts';
const RESYNC = 'libs/internal/storage/replica/src/flush/target-resync.ts';

function bug(id: string, title: string, why: string, expected: Expectation, edit: Edit): PlantedBug {
  return { id: `deletion-${id}`, title, why, expected, edits: [edit] };
}

export const DELETION_BUGS: readonly PlantedBug[] = [
  bug(
    'backfill',
    'a backfill does not start the step of its host',
    'The step deletes the new samples.',
    { violation: /the store lacks \w+\{/, seed: 2 },
    {
      file: 'libs/internal/state/partition/src/samples/active-series.ts',
      find: 'if (seriesDeletions.hasWaiting) seriesDeletions.beforeData(index, host.hostId, group);',
      replace: '',
    },
  ),
  bug(
    'store',
    'a store is not masked until its step',
    'Queries return deleted series.',
    { violation: QUERY_HAS_DELETED_DATA },
    {
      file: 'libs/internal/storage/replica/src/deletion/masked-target.ts',
      find: 'return Mask.of(pending(hostId), hostId, origin);',
      replace: 'return undefined;',
    },
  ),
  bug(
    'log',
    'queries do not mask the retained log',
    'They return deleted series until a trim.',
    { violation: QUERY_HAS_DELETED_DATA },
    {
      file: 'libs/internal/storage/replica/src/read/log-tail.ts',
      find: 'if (masks.concerns(retained) || row.steps.length > 0)',
      replace: 'if (false)',
    },
  ),
  bug(
    'replay',
    'the flusher does not mask its writes',
    'A replay after a failover revives reports.',
    { violation: STORE_HAS_DELETED_SERIES, seed: 14 },
    {
      file: ENTRY_WRITER,
      find: 'const masked = masks.apply(entry, report);',
      replace: 'const masked = report;',
    },
  ),
  bug(
    'missed',
    'the steps that a trim has passed are skipped',
    'A store that was down keeps the series.',
    { violation: STORE_HAS_DELETED_SERIES, seed: 2 },
    {
      file: RESYNC,
      find: 'await this.deletions.deleteSeries(heard, progress.flushed, identity);',
      replace: '',
    },
  ),
  bug(
    'carry',
    'a copy ranks as new data',
    'Carrying revives deleted series.',
    { violation: /entry \d+ revives /, seed: 2 },
    {
      file: 'libs/internal/storage/replica/src/flush/carry.ts',
      find: 'asOf: Math.min(next - 1, appliedIndex)',
      replace: 'asOf: appliedIndex',
    },
  ),
  bug(
    'snapshot',
    'a snapshot omits the deletions',
    'A restarted replica accepts copies of deleted series.',
    { violation: REPLICAS_DISAGREE, seed: 2 },
    {
      file: 'libs/internal/state/partition/src/snapshot.ts',
      find: '...(seriesDeletions && { seriesDeletions }),',
      replace: '',
    },
  ),
];
