import { FakeClock } from '@ringwatch/kernel/fake';
import { groupSamples, listKeys } from '@ringwatch/samples';
import { expect, test } from 'vitest';
import { ScrapeBatcher } from './scrape-batcher.ts';

test('close scrapes are joined in order, and none is left behind', async () => {
  const clock = new FakeClock();
  const batches: string[] = [];
  const batcher = new ScrapeBatcher(clock, ({ groups }) =>
    batches.push(groups.flatMap(({ list }) => list.readKeys()).join('')),
  );
  for (const key of 'abcde') {
    batcher.add({ groups: groupSamples(listKeys([key]), 1), metadata: [] });
    await clock.advance(key === 'c' ? 3_000 : 10);
  }
  batcher.close();
  expect(batches).toEqual(['a', 'bc', 'd', 'e']);
  expect(clock.pending).toBe(0);
});
