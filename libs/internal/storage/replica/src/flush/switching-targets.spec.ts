import { expect, test } from 'vitest';
import { seedList } from '../../../../../../tools/services/seeds.mjs';
import { importWithBug } from '../../../../../../tools/services/planted-bug.mjs';
import { SwitchModel } from './switch-model.suite.ts';

const SEEDS = seedList('SWITCH_SEEDS', { quick: 1, full: 8 });
const SLOW = { timeout: 60_000 };

test.each(SEEDS)('a switch of the store changes no result, seed %i', SLOW, async (seed) => {
  expect(await new SwitchModel(seed).run()).toBeGreaterThan(0);
});

test.each([
  [
    'declares the earlier history lost',
    'flush/target-resync.ts',
    'if (identity.data === UNBOUND_IDENTITY.data) return flushed;',
    '',
    'the store lost reports',
  ],
  [
    'mirrors a second report of a timestamp',
    'flush/first-values.ts',
    'await replaceReports(reports, source)',
    'reports',
    'a report is overwritten',
  ],
  [
    'mirrors a second sample of a timestamp',
    'flush/first-values.ts',
    'samples.write(replaced,',
    'samples.write(hosts,',
    'a sample is overwritten',
  ],
  [
    'mirrors the values of a deleted host',
    'flush/first-values.ts',
    'isReadable(hostId, history, state)',
    'true',
    'is overwritten',
  ],
  [
    'lets a lagging broker restore the local routes',
    'leader.ts',
    'state.storeSwitch !== undefined &&',
    'false &&',
    'the routes have lost the packed tier',
  ],
  [
    'leaves the mirror to the former leader',
    'flush/switching-targets.ts',
    'this.#mirror?.lead(leader);',
    '',
    'the log is not trimmed',
  ],
])('the model finds a switch that %s', { ...SLOW, tags: ['full'] }, async (_, file, from, to, violation) => {
  const planted = await importWithBug<{ SwitchModel: typeof SwitchModel }>(
    new URL('../', import.meta.url),
    [file, from, to],
    'flush/switch-model.suite.ts',
  );
  const runAll = async () => {
    for (const seed of SEEDS) await new planted.SwitchModel(seed).run();
  };
  await expect(runAll()).rejects.toThrow(violation);
});
