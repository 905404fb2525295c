import { expect, test } from 'vitest';
import { TickQueue } from './tick-queue.ts';

test('runs one task per event-loop tick in order, including tasks added meanwhile', async () => {
  const queue = new TickQueue();
  const done: string[] = [];
  const counts: number[] = [];
  queue.add(() => {
    done.push('a');
    queue.add(() => done.push('c'));
  });
  queue.add(() => done.push('b'));
  for (let turn = 0; turn < 5; turn++) {
    await new Promise((resolve) => setImmediate(resolve));
    counts.push(done.length);
  }
  expect(done).toEqual(['a', 'b', 'c']);
  expect(counts).toEqual([1, 2, 3, 3, 3]);
  queue.add(() => done.push('d'));
  await new Promise((resolve) => setImmediate(resolve));
  expect(done).toHaveLength(4);
});
