import { Fault } from '@ringwatch/kernel';
import { reportOf } from '@ringwatch/metrics/fake';
import { Failure } from '@ringwatch/operator-client';
import { expect, test } from 'vitest';
import type { RefillTarget } from './refill-target.ts';
import { ReportRefill } from './report-refill.ts';

type Metrics = Record<string, number>;

/** Restores the report `{a: 1, b: 2}` into a cluster that has `stored` at its time. */
async function restore(stored: Metrics, target: Partial<RefillTarget> = {}) {
  const read = async () => new Map([[1, reportOf('h', 1, stored)]]);
  const refill = new ReportRefill({ hosts: undefined, refill: undefined, read, ...target });
  async function* backup() {
    yield [{ hostId: 'h', timestamp: 1, metrics: { a: 1, b: 2 } }];
  }
  let sent = 0;
  for await (const page of refill.pages(backup())) sent += page.length;
  return { sent, gaps: refill.gaps, warnings: [...refill.warnings] };
}

test('a restore that may not refill fails only if the cluster lacks values', async () => {
  expect((await restore({ a: 1 })).gaps).toEqual([expect.stringMatching(/1 deleted value.*operate/)]);
  expect(await restore({ a: 1, b: 2 })).toMatchObject({ sent: 1, gaps: [] });
});

test('a stored report with more values is no conflict, and one with other values remains one', async () => {
  expect(await restore({ a: 1, b: 2, c: 3 })).toMatchObject({ sent: 0, gaps: [] });
  expect(await restore({ a: 9, b: 2, c: 3 })).toMatchObject({ sent: 1, gaps: [] });
});

test('an unreadable store is a gap, and the reports are still sent', async () => {
  const read = () => Promise.reject(new Fault('unavailable', 'Redis is down'));
  expect(await restore({}, { read })).toMatchObject({
    sent: 1,
    gaps: [expect.stringContaining('Redis is down')],
  });
});

test('a range that the leader cannot read whole is a gap', async () => {
  const refill = () => Promise.reject(new Failure('a block is corrupt', 1, 'refill_incomplete'));
  expect((await restore({ a: 1 }, { refill })).gaps).toEqual(['a block is corrupt']);
});

test('a drop rule that keeps deleted values out is named', async () => {
  const refill = async () => ({ values: 0, hasDropped: true });
  expect((await restore({ a: 1 }, { refill })).warnings).toEqual([expect.stringContaining('dropSeries')]);
});

test('an absent report that the log may have is named if the restore may not refill it', async () => {
  const hosts = new Map([['h', { hostId: 'h', partition: 0, loggedFrom: 1, latest: 2 }]]);
  const { warnings } = await restore({}, { hosts, read: async () => new Map() });
  expect(warnings).toEqual([expect.stringContaining('"operate"')]);
});
