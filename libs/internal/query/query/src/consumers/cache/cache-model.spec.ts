import { PartitionState } from '@ringwatch/partition';
import { afterEach, expect, test, vi } from 'vitest';
import { IS_FULL, seedCount } from '../../../../../../../tools/services/seeds.mjs';
import type { PartitionReader } from '../../port/partition-reader.ts';
import type { RevisionsBatch } from '../../port/revision-batch.ts';
import type { StoreKind } from '../../query-bench.suite.ts';
import { CacheModel } from './cache-model.suite.ts';
import { RangePlan } from './range-plan.ts';

const SEEDS = seedCount('CACHE_MODEL_SEEDS', { quick: 1, full: 10 });
const OPERATIONS = 40;
const TIMEOUT = { timeout: 120_000 + SEEDS * 5_000 };

afterEach(() => void vi.restoreAllMocks());

// In `npm test`, routed-cache.spec.ts runs the model over a local store.
test.each<StoreKind>(IS_FULL ? ['local', 'shared', 'raw'] : ['shared', 'raw'])(
  'cached results equal uncached results: %s',
  TIMEOUT,
  async (kind) => {
    const hits = { steps: 0, windows: 0 };
    for (let seed = 0; seed < SEEDS; seed++) {
      const model = new CacheModel(seed, kind);
      expect(await model.run(OPERATIONS), `seed ${seed}`).toBeUndefined();
      hits.steps += model.results.takeUsage().hits;
      hits.windows += model.chunks.usage.hits;
    }
    expect(hits.steps).toBeGreaterThan(500 * SEEDS);
    expect(hits.windows > 0).toBe(kind === 'shared');
  },
);

function changeRevisions(
  model: CacheModel,
  change: (batch: RevisionsBatch) => Partial<RevisionsBatch>,
): void {
  const inner = model.reader;
  const read: PartitionReader['read'] = async function* (what, context) {
    for await (const batch of inner.read(what, context))
      yield what.kind === 'revisions' ? { ...batch, ...change(batch as RevisionsBatch) } : batch;
  };
  model.reader = { read };
}

const BUGS: Record<string, (model: CacheModel) => void> = {
  'late reports raise no revision': (model) =>
    changeRevisions(model, ({ revisions }) => ({ revisions: revisions.map(() => 0) })),
  'deletions and new stores keep the base': (model) => changeRevisions(model, () => ({ base: '' })),
  'label changes are not recorded': () =>
    vi.spyOn(PartitionState.prototype, 'labelledIndexOf').mockImplementation((host) => host.sinceIndex),
  'expired steps are reused': (model) => changeRevisions(model, () => ({ expiredUntil: 0, expiryEdges: [] })),
  'a replaced store goes unnoticed': (model) => changeRevisions(model, () => ({ gaps: [] })),
  'a step depends only on its own window': () =>
    vi.spyOn(RangePlan.prototype, 'readersOf').mockImplementation(function (this: RangePlan, window) {
      return { first: this.stepAt(window * 600_000), last: this.stepAt((window + 1) * 600_000) };
    }),
  'nothing distinguishes scopes': () => {
    const of = RangePlan.of.bind(RangePlan);
    vi.spyOn(RangePlan, 'of').mockImplementation((query, context) =>
      of({ ...query, scope: undefined }, context),
    );
  },
  'chunks outlive their revision': (model) => {
    for (const { replica } of model.bench.benches)
      vi.spyOn(replica.reader.revisions, 'revisionOf').mockReturnValue(0);
    changeRevisions(model, () => ({ gaps: [{ what: 'recent', why: 'only the chunk cache is tested' }] }));
  },
};

test.each(Object.entries(BUGS))(
  'the model finds a planted bug: %s',
  { ...TIMEOUT, tags: ['full'] },
  async (_, plant) => {
    let failure: string | undefined;
    for (let seed = 0; seed < 40 && failure === undefined; seed++) {
      vi.restoreAllMocks();
      const model = new CacheModel(seed, 'shared');
      plant(model);
      failure = await model.run(OPERATIONS);
    }
    expect(failure).toBeDefined();
  },
);
