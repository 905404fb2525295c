import { expect, test } from 'vitest';
import { advanceHead, changedSince, decodeHead, EMPTY_HEAD, encodeHead, invalidateHead } from './layout.ts';

test('a head names the changes since a sequence, or requires a listing', () => {
  const head = advanceHead(advanceHead(EMPTY_HEAD, ['a', 'b'], 2), ['b'], 0);
  expect([0, 1, 3, 4].map((sequence) => changedSince(head, sequence))).toEqual([
    ['a', 'b'],
    ['b'],
    [],
    undefined,
  ]);
  expect(changedSince(invalidateHead(head, 2), 3)).toBeUndefined();
});

test('a head holds a full transaction of the longest keys within 4 KiB', () => {
  const keys = Array.from({ length: 30 }, (_, at) => `${at}`.padEnd(128, 'x'));
  const head = advanceHead(advanceHead(EMPTY_HEAD, keys, 30), keys, 0);
  expect(changedSince(head, 30)).toEqual(keys);
  expect(encodeHead(head).length).toBeLessThan(4_096);
  expect(decodeHead({ value: Buffer.from(encodeHead(head)) })).toEqual(head);
});

test.each(['', 'null', '{}', '{"format":2,"sequence":1,"count":1,"recent":[]}'])(
  'the head %j is unreadable',
  (text) => {
    expect(decodeHead({ value: Buffer.from(text) })).toBeUndefined();
  },
);
