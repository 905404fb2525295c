/** Bugs planted in the handling of imported samples. The replica simulation finds them. */
import type { Expectation, PlantedBug } from './planted-bug.ts';
import { QUERY_MISSES_SAMPLE } from './replica-violations.ts';

const SERIES = 'libs/internal/state/partition/src/samples/active-series.ts';
const TABLE = 'libs/internal/state/partition/src/samples/series-table.ts';

function bug(
  id: string,
  title: string,
  why: string,
  expected: Expectation,
  file: string,
  find: string,
  replace: string,
): PlantedBug {
  return { id, title, why, expected, edits: [{ file, find, replace }] };
}

export const SAMPLE_BUGS: readonly PlantedBug[] = [
  bug(
    'samples-freed',
    'a trim frees no series',
    'Past churn counts against the limits forever.',
    { violation: /series are active, not/ },
    SERIES,
    'if (!table.hasSeriesBefore(firstIndex)) continue;',
    'if (table.size >= 0) continue;',
  ),
  bug(
    'samples-outdated',
    'an outdated group is not proposed again',
    'Its samples are neither stored nor refused.',
    { violation: /samples were sent, \d+ accepted/ },
    'libs/internal/storage/replica/src/log/sample-proposer.ts',
    'if (outdated.length === 0) return index;',
    'if (outdated.length >= 0) return index;',
  ),
  bug(
    'samples-snapshot',
    'a snapshot omits the times of logged samples',
    'A restored replica does not know which samples were trimmed.',
    { violation: /has different samples/ },
    'libs/internal/state/partition/src/snapshot.ts',
    '...(steps.length > 0 && { sampleSteps: steps }),',
    '',
  ),
  bug(
    'samples-free-list',
    'a restored table does not reuse free numbers',
    'Replicas give a new series different numbers.',
    { violation: /has different samples/, seed: 2 },
    TABLE,
    'table.#listFreeNumbers();',
    '',
  ),
  bug(
    'samples-gap',
    'the gap of a replaced store ignores samples',
    'Queries report complete results although trimmed samples are lost.',
    { violation: QUERY_MISSES_SAMPLE },
    SERIES,
    'return index < this.state.firstIndex ? until : Number.NEGATIVE_INFINITY;',
    'return index < this.state.firstIndex ? until - 60 : Number.NEGATIVE_INFINITY;',
  ),
  bug(
    'samples-deleted',
    'a deletion keeps the series of its host',
    'They count against the limit of the partition.',
    { violation: /series are active, not/ },
    'libs/internal/state/partition/src/partition-state.ts',
    'this.series.remove(host);',
    '',
  ),
  bug(
    'samples-carry',
    'samples are not carried forward',
    'The log is trimmed past samples that an unreachable cluster lacks.',
    { violation: /is trimmed, and \S+ never had \w+\{/, seed: 2 },
    'libs/internal/storage/replica/src/flush/carry.ts',
    'await this.#copySamples(run, span);',
    '',
  ),
  bug(
    'samples-unflushed',
    'a scan skips the first unflushed entry',
    'Queries miss acknowledged samples until they are flushed.',
    { violation: QUERY_MISSES_SAMPLE },
    'libs/internal/storage/replica/src/read/sample-tail.ts',
    'located.filter(({ index }) => index > flushed);',
    'located.filter(({ index }) => index > flushed).slice(1);',
  ),
];
