import { Block, encodeBlock, type Selection } from '@ringwatch/metrics';
import { settle } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { loadReport } from '../fake.ts';
import { ENTRY_BYTES, Submissions } from './submissions.ts';

/** Creates submissions over a log that commits on demand. */
function newSubmissions() {
  const commits: (() => void)[] = [];
  const submissions = new Submissions({
    store: (selections) => {
      const statuses = new Uint8Array(selections.reduce((sum, { records }) => sum + records.length, 0));
      return new Promise((resolve) => commits.push(() => resolve({ index: 1, statuses })));
    },
    defer: (run) => void setImmediate(run),
  });
  return { submissions, commits };
}

/** Returns `count` copies of one report. */
function selectionOf(count: number): Selection {
  const report = loadReport('a', 0);
  const block = new Block(encodeBlock([report]));
  return { block, schemas: [report.schema], records: new Array<number>(count).fill(block.start) };
}

test('the queue is bounded, and accepts reports again once others are applied', async () => {
  const { submissions, commits } = newSubmissions();
  const large = selectionOf(100_000);
  const refusals: unknown[] = [];
  const refused = (error: unknown): void => void refusals.push(error);
  const submit = (): void => void submissions.submit(large).catch(refused);
  for (let i = 0; i < 10; i++) submit();
  await settle();
  expect(refusals[0]).toMatchObject({ code: 'unavailable', reason: 'log_queue_full' });
  const taken = commits.length;
  expect(taken + refusals.length).toBe(10);
  for (const commit of commits.splice(0)) commit();
  await settle();
  submit();
  await settle();
  expect([taken > 0, commits.length, refusals.length]).toEqual([true, 1, 10 - taken]);
});

test('reports are batched while others are in flight, until they fill an entry', async () => {
  const { submissions, commits } = newSubmissions();
  const small = selectionOf(1);
  const many = selectionOf(Math.ceil(ENTRY_BYTES / 40));
  for (let i = 0; i < 3; i++) {
    void submissions.submit(small);
    await settle();
  }
  expect(commits).toHaveLength(1);
  void submissions.submit(many);
  await settle();
  expect(commits).toHaveLength(2);
  void submissions.submit(small);
  await settle();
  expect(commits).toHaveLength(2);
  for (const commit of commits.splice(0)) commit();
  await settle();
  expect(commits).toHaveLength(1);
});
