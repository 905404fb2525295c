import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { LatestTable, type IncomingReport } from './index.ts';

const schema = { hash: 'h', keys: ['load1'] };

function report(hostId: string, timestamp: number, more: Partial<IncomingReport> = {}): IncomingReport {
  return { hostId, timestamp, intervalMs: 1_000, labels: {}, schema, values: [timestamp], ...more };
}

test('duplicates are rejected, and an out-of-order report is passed on as older', () => {
  const table = new LatestTable();
  expect(table.offer(report('a', 5))).not.toHaveProperty('older');
  expect(table.offer(report('a', 5))).toBeUndefined();
  expect(table.offer(report('a', 4))).toMatchObject({ timestamp: 4, older: true, values: [4] });
  expect(table.offer(report('a', 4))).toBeUndefined();
  expect(table.get('a')?.timestamp).toBe(5);
});

test('a late report is dropped if newer ones exist, because the store may hold a conflicting one', () => {
  const table = new LatestTable();
  for (let timestamp = 1; timestamp <= 100; timestamp++) table.offer(report('a', timestamp));
  expect(table.offer(report('a', 1, { late: true, values: [-1] }))).toBeUndefined();
  expect(table.offer(report('a', 101, { late: true }))).toMatchObject({ timestamp: 101 });
});

test('labels persist when a report omits them, and equal labels keep their identity', () => {
  const table = new LatestTable();
  const first = table.offer(report('a', 1, { labels: { rack: 'r7' } }));
  const second = table.offer(report('a', 2, { labels: undefined }));
  const third = table.offer(report('a', 3, { labels: { rack: 'r7' } }));
  const fourth = table.offer(report('a', 4, { labels: { rack: 'r8' } }));
  expect(second?.labels).toBe(first?.labels);
  expect(third?.labels).toBe(first?.labels);
  expect(fourth?.labels).toEqual({ rack: 'r8' });
});

test('an out-of-order report does not change the metadata of its host', () => {
  const table = new LatestTable();
  const newest = table.offer(report('a', 5, { labels: { rack: 'r8' } }));
  const older = table.offer(report('a', 4, { labels: { rack: 'r7' }, intervalMs: 9 }));
  expect(older).toMatchObject({ labels: { rack: 'r8' }, intervalMs: 1_000 });
  expect(table.get('a')).toBe(newest);
});

describe('a clock that was ahead', () => {
  test('yields to the next report, which records the highest earlier timestamp', () => {
    const table = new LatestTable();
    for (const ahead of [240, 241, 242]) table.offer(report('a', 1_000 + ahead), 1_000 + ahead - 240);
    expect(table.offer(report('a', 1_003), 1_003)).toMatchObject({ clockWentBackFrom: 1_242 });
    expect(table.get('a')).toMatchObject({ timestamp: 1_003, clockWentBackFrom: 1_242 });
    expect(table.offer(report('a', 1_004), 1_004)).toMatchObject({ clockWentBackFrom: 1_242 });
    expect(table.offer(report('a', 1_243), 1_243)).not.toHaveProperty('clockWentBackFrom');
  });

  test('does not yield to a late report, and a current report does not yield to an older one', () => {
    const table = new LatestTable();
    table.offer(report('a', 1_240), 1_000);
    expect(table.offer(report('a', 400, { late: true }), 1_000)).toBeUndefined();
    table.offer(report('a', 1_001), 1_001);
    expect(table.offer(report('a', 990), 1_002)).toMatchObject({ older: true });
    expect(table.get('a')?.timestamp).toBe(1_001);
  });

  test('by less than a second is tolerated, so an older report does not replace the newest', () => {
    const table = new LatestTable();
    table.offer(report('a', 1_000.9), 1_000);
    expect(table.offer(report('a', 999), 1_000)).toMatchObject({ older: true });
  });

  test('a late report is the newest if the host has no later report', () => {
    const table = new LatestTable();
    table.offer(report('a', 400, { late: true }), 1_000);
    table.offer(report('a', 401, { late: true }), 1_000);
    expect(table.get('a')?.timestamp).toBe(401);
  });

  test('the newest report is within the tolerance of the present once the clock is corrected', async () => {
    const offset = fc.integer({ min: -50, max: 300 });
    await fc.assert(
      fc.property(fc.array(offset, { maxLength: 30 }), (offsets) => {
        const table = new LatestTable();
        let now = 10_000;
        for (const each of offsets) table.offer(report('a', now + each), now++);
        table.offer(report('a', now + 0.5), now); // No earlier report has this timestamp.
        expect(table.get('a')?.timestamp).toBeLessThanOrEqual(now + 1);
        expect(table.get('a')?.timestamp).toBeGreaterThanOrEqual(now);
      }),
    );
  });
});

describe('capacity', () => {
  test('the least recently heard host is evicted, and is counted until it reports again', () => {
    const table = new LatestTable(2);
    for (const [host, t] of [
      ['a', 1],
      ['b', 1],
    ] as const)
      table.offer(report(host, t));
    expect(table.limit).toBeUndefined();
    table.offer(report('a', 2));
    table.offer(report('c', 1));
    expect([...table.values()].map((kept) => kept.hostId)).toEqual(['a', 'c']);
    expect([table.limit, table.isDisplaced('b')]).toEqual([{ hosts: 2, total: 3 }, true]);
    table.offer(report('b', 2));
    expect([table.limit, table.isDisplaced('b'), table.isDisplaced('a')]).toEqual([
      { hosts: 2, total: 3 },
      false,
      true,
    ]);
  });

  test('deleted hosts are not counted, whether they were tracked or evicted', () => {
    const table = new LatestTable(1);
    table.offer(report('a', 1));
    table.offer(report('b', 1));
    expect([table.remove('a'), table.remove('a'), table.limit]).toEqual([true, false, undefined]);
    expect([table.remove('b'), table.size, table.names.metrics({ limit: 1 }).items]).toEqual([true, 0, []]);
  });
});

test('a report from a deleted host is not treated as a duplicate', () => {
  const table = new LatestTable();
  table.offer(report('a', 5, { labels: { rack: 'r7' } }));
  table.remove('a');
  expect(table.offer(report('a', 5, { labels: undefined }))).toMatchObject({ timestamp: 5, labels: {} });
});

test('a restored report becomes the newest and resets duplicate detection', () => {
  const table = new LatestTable();
  for (const t of [8, 9, 10]) table.offer(report('a', t));
  table.restore(report('a', 8));
  expect(table.get('a')?.timestamp).toBe(8);
  expect(table.offer(report('a', 9))).toMatchObject({ timestamp: 9 });
});

test.each(['5', Number.NaN, 0])('rejects %s as a capacity', (capacity) => {
  expect(() => new LatestTable(capacity as number)).toThrow('capacity');
});
