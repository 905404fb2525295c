import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { BatchResult } from '@ringwatch/broker-client';
import { ReportBuilder } from '@ringwatch/host-collector';
import { Fault } from '@ringwatch/kernel';
import { FakeClock, MemoryLogger, settle } from '@ringwatch/kernel/fake';
import { valueAt, type Report } from '@ringwatch/metrics';
import { DiskBuffer } from './buffer/disk-buffer.ts';
import { Shipper } from './shipper.ts';

let folder: string;
let buffer: DiskBuffer;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ringwatch-shipper-'));
  buffer = new DiskBuffer({ folder, bytesMax: 1e7, ageMaxMs: 1e9, clock: new FakeClock() });
});
afterEach(() => rmSync(folder, { recursive: true }));

const builder = new ReportBuilder({ hostId: 'web-1', labels: {}, intervalMs: 1_000 });
const append = (from: number, count: number): void => {
  for (let i = 0; i < count; i++) buffer.append([builder.build(from + i, new Map([['load1', i]]))]);
};

/** A sink whose responses the test supplies one by one. */
class HeldSink {
  readonly sent: (readonly Report[])[] = [];
  readonly #answers: { resolve(result: BatchResult): void; reject(fault: Fault): void }[] = [];

  send(reports: readonly Report[]): Promise<BatchResult> {
    this.sent.push(reports);
    return new Promise((resolve, reject) => this.#answers.push({ resolve, reject }));
  }

  async answer(result: Partial<BatchResult> = {}): Promise<void> {
    this.#answers
      .shift()
      ?.resolve({ accepted: this.sent.at(-1)?.length ?? 0, late: 0, duplicates: 0, refusals: [], ...result });
    await settle();
  }

  async close(): Promise<void> {
    for (const { reject } of this.#answers.splice(0)) reject(new Fault('cancelled', 'closed'));
    await settle();
  }
}

test('a backlog is sent oldest first, in large batches, with at most four in flight', async () => {
  append(1, 3_000);
  const sink = new HeldSink();
  const shipper = new Shipper(buffer, sink, new MemoryLogger());
  shipper.pump();
  expect(sink.sent).toHaveLength(4);
  for (let i = 0; i < 50; i++) await sink.answer();
  await shipper.settled();
  expect(sink.sent.flat().map((report) => report.timestamp)).toEqual(
    Array.from({ length: 3_000 }, (_, i) => i + 1),
  );
  expect(sink.sent.length).toBeLessThan(20);
  expect(buffer.waiting).toBe(0);
});

test('reports in flight when the stream closes stay on disk for the next process', async () => {
  append(1, 10);
  const sink = new HeldSink();
  const shipper = new Shipper(buffer, sink, new MemoryLogger());
  shipper.pump();
  await sink.close();
  expect(buffer.waiting).toBe(10);
  buffer.close();
  const next = new DiskBuffer({ folder, bytesMax: 1e7, ageMaxMs: 1e9, clock: new FakeClock() });
  expect(next.take(99)?.reports.map((report) => report.timestamp)).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
  next.close();
});

test('refused reports leave the disk, are counted by reason, and are logged once a batch', async () => {
  append(1, 3);
  const sink = new HeldSink();
  const logger = new MemoryLogger();
  const shipper = new Shipper(buffer, sink, logger);
  shipper.pump();
  const fault = new Fault('invalid_argument', 'too old', { reason: 'timestamp_too_old' });
  const refusals = (sink.sent[0] ?? []).slice(1).map((report) => ({ report, fault }));
  await sink.answer({ accepted: 1, refusals });
  expect(shipper.counts).toEqual({ stored: 1, duplicates: 0, refused: { timestamp_too_old: 2 } });
  expect([buffer.waiting, logger.lines.length]).toEqual([0, 1]);
});

/** A broker that accepts only these series keys. */
class FullSink {
  readonly stored: Report[] = [];
  asked = 0;

  constructor(
    private readonly known: Set<string>,
    private readonly reason: string,
  ) {}

  async send(reports: readonly Report[]): Promise<BatchResult> {
    this.asked += reports.length;
    const fits = (report: Report): boolean => report.schema.keys.every((key) => this.known.has(key));
    const fault = new Fault('resource_exhausted', 'too many', { reason: this.reason, retryAfterMs: 60_000 });
    this.stored.push(...reports.filter(fits));
    const refusals = reports.filter((report) => !fits(report)).map((report) => ({ report, fault }));
    return { accepted: reports.length - refusals.length, late: 0, duplicates: 0, refusals };
  }

  learn(key: string): void {
    this.known.add(key);
  }
}

describe.each(['new_schemas_quota', 'schemas_full'])('while brokers respond with %s', (reason) => {
  const churning = (timestamp: number, values: Record<string, number>) =>
    new ReportBuilder({ hostId: 'web-1', labels: {}, intervalMs: 1_000 }).build(
      timestamp,
      new Map(Object.entries(values)),
    );

  test('only new series are lost, nothing is blocked, and readiness is degraded meanwhile', async () => {
    const clock = new FakeClock();
    const sink = new FullSink(new Set(['cpu', 'load1']), reason);
    const shipper = new Shipper(buffer, sink, new MemoryLogger(), { clock });
    const sent: number[] = [];
    const ship = async (values: Record<string, number>): Promise<void> => {
      sent.push(sent.length + 1);
      buffer.append([churning(sent.length, values)]);
      shipper.pump();
      await clock.advance(1_000);
    };
    await ship({ cpu: 1, load1: 1 });
    for (let i = 0; i < 200; i++) await ship({ cpu: 2, load1: i, [`veth${i}`]: 3 });
    expect(shipper.quota.check()).toMatchObject({ state: 'degraded' });
    await ship({ cpu: 4, load1: 4 });
    expect(sink.stored.map(({ timestamp }) => timestamp)).toEqual(sent);
    expect(sink.stored.map((report) => valueAt(report, 1)).slice(0, 4)).toEqual([1, 0, 1, 2]);
    expect([buffer.waiting, shipper.counts.refused]).toEqual([0, {}]);

    sink.learn('veth7');
    await clock.advance(120_000);
    expect(shipper.quota.check()).toEqual({ state: 'ok' });
    await ship({ cpu: 5, load1: 5, veth7: 5 });
    expect(sink.stored.at(-1)?.schema.keys).toEqual(['cpu', 'load1', 'veth7']);
  });

  test('a report without its new series does not claim that a source is complete', async () => {
    const complete = 'agent_source_complete{source="network"}';
    const sink = new FullSink(new Set([complete, 'cpu']), reason);
    const shipper = new Shipper(buffer, sink, new MemoryLogger(), { clock: new FakeClock() });
    const additions: Record<string, number>[] = [{}, { veth1: 3 }];
    for (const [i, added] of additions.entries()) {
      buffer.append([churning(i + 1, { [complete]: 1, cpu: 1, ...added })]);
      shipper.pump();
      await shipper.settled();
    }
    expect(sink.stored.map((report) => valueAt(report, 0))).toEqual([1, Number.NaN]);
  });

  test('a restarted agent omits the series that the newest stored report lacks', async () => {
    const sink = new FullSink(new Set(['cpu', 'load1']), reason);
    const keysOfLatest = async () => ['cpu', 'load1'];
    const shipper = new Shipper(buffer, sink, new MemoryLogger(), { clock: new FakeClock(), keysOfLatest });
    for (let i = 1; i <= 3; i++) buffer.append([churning(i, { cpu: i, load1: i, [`veth${i}`]: 3 })]);
    shipper.pump();
    await shipper.settled();
    expect(sink.stored.map(({ timestamp }) => timestamp)).toEqual([1, 2, 3]);
    expect([buffer.waiting, shipper.counts.refused]).toEqual([0, {}]);
  });

  test('a refused schema is retried once a minute, not every second', async () => {
    const clock = new FakeClock();
    const sink = new FullSink(new Set(['cpu']), reason);
    const shipper = new Shipper(buffer, sink, new MemoryLogger(), { clock });
    for (let i = 0; i < 121; i++) {
      buffer.append([churning(i, i === 0 ? { cpu: 1 } : { cpu: 1, more: 2 })]);
      shipper.pump();
      await clock.advance(1_000);
    }
    expect(sink.stored).toHaveLength(121);
    expect(sink.asked).toBeLessThanOrEqual(121 + 3);
  });
});

test('a host over a quota blocks no other host, is retried, and is finally refused', async () => {
  const clock = new FakeClock();
  const other = new ReportBuilder({ hostId: 'new', labels: {}, intervalMs: 1_000 });
  const stored: string[] = [];
  const sink = {
    async send(reports: readonly Report[]): Promise<BatchResult> {
      const fault = new Fault('resource_exhausted', 'hosts', {
        reason: 'new_hosts_quota',
        retryAfterMs: 60_000,
      });
      const refusals = reports.filter(({ hostId }) => hostId === 'new').map((report) => ({ report, fault }));
      stored.push(...reports.filter(({ hostId }) => hostId !== 'new').map(({ timestamp }) => `${timestamp}`));
      return { accepted: reports.length - refusals.length, late: 0, duplicates: 0, refusals };
    },
  };
  const shipper = new Shipper(buffer, sink, new MemoryLogger(), { clock });
  for (let i = 1; i <= 20; i++) {
    buffer.append([builder.build(i, new Map([['load1', i]])), other.build(i, new Map([['load1', i]]))]);
    shipper.pump();
    await clock.advance(1_000);
  }
  expect(stored).toHaveLength(20);
  expect(buffer.waiting).toBe(40); // Parked reports are still on disk.
  await clock.advance(300_000);
  expect([buffer.waiting, shipper.counts.refused]).toEqual([0, { new_hosts_quota: 20 }]);
  expect(stored).toHaveLength(20);
});

test.each([
  ['series_key_too_long', (keys: readonly string[]) => !keys.includes('rejected'), 'load1,load5,open_files'],
  ['too_many_metrics', (keys: readonly string[]) => keys.length <= 2, 'load1,load5'],
])('an extra series that brokers reject with %s never costs base metrics', async (reason, fits, kept) => {
  const clock = new FakeClock();
  const fault = new Fault('invalid_argument', 'over the limit', { reason });
  const stored: string[] = [];
  let sends = 0;
  const sink = {
    async send(reports: readonly Report[]): Promise<BatchResult> {
      sends++;
      const refusals = reports
        .filter(({ schema }) => !fits(schema.keys))
        .map((report) => ({ report, fault }));
      for (const { schema } of reports) if (fits(schema.keys)) stored.push(schema.keys.join());
      return { accepted: reports.length - refusals.length, late: 0, duplicates: 0, refusals };
    },
  };
  const shipper = new Shipper(buffer, sink, new MemoryLogger(), { clock });
  const own = new ReportBuilder({ hostId: 'web-1', labels: {}, intervalMs: 1_000 });
  for (let i = 0; i <= 100; i++) {
    const keys = ['load1', 'open_files', ...(i === 0 ? [] : ['load5', 'rejected'])];
    buffer.append([own.build(i, new Map(keys.map((key) => [key, i])))]);
    shipper.pump();
    await clock.advance(1_000);
  }
  expect(stored).toEqual(['load1,open_files', ...Array.from({ length: 100 }, () => kept)]);
  expect(sends).toBeLessThanOrEqual(101 + 4);
  expect(shipper.quota.check()).toMatchObject({ state: 'degraded' });
});

test.for(['timestamp_too_old', 'timestamp_in_future', 'host_not_permitted'])(
  'reports refused with %s block nothing, and get one more attempt after the repair',
  async (reason) => {
    const fault = new Fault('out_of_range', 'refused', { reason });
    const stored: number[] = [];
    let isRepaired = false;
    const send = async (reports: readonly Report[]): Promise<BatchResult> => {
      const valid = reports.filter(({ timestamp }) => isRepaired && timestamp < 100);
      stored.push(...valid.map(({ timestamp }) => timestamp));
      const refusals = reports.filter((one) => !valid.includes(one)).map((report) => ({ report, fault }));
      return { accepted: valid.length, late: 0, duplicates: 0, refusals };
    };
    const shipper = new Shipper(buffer, { send }, new MemoryLogger());
    const ship = (timestamp: number): Promise<void> => {
      append(timestamp, 1);
      shipper.pump();
      return shipper.settled();
    };
    for (const timestamp of [1, 999, 2]) await ship(timestamp);
    expect(buffer.waiting).toBe(3);
    isRepaired = true;
    for (const timestamp of [3, 998, 4]) await ship(timestamp);
    expect(stored).toEqual([3, 1, 2, 4]);
    expect(buffer.waiting).toBe(0);
  },
);

test.each([
  ['host_not_permitted', 'degraded'],
  ['timestamp_in_future', 'degraded'],
  ['conflict', 'ok'],
])(
  'a batch that is refused whole as %s leaves delivery %s, until a report is stored',
  async (reason, state) => {
    const sink = new HeldSink();
    const shipper = new Shipper(buffer, sink, new MemoryLogger());
    append(1, 1);
    shipper.pump();
    const fault = new Fault('permission_denied', 'refused', { reason });
    await sink.answer({ accepted: 0, refusals: [{ report: sink.sent[0]![0]!, fault }] });
    expect(shipper.refusals.checkDelivery().state).toBe(state);
    append(2, 1);
    shipper.pump();
    await sink.answer();
    expect(shipper.refusals.checkDelivery().state).toBe('ok');
  },
);
