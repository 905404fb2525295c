import { expect, test } from 'vitest';
import { importWithBug } from '../../../../../../tools/services/planted-bug.mjs';
import { seedList } from '../../../../../../tools/services/seeds.mjs';
import { DetachModel } from './detach-model.suite.ts';

const HUNT_SEEDS_MAX = 300;

test.each(seedList('DETACH_SEEDS', { quick: 5, full: 300 }))('seed %i hides no loss', async (seed) => {
  await expect(new DetachModel(seed).run()).resolves.toBeUndefined();
});

test.runIf(process.env['FULL_TESTS'] === 'true').each([
  ['ignores unmoved history', 'if (unmoved !== undefined) throw unmovedFault(unmoved);', '', 'silent loss'],
  ['drops the gaps of the source', '[tier, ...sources]', '[tier]', 'silent loss'],
  [
    'takes the destination for empty',
    'recordMovedHistory(flusher,',
    'flusher.filled(flusher.mark.lostUntil, ',
    'silent loss',
  ],
  [
    'takes an emptied source for a move',
    'if (!isDeepStrictEqual(identity, mark?.identity)) throw unsettledFault(tier);',
    '',
    'silent loss',
  ],
  [
    'misses a concurrent change of routes',
    'await writer.detachFormerRoutes(since);',
    'await writer.detachFormerRoutes(state.routes.since);',
    'silent loss',
  ],
  [
    'overtakes the flusher',
    'mark === undefined || mark.flushed < state.routes.since',
    'mark === undefined',
    'silent loss',
  ],
  ['commits nothing', 'await writer.detachFormerRoutes(since);', '', 'a former storage cluster is needed'],
])('the model finds a detachment that %s', async (_, from, to, violation) => {
  const planted = await importWithBug<{ DetachModel: typeof DetachModel }>(
    new URL('../', import.meta.url),
    ['losses/former-storage.ts', from, to],
    'losses/detach-model.suite.ts',
  );
  const hunt = async (): Promise<void> => {
    for (let seed = 1; seed <= HUNT_SEEDS_MAX; seed++) await new planted.DetachModel(seed).run();
  };
  await expect(hunt()).rejects.toThrow(violation);
});
