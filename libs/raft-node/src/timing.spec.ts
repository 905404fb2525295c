import { SeededRandom } from '@ringwatch/kernel/fake';
import { describe, expect, test } from 'vitest';
import { checkGroupOptions } from './group/group-options.ts';
import { timingOf } from './timing.ts';

const invalidValues = ['2', Number.NaN, -1, Infinity, 2 ** 53, null, true, {}, 0];

describe.each(['heartbeatMs', 'electionMs', 'proposalTimeoutMs', 'readTimeoutMs'])(
  'the duration %s',
  (name) => {
    test.each(invalidValues)('rejects the value %o', (value) => {
      expect(() => timingOf({ [name]: value }, new SeededRandom(1))).toThrow(/\[invalid_argument\]/);
    });
  },
);

describe.each([
  'queueBytesMax',
  'readsMax',
  'messageBytesMax',
  'inflightMessagesMax',
  'applyingBytesMax',
  'uncommittedBytesMax',
  'snapshotEveryBytes',
])('the limit %s of a group', (name) => {
  test.each([...invalidValues, 1.5])('rejects the value %o', (value) => {
    const options = { id: 1, [name]: value } as unknown as Parameters<typeof checkGroupOptions>[0];
    expect(() => checkGroupOptions(options)).toThrow(/\[invalid_argument\]/);
  });
});
