import { FakeClock } from '@ringwatch/kernel/fake';
import { HostSamples } from '@ringwatch/samples';
import { expect, test } from 'vitest';
import { ScrapeBatcher } from './scrape-batcher.ts';

test('close scrapes are joined in order, and none is left behind', async () => {
  const clock = new FakeClock();
  const batches: string[] = [];
  const batcher = new ScrapeBatcher(clock, ({ hosts }) =>
    batches.push(hosts.map(({ hostId }) => hostId).join('')),
  );
  for (const hostId of 'abcde') {
    batcher.add({ hosts: [new HostSamples(hostId)], metadata: [] });
    await clock.advance(hostId === 'c' ? 1_000 : 10);
  }
  batcher.close();
  expect(batches).toEqual(['a', 'bc', 'd', 'e']);
  expect(clock.pending).toBe(0);
});
