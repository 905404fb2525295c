import { expect, test } from 'vitest';
import { resumptionOf } from './resumption.ts';

const identity = { server: 's', data: 'd' };

test.each([
  ['a target with all entries resumes at its mark', { flushed: 50, believed: 40 }, 50, 30, [50, 40, false]],
  [
    'retained entries that the target lost are rewritten',
    { flushed: 50, believed: 40 },
    40,
    30,
    [40, 40, false],
  ],
  ['trimmed entries are lost', { flushed: 50, believed: 40 }, 0, 30, [30, 30, true]],
  ['carried entries are not lost', { flushed: 50, believed: 40, carried: 90 }, 45, 80, [90, 40, false]],
  [
    'entries before the carried range are lost',
    { flushed: 50, believed: 40, carried: 90 },
    39,
    80,
    [80, 80, true],
  ],
] as const)('%s', (_, mark, kept, trimmed, [flushed, believed, hasLost]) => {
  const resumption = resumptionOf({ mark: { identity, ...mark }, kept, trimmed });
  expect(resumption).toMatchObject({ flushed, believed, hasLost, heard: kept });
});

test('a target that was unreachable receives every deletion that it missed', () => {
  const mark = { identity, flushed: 80, believed: 80, carried: 90, heard: 50 };
  expect(resumptionOf({ mark, kept: 80, trimmed: 80 })).toMatchObject({ flushed: 90, heard: 50 });
});
