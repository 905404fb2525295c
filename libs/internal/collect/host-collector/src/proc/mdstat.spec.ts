import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { NO_READING } from '../extra/extra-source.ts';
import { selectedValues, writeTree } from '../fixture-tree.suite.ts';
import { addMdstat, ARRAYS_MAX, raidSource } from './mdstat.ts';
import { Samples } from './samples.ts';

const MDSTAT = readFileSync(new URL('../../testdata/mdstat.txt', import.meta.url), 'utf8');

test.each([
  ['md0', 'active', { required: 2, active: 2, failed: 0, spare: 0 }],
  ['md1', 'active', { required: 3, active: 2, failed: 1, spare: 1 }],
  ['md2', 'recovering', { required: 2, active: 1, failed: 0, spare: 0 }],
  ['md3', 'resync', { required: 2, active: 2, failed: 0, spare: 0 }],
  ['md4', 'check', { required: 4, active: 4, failed: 0, spare: 0 }],
  ['md5', 'active', { required: 2, active: 2, failed: 0, spare: 0 }],
  ['md127', 'inactive', { required: 0, active: 0, failed: 0, spare: 1 }],
])('%s has the state %s and the disks %j', async (device, state, { required, ...disks }) => {
  const values = selectedValues(await raidSource(writeTree({ mdstat: MDSTAT })).read());
  expect(values[`md_disks_required{device="${device}"}`]).toBe(required);
  for (const [kind, count] of Object.entries(disks))
    expect(values[`md_disks{device="${device}",state="${kind}"}`]).toBe(count);
  const states = Object.keys(values).filter((key) => key.startsWith(`md_state{device="${device}"`));
  expect(states).toHaveLength(5);
  expect(states.filter((key) => values[key] === 1)).toEqual([
    `md_state{device="${device}",state="${state}"}`,
  ]);
});

test.each([
  ['broken raid5 sdd[2](F) sdc[1](F) sdb[0]', 'super 1.2 level 5, 512k chunk, algorithm 2 [3/1] [U__]', 1],
  ['active raid5 sdd[2](F) sdc[1](F) sdb[0]', 'super 1.2 level 5, 512k chunk, algorithm 2 [3/1] [U__]', 1],
  ['active raid6 sdc[1] sdb[0]', 'super 1.2 level 6, 512k chunk, algorithm 2 [4/2] [UU__]', 0],
  ['active raid1 sdb[0]', 'super 1.2 [3/1] [U__]', 0],
  ['broken (read-only) raid0 sdb[0]', 'super 1.2 512k chunks', 1],
  ['active linear sdc[1] sdb[0]', 'super 1.2 0k rounding', 0],
  ['unheard-of raid1 sdc[1] sdb[0]', 'super 1.2 [2/2] [UU]', 1],
  ['inactive sdb[0](S)', 'super 1.2', 1],
  ['inactive sdc[1] sdb[0]', 'super external:/md127/0', 1],
  ['inactive sdc[1](S) sdb[0](S)', 'super external:imsm', 0],
])('"%s" with "%s" keeps its state, and md_broken is %i', (line, status, broken) => {
  const samples = new Samples();
  addMdstat(`md0 : ${line}\n      10402 blocks ${status}\n\n`, samples);
  expect(selectedValues(samples)).toMatchObject({
    'md_broken{device="md0"}': broken,
    [`md_state{device="md0",state="${line.split(' ')[0]}"}`]: 1,
  });
});

test('a kernel without RAID has an empty reading, which ends the series of former arrays', async () => {
  const reading = await raidSource(writeTree({})).read();
  expect(reading.values.size).toBe(0);
  expect(reading).not.toBe(NO_READING);
});

test('the number of arrays is limited', () => {
  const samples = new Samples();
  addMdstat(Array.from({ length: 100 }, (_, i) => `md${i} : inactive sda[0]\n\n`).join(''), samples);
  expect(samples.values.size).toBe(10 * ARRAYS_MAX);
});
