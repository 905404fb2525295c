import { HostScope } from '@ringwatch/access';
import type { Batch, BatchAck } from '@ringwatch/contracts';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { FairIngest } from './fair-ingest.ts';
import { batchOf } from './memory-ingest.suite.ts';
import { ReporterLimits, type Reporter } from './reporter-limits.ts';

const reporter = (id: string, reportsPerSecond?: number): Reporter => ({
  id,
  name: id,
  scope: HostScope.ALL,
  limits: reportsPerSecond === undefined ? {} : { reportsPerSecond },
});

function opened(brokers = 1) {
  const clock = new FakeClock();
  let stored = 0;
  const storeBatch = async ({ sequence, reports }: Batch): Promise<BatchAck> => {
    stored += reports.length;
    return { sequence, accepted: reports.length, duplicates: 0, late: 0, faults: [], applied: [] };
  };
  const storeJson = () => Promise.reject(new Error('no JSON here'));
  const ingest = { storeBatch, storeJson, storeSamples: storeJson, checkCount: () => undefined };
  const limits = new ReporterLimits({ clock, brokers: () => brokers });
  const fair = new FairIngest({ ingest, clock, limits });
  return { clock, fair, stored: () => stored };
}

const batch = (sequence: number, reports: number): Batch =>
  batchOf(sequence, ...Array.from({ length: reports }, (_, i) => ({ hostId: `h${i}`, timestamp: 1 })));

test('a client at twenty times its limit is throttled to the limit and gets a retry delay', async () => {
  const { clock, fair, stored } = opened();
  const answers: BatchAck[] = [];
  const sent = Array.from({ length: 200 }, (_, i) =>
    fair.storeBatch(batch(i, 100), reporter('flood', 800)).then((ack) => answers.push(ack)),
  );
  await clock.advance(10_000);
  await Promise.all(sent);
  // 1,000 per second for the 5 s maximum wait, plus a burst of 1 s, plus one batch.
  expect(stored()).toBeLessThanOrEqual(6_100);
  expect(stored()).toBeGreaterThanOrEqual(5_900);
  const refused = answers.filter(({ faults }) => faults.length > 0);
  expect(refused.length * 100 + stored()).toBe(20_000);
  expect(refused[0]?.faults[0]).toMatchObject({ reason: 'too_many_reports_per_second' });
  expect(refused[0]?.faults[0]?.retryAfterMs).toBeGreaterThan(5_000);
  expect(fair.heldBack).toBeGreaterThan(18_000);
});

test('other clients are not delayed, and each broker enforces its share of a limit', async () => {
  const { clock, fair, stored } = opened(5);
  void fair.storeBatch(batch(1, 1_000), reporter('flood', 400));
  void fair.storeBatch(batch(2, 1_000), reporter('flood', 400));
  await fair.storeBatch(batch(3, 10), reporter('other'));
  expect(stored()).toBe(1_010);
  await clock.advance(1_000);
  expect(stored()).toBe(1_010);
});

test('the sample rate limit applies to gRPC batches and to JSON', async () => {
  const { clock, fair, stored } = opened();
  const limited = { ...reporter('wide'), limits: { samplesPerSecond: 160 } };
  // Each report has two samples, and 200 samples per second are allowed.
  const sent = [1, 2, 3, 4].map((sequence) => fair.storeBatch(batch(sequence, 300), limited));
  await clock.advance(0);
  expect(stored()).toBe(300);
  await clock.advance(2_000);
  expect(stored()).toBe(600);
  await clock.advance(5_000);
  const answers = await Promise.all(sent);
  expect(stored()).toBe(900);
  expect(answers[3]?.faults[0]?.detail).toBe('client exceeds its rate limit of 160 samples per second');
  const wide = [{ metrics: { a: 1, b: 2 } }, null, 7];
  await expect(fair.storeJson(wide, { ...limited, id: 'other' })).rejects.toThrow('no JSON here');
});

test('a block that claims billions of reports is charged by its size', async () => {
  const { clock, fair } = opened();
  const block = Buffer.alloc(16, 0xff);
  const lying = (sequence: number): Batch => ({ sequence, schemas: [], reports: [], block });
  const sent = Promise.all([
    fair.storeBatch(lying(1), reporter('liar', 1)),
    fair.storeBatch(lying(2), reporter('liar', 1)),
  ]);
  await clock.advance(6_000);
  expect((await sent).map(({ faults }) => faults.length)).toEqual([0, 0]);
});
