import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Fault } from '@ringwatch/kernel';
import { FakeClock, MemoryLogger } from '@ringwatch/kernel/fake';
import { BatchDecoder, HostSamples, listSamples, type ListedBatch } from '@ringwatch/samples';
import { SampleBuffer } from './buffer/sample-buffer.ts';
import { REFUSAL_SHOWN_MS, RETRY_MAX_MS, SampleShipper } from './sample-shipper.ts';

const AGE_MAX_MS = 600_000;

function scrapeAt(timeMs: number, series = 1): ListedBatch {
  const samples = new HostSamples('web-1');
  for (let i = 0; i < series; i++) samples.add(`a{i="${i}",instance="web-1:1"}`, timeMs, i);
  return { groups: listSamples(samples), metadata: [] };
}

function freshFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-samples-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

function setUp(folder = freshFolder()) {
  const [clock, logger] = [new FakeClock(), new MemoryLogger()];
  const buffer = new SampleBuffer({ folder, bytesMax: 1e7, ageMaxMs: AGE_MAX_MS, clock });
  const decoder = new BatchDecoder({ clock, budgetBytes: Infinity });
  const broker = {
    decode: (bytes: Buffer) => decoder.decode(bytes)!.batch,
    failure: undefined as Fault | undefined,
    refusal: undefined as Fault | undefined,
    stored: [] as HostSamples[],
    async send(bytes: Buffer) {
      if (this.failure !== undefined) throw this.failure;
      const batch = this.decode(bytes);
      if (this.refusal !== undefined) return { written: 0, refused: batch.size, firstFault: this.refusal };
      this.stored.push(...batch.hosts);
      return { written: batch.size, refused: 0, firstFault: undefined };
    },
  };
  const shipper = new SampleShipper(buffer, broker, clock, logger);
  const close = (): Promise<void> => shipper.close().then(() => buffer.close());
  onTestFinished(close);
  const add = (scrape: ListedBatch): void => {
    buffer.append(scrape);
    shipper.pump();
  };
  return { folder, clock, logger, buffer, broker, shipper, add, close };
}

test('samples survive an outage and a restart, and arrive in order in few requests', async () => {
  const first = setUp();
  first.broker.failure = new Fault('unavailable', 'cannot connect');
  for (const timeMs of [1, 2, 3]) first.add(scrapeAt(timeMs));
  await first.clock.advance(30_000);
  await first.close();

  const { clock, broker, shipper, buffer, close, folder } = setUp(first.folder);
  expect(buffer.waiting).toBe(3);
  shipper.pump();
  await clock.advance(0);
  expect(broker.stored.map(({ timesMs }) => timesMs)).toEqual([[1, 2, 3]]);
  await close();
  expect(readdirSync(folder)).toEqual([]);
});

test('a scrape that exceeds one message arrives whole', async () => {
  const { clock, broker, shipper, add } = setUp();
  const scrape = scrapeAt(1, 30_000);
  add(scrape);
  await clock.advance(0);
  expect(broker.stored.length).toBeGreaterThan(1);
  expect(broker.stored.flatMap(({ keys }) => keys)).toEqual(
    Array.from({ length: 30_000 }, (_, i) => `a{i="${i}",instance="web-1:1"}`),
  );
  expect(shipper.counts).toEqual({ stored: 30_000, refused: 0 });
});

test('a retry resumes at the failed request, and precedes later samples', async () => {
  const { clock, broker, add } = setUp();
  add(scrapeAt(1, 30_000));
  broker.failure = new Fault('unavailable', 'cannot connect', { retryAfterMs: 1_000 });
  await clock.advance(0);
  broker.failure = undefined;
  add(scrapeAt(2));
  await clock.advance(999);
  expect(broker.stored).toHaveLength(1);
  await clock.advance(1);
  expect(broker.stored.flatMap(({ timesMs }) => timesMs)).toEqual([...Array<number>(30_000).fill(1), 2]);
});

test.each([
  [new Fault('unimplemented', 'no such method'), 'no such method'],
  [new Fault('unauthenticated', 'the token has expired'), 'the token has expired'],
])('samples wait until an operator has repaired %s', async (failure, message) => {
  const { clock, logger, broker, shipper, add } = setUp();
  broker.failure = failure;
  add(scrapeAt(1));
  await clock.advance(50_000);
  expect(shipper.problem).toContain(message);
  expect(logger.lines).toMatchObject([{ level: 'warn', fields: { detail: shipper.problem } }]);
  broker.failure = undefined;
  await clock.advance(RETRY_MAX_MS);
  expect([shipper.counts.stored, shipper.problem]).toEqual([1, undefined]);
});

test('samples of a host outside the token are kept, and the log names the remedy', async () => {
  const { clock, logger, buffer, broker, shipper, add } = setUp();
  broker.refusal = new Fault('permission_denied', 'for web-2 only', { reason: 'host_not_permitted' });
  for (const timeMs of [1, 2]) add(scrapeAt(timeMs));
  await clock.advance(0);
  expect([shipper.counts.refused, buffer.waiting]).toEqual([2, 2]);
  expect(shipper.problem).toMatch(/for web-2 only.*allow that host in the agent's token/);
  expect(logger.lines).toMatchObject([{ fields: { reason: 'host_not_permitted', detail: shipper.problem } }]);
  await clock.advance(REFUSAL_SHOWN_MS);
  expect(shipper.problem).toBeUndefined();
});

test('a batch that keeps failing blocks later samples only until the age limit', async () => {
  const { clock, buffer, broker, add } = setUp();
  broker.failure = new Fault('internal', 'a bug');
  add(scrapeAt(1));
  await clock.advance(AGE_MAX_MS + 1);
  expect(buffer.take()).toBeUndefined();
  add(scrapeAt(2));
  broker.failure = undefined;
  await clock.advance(RETRY_MAX_MS);
  expect([buffer.dropped, broker.stored.map(({ timesMs }) => timesMs)]).toEqual([1, [[2]]]);
});

const SEGMENTS: Record<number, string[]> = {
  1: [
    'UldTTVAAAAEuAAAAuZdzaAAAgFb+vHhCAgAAAGNkAAJGKE5kAjIEgbi0oDozr7gk',
    'MS851VYpUamWCygGBB/sUWkGBwj/Rz3MBAA=',
  ],
  2: [
    'UldTTVAAAAJBAAAAAAUA9gAAgFb+vHhCAQAAAGNiYGBgYGRgYPg49daXNa49Hg9yqqRy',
    'NHbPYQMJCjAwMAgxMDBo6644d0Zbz/OMt9/WUK+QVawgXQwMDB/sYTQAIwAAALFRHeYA',
    'AIBW/rx4QgEAAABjYmBgYGBkYGD4OPXWlzWuPR4PcqqkcjR2z2EGCUKBA4wBAA==',
  ],
};

test.each([1, 2])('a segment of version %i is read', async (version) => {
  const folder = freshFolder();
  const segment = SEGMENTS[version]!.join('');
  writeFileSync(join(folder, '000000000001.segment'), Buffer.from(segment, 'base64'));
  const { clock, broker, shipper } = setUp(folder);
  shipper.pump();
  await clock.advance(0);
  expect(broker.stored).toMatchObject([
    { hostId: 'a', keys: ['up{instance="a"}', 'up{instance="a"}'], timesMs: [1, 2], values: [1, Number.NaN] },
  ]);
  expect(broker.stored[0]?.isStaleAt(1)).toBe(true);
});

test('samples that cannot be read back count as dropped', () => {
  const folder = freshFolder();
  const buffer = new SampleBuffer({ folder, bytesMax: 1e7, ageMaxMs: AGE_MAX_MS, clock: new FakeClock() });
  buffer.append(scrapeAt(1, 3));
  for (const name of readdirSync(folder)) writeFileSync(join(folder, name), '');
  expect(() => buffer.take()).toThrow('truncated');
  expect(buffer.dropped).toBe(3);
  expect(buffer.waiting).toBe(0);
  buffer.close();
});

test('samples that a broker refused by its wrong clock arrive after the correction', async () => {
  const { clock, buffer, broker, add } = setUp();
  broker.refusal = new Fault('out_of_range', 'too old', { reason: 'timestamp_too_old' });
  for (const timeMs of [1, 2]) add(scrapeAt(timeMs));
  await clock.advance(0);
  broker.refusal = undefined;
  add(scrapeAt(3));
  await clock.advance(0);
  expect(broker.stored.flatMap(({ timesMs }) => timesMs)).toEqual([3, 1, 2]);
  expect(buffer.waiting).toBe(0);
});

test.each([
  { outcome: 'arrives after the correction', waitMs: 0, ages: [0, 0, 0, 1] },
  { outcome: 'expires by running time', waitMs: AGE_MAX_MS + 1, ages: [0, 0, 0] },
])('a backlog that is refused while both clocks are ahead $outcome', async ({ waitMs, ages }) => {
  const yearMs = 365 * 86_400_000;
  const folder = freshFolder();
  const earlier = setUp(folder);
  earlier.buffer.append(scrapeAt(earlier.clock.nowMs() - 1));
  earlier.buffer.close();

  const { clock, buffer, broker, shipper, add } = setUp(folder);
  const storedAges: number[] = [];
  const firstFault = new Fault('out_of_range', 'too old', { reason: 'timestamp_too_old' });
  broker.send = async (bytes) => {
    const ageMs = clock.nowMs() - broker.decode(bytes).hosts[0]!.timesMs[0]!;
    if (ageMs > yearMs) return { written: 0, refused: 1, firstFault };
    storedAges.push(ageMs);
    return { written: 1, refused: 0, firstFault: undefined };
  };
  const scrape = async (): Promise<void> => {
    add(scrapeAt(clock.nowMs()));
    await clock.advance(0);
  };
  clock.jumpWall(yearMs);
  await scrape();
  await scrape();
  expect([shipper.counts.refused, buffer.waiting]).toEqual([2, 1]);
  await clock.advance(waitMs);
  clock.jumpWall(-yearMs);
  await scrape();
  expect(storedAges).toEqual(ages);
  expect(buffer.waiting).toBe(0);
});

test('a drain sends the samples that wait for a retry, and leaves no file', async () => {
  const { clock, broker, shipper, add, close, folder } = setUp();
  broker.failure = new Fault('unavailable', 'cannot connect');
  for (const timeMs of [1, 2]) add(scrapeAt(timeMs));
  await clock.advance(30_000);
  broker.failure = undefined;
  await shipper.drain();
  expect(broker.stored.flatMap(({ timesMs }) => timesMs)).toEqual([1, 2]);
  await close();
  expect(readdirSync(folder)).toEqual([]);
});

test.each(['unavailable', 'unauthenticated'] as const)(
  'a drain ends at once after the fault %s',
  async (code) => {
    const { clock, broker, shipper, buffer, add } = setUp();
    broker.failure = new Fault(code, 'refused');
    add(scrapeAt(1));
    await clock.advance(0);
    await shipper.drain();
    expect(buffer.waiting).toBe(1);
  },
);

test('a drain waits for the retry after backpressure', async () => {
  const { clock, broker, shipper, buffer, add } = setUp();
  broker.failure = new Fault('resource_exhausted', 'too many samples', { retryAfterMs: 1_000 });
  add(scrapeAt(1));
  const waitingAtEnd = shipper.drain().then(() => buffer.waiting);
  await clock.advance(0);
  broker.failure = undefined;
  await clock.advance(1_000);
  expect(await waitingAtEnd).toBe(0);
});
