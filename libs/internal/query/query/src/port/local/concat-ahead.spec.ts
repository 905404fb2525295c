import { sleep } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { concatAhead } from './concat-ahead.ts';

/** Each of 16 sources has 6 items, and each item takes a round trip of 1 ms. */
function openSources() {
  const clock = new FakeClock();
  const produced: number[] = [];
  const sources = Array.from({ length: 16 }, async function* (_, source) {
    for (let item = source * 6; item < source * 6 + 6; item++) {
      await sleep(clock, 1);
      produced.push(item);
      yield item;
    }
  });
  return { clock, produced, sources };
}

test('small sources overlap their round trips, and keep their order', async () => {
  const { clock, produced, sources } = openSources();
  const items: number[] = [];
  const reading = (async () => {
    for await (const item of concatAhead(sources, () => 1_000)) items.push(item);
  })();
  await clock.advance(14);
  expect(produced).toHaveLength(96);
  await reading;
  expect(items).toEqual(Array.from({ length: 96 }, (_, item) => item));
});

test('only three large sources run ahead, by one item each', async () => {
  const { clock, produced, sources } = openSources();
  void concatAhead(sources, () => 100_000).next();
  await clock.advance(100);
  expect(produced).toEqual([0, 6, 12, 18]);
});
