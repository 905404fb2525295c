import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { LabelFilter } from '../silences/label-filter.ts';
import { equalLabels } from './inhibit-rule.ts';
import { InhibitionIndex } from './inhibition-index.ts';

const RULE = {
  source: new LabelFilter('name=~"a.*"'),
  target: new LabelFilter('name=~".*b"'),
  keyOf: equalLabels([]),
};

test.each([
  [['ab', 'aab'], []],
  [['ab', 'b'], ['b']],
  [
    ['ab', 'a', 'aab'],
    ['ab', 'aab'],
  ],
  [['a pending', 'a resolved', 'b'], []],
])('among the alerts %j, these are inhibited: %j', async (names, expected) => {
  const alerts = names.map((name) => ({
    labels: { name },
    annotations: {},
    value: '1',
    activeAtMs: 0,
    firedAtMs: name.includes('pending') ? undefined : 0,
    resolvedAtMs: name.includes('resolved') ? 1 : undefined,
  }));
  const index = new InhibitionIndex([RULE], () => alerts, new FakeClock());
  const targets = alerts.map(({ labels }) => ({
    labels,
    isResolved: false,
    startsAtMs: 0,
    endsAtMs: Infinity,
  }));
  const found = await index.findSources(targets);
  expect([...found.keys()].map(({ labels }) => labels.name)).toEqual(expected);
});
