import { EmbeddedConsul } from '@ringwatch/consul-client';
import { silentLogger, sleep } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { describe, expect, test, vi } from 'vitest';
import { ConfigReader } from '../config-reader.ts';
import { ConfigStore } from '../config-store.ts';
import type { ConfigDocument } from '../document.ts';
import { RINGWATCH } from '../ringwatch-namespace.ts';
import { ConsumerTable, CONSUMERS_MAX, EXPIRE_AFTER_MS, SILENT_AFTER_MS } from './consumer-table.ts';
import { listRejections, summariseFamily, type VersionReport } from './version-report.ts';
import { REPORT_INTERVAL_MS, reportVersions, STOP_TIMEOUT_MS } from './version-reporter.ts';

const ALL = (): boolean => true;

function route(key: string, index: number, text?: string, epoch = 1): ConfigDocument {
  return { family: 'routes', key, version: { epoch, index }, text, hash: text ?? '', atMs: 0 };
}

function reportOf(documents: readonly ConfigDocument[], more: Partial<VersionReport> = {}): VersionReport {
  return {
    role: 'broker',
    name: 'b1',
    families: [summariseFamily('routes', documents)],
    rejected: [],
    ...more,
  };
}

describe('ConsumerTable', () => {
  const [a, b] = [route('a', 1, 'x'), route('b', 2, 'y')];

  test.each([
    ['has the same documents', [a, b], [b, a], []],
    ['has the same content in an earlier epoch', [a], [route('a', 1, 'x', 2)], []],
    ['has dropped a tombstone', [a], [a, route('b', 3)], []],
    ['is ahead of the listing', [a, b], [a], []],
    ['lacks a new document', [a], [a, b], ['routes/b']],
    ['lacks a deletion', [a, b], [a, route('b', 3)], ['routes/b']],
    ['lacks an older document', [b], [a, b], ['routes']],
  ])('a consumer that %s', (_, running, truth, behind) => {
    const table = new ConsumerTable(new FakeClock());
    table.record(reportOf(running));
    expect(table.list(truth, ALL)).toMatchObject([
      { state: behind.length > 0 ? 'behind' : 'current', behind },
    ]);
  });

  test('a hidden family affects the state, but its ids and errors are omitted', () => {
    const table = new ConsumerTable(new FakeClock());
    table.record(reportOf([], { rejected: [{ id: 'routes/a', detail: 'invalid' }] }));
    expect(table.list([a], () => false)).toMatchObject([{ state: 'rejecting', behind: [], rejected: [] }]);
  });

  test('a consumer without reports becomes silent, and later expires', async () => {
    const clock = new FakeClock();
    const table = new ConsumerTable(clock);
    table.record(reportOf([]));
    await clock.advance(SILENT_AFTER_MS);
    expect(table.list([], ALL)).toMatchObject([{ state: 'silent' }]);
    await clock.advance(EXPIRE_AFTER_MS);
    expect(table.list([], ALL)).toEqual([]);
  });

  test('a stopped consumer is silent at once, until it reports again', () => {
    const table = new ConsumerTable(new FakeClock());
    table.record(reportOf([], { stopped: true }));
    expect(table.list([a], ALL)).toMatchObject([{ state: 'silent' }]);
    table.record(reportOf([]));
    expect(table.list([a], ALL)).toMatchObject([{ state: 'behind' }]);
  });

  test('a full table evicts only silent consumers', async () => {
    const clock = new FakeClock();
    const table = new ConsumerTable(clock);
    for (let i = 0; i < CONSUMERS_MAX; i++) table.record(reportOf([], { name: `old${i}` }));
    expect(() => table.record(reportOf([]))).toThrow('which is the limit');
    await clock.advance(SILENT_AFTER_MS);
    table.record(reportOf([]));
    expect(table.list([], ALL)).toHaveLength(CONSUMERS_MAX);
    expect(table.list([], ALL)[0]).toMatchObject({ name: 'b1', state: 'current' });
  });

  test.each([
    { role: 'agent' },
    { name: '' },
    { name: 'n'.repeat(401) },
    { rejected: Array.from({ length: 21 }, () => ({ id: '', detail: '' })) },
  ])('invalid report %# is refused', (bad) => {
    const table = new ConsumerTable(new FakeClock());
    expect(() => table.record({ ...reportOf([]), ...bad })).toThrow('invalid version report');
  });

  test('any number of rejections fits in a report', () => {
    const unreadable = Array.from({ length: 500 }, (_, i) => `routes/r${i} in the copy: ${'x'.repeat(999)}`);
    const unreadableIds = unreadable.map((_, i) => `routes/r${i}`);
    const rejected = listRejections([
      { source: 'redis', fault: undefined, held: [], unreadable, unreadableIds },
    ]);
    const table = new ConsumerTable(new FakeClock());
    table.record(reportOf([], { rejected }));
    expect(table.list([], ALL)[0]?.rejected[19]?.id).toBe('routes/r19');
  });
});

describe('reportVersions', () => {
  test('a real reader is current after a change, and rejecting after a manual edit', async () => {
    const kv = await EmbeddedConsul.open({});
    const [store, reader] = [new ConfigStore({ kv }), new ConfigReader({ kv })];
    const clock = new FakeClock();
    const table = new ConsumerTable(clock);
    const end = new AbortController();
    await reader.start();
    const send = async (_: string, report: VersionReport): Promise<void> => table.record(report);
    const wiring = { reader, send, clock, logger: silentLogger, signal: end.signal };
    const running = reportVersions({ role: 'gateway', name: 'g', addresses: async () => ['a'], ...wiring });
    const startMs = clock.monotonicMs();
    const expectState = async (wanted: object): Promise<void> => {
      await clock.advance(1_200);
      expect(table.list(await store.currentDocuments(), ALL)).toMatchObject([wanted]);
    };
    await store.putJson('brokers', 'settings', { intervalMs: 2_000 });
    await vi.waitUntil(() => reader.get('brokers', 'settings').value, { timeout: 15_000 });
    await expectState({ state: 'current' });
    await kv.put(RINGWATCH.kvKeyOf('brokers', 'settings'), 'garbage');
    await vi.waitUntil(() => reader.sources[0]?.unreadable.length, { timeout: 15_000 });
    await expectState({ state: 'rejecting', rejected: [{ id: 'brokers/settings' }] });
    expect(clock.monotonicMs() - startMs).toBeLessThan(REPORT_INTERVAL_MS);
    end.abort();
    await Promise.all([running, reader.close()]);
    await kv.close();
  });

  test('the stop is reported without a lookup, and a hung config-sync delays it only briefly', async () => {
    const clock = new FakeClock();
    const table = new ConsumerTable(clock);
    const end = new AbortController();
    const addresses = vi.fn<() => Promise<string[]>>(async () => ['hung', 'up']);
    const onEnd = vi.fn<() => void>();
    void reportVersions({
      role: 'broker',
      name: 'b',
      reader: new ConfigReader({}),
      addresses,
      send: async (address, report, signal) =>
        address === 'up' ? table.record(report) : sleep(clock, 5_000, signal),
      clock,
      logger: silentLogger,
      signal: end.signal,
    }).then(onEnd);
    await clock.advance(1_000);
    expect(table.list([], ALL)).toMatchObject([{ state: 'current' }]);
    end.abort();
    await clock.advance(STOP_TIMEOUT_MS);
    expect(table.list([], ALL)).toMatchObject([{ state: 'silent' }]);
    expect(addresses).toHaveBeenCalledOnce();
    expect(onEnd).toHaveBeenCalledOnce();
  });

  test('an unreachable config-sync is retried and logged once, and others get reports', async () => {
    const clock = new FakeClock();
    const end = new AbortController();
    const info = vi.fn<() => void>();
    const sent: string[] = [];
    const running = reportVersions({
      role: 'broker',
      name: 'b',
      reader: new ConfigReader({}),
      addresses: async () => ['down', 'up'],
      send: async (address) => (address === 'up' ? sent.push(address) : Promise.reject(new Error('refused'))),
      clock,
      logger: { ...silentLogger, info },
      signal: end.signal,
    });
    for (let seconds = 0; seconds < 120; seconds++) await clock.advance(1_000);
    expect(sent.length).toBeGreaterThanOrEqual(12);
    expect(sent.length).toBeLessThanOrEqual(41);
    end.abort();
    await running;
    expect(info).toHaveBeenCalledOnce();
  });
});
