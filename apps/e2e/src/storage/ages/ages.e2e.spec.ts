/** A query about a time has one result, whenever it is asked and whichever tier serves it. */
import { stopAll } from '@ringwatch/testing';
import { afterEach, expect, test } from 'vitest';
import { IS_FULL, seedList } from '../../../../../tools/services/seeds.mjs';
import { BackupSystem } from '../backup-system.ts';
import { AgesTrial } from './ages-trial.ts';

const SEEDS = seedList('AGES_SEEDS', { quick: 1, full: 4 });
const AGES = ['head', 'windows', 'head, after a restart', 'restored', 'expired'];
const BLOCK_AGES = ['blocks with minute rollups', 'blocks without minute rollups'];

afterEach(async () => {
  await BackupSystem.destroyAll();
  await stopAll();
});

test.each(SEEDS)('every age of the embedded store gives the results of the model, seed %i', async (seed) => {
  const trial = await AgesTrial.start({ store: 'embedded', seed });
  await trial.checkRecentAges();
  await trial.checkOldAges();
  expect([...trial.passedAges]).toEqual(expect.arrayContaining([...AGES, ...BLOCK_AGES]));
});

test.each(SEEDS)(
  'Redis gives the results of the model, seed %i',
  { tags: ['redis', 'consul'] },
  async (seed) => {
    const trial = await AgesTrial.start({ store: 'redis', seed });
    if (IS_FULL) await trial.checkRecentAges().then(() => trial.checkOldAges());
    else await trial.checkWindows();
    expect([...trial.passedAges]).toEqual(expect.arrayContaining(IS_FULL ? AGES : ['windows']));
  },
);
