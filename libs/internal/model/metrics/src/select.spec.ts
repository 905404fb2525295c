import { expect, test } from 'vitest';
import { schemaOf } from './schema.ts';
import { MetricSelection } from './select.ts';

const CPU = ['cpu{cpu="0",mode="idle"}', 'cpu{cpu="0",mode="user"}', 'cpu{cpu="1",mode="idle"}'];
const DISK = ['{"disk.used",fs="xfs",mount="/"}', '{"disk.used",fs="xfs",mount="/var"}'];

function selected(metrics: string[], keys = [...CPU, ...DISK, 'load1']): readonly string[] {
  return new MetricSelection(metrics).of(schemaOf(keys)).schema.keys;
}

test.each([
  ['cpu', CPU],
  ['cpu{}', CPU],
  ['cpu{mode="idle"}', [CPU[0], CPU[2]]],
  ['cpu{ mode="idle", cpu="1" }', [CPU[2]]],
  ['{__name__="cpu",cpu="0"}', [CPU[0], CPU[1]]],
  ['disk.used', DISK],
  ['disk.used{mount="/"}', [DISK[0]]],
  ['cpu{mode="id"}', []],
  ['cpu{mode="idle",rack="1"}', []],
  ['cpu{mode=idle}', []],
  ['load1{mode="idle"}', []],
  ['', []],
])('%s selects %j', (metric, keys) => {
  expect(selected([metric])).toEqual(keys);
});

test('an exact key wins over the series that have more labels', () => {
  const keys = [...CPU, 'cpu{mode="idle"}'];
  expect(selected(['cpu{mode="idle"}'], keys)).toEqual(['cpu{mode="idle"}']);
  expect(selected(['cpu{mode="idle"}', 'cpu{cpu="1"}'], keys)).toEqual([CPU[2], 'cpu{mode="idle"}']);
});
