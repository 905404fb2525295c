import { HostScope } from '@ringwatch/access';
import { FakeClock } from '@ringwatch/kernel/fake';
import { HostSamples, SampleBatch } from '@ringwatch/samples';
import { expect, onTestFinished, test } from 'vitest';
import { createIngest } from './create-ingest.ts';
import { batchOf, MemoryIngest, SETTINGS } from './memory-ingest.suite.ts';
import { unrestrictedReporter } from './reporter-limits.ts';
import { METERED_HOSTS_MAX, METERED_SENDERS_MAX, WriteMeter } from './write-meter.ts';

function open() {
  const memory = new MemoryIngest();
  onTestFinished(() => memory.stop());
  const { clock, partitions } = memory;
  const meter = new WriteMeter(clock);
  const options = { clock, partitions, meter, settings: SETTINGS };
  const { ingest } = createIngest({ ...options, onResult: () => undefined, brokers: () => 1 });
  return { memory, meter, ingest };
}

function samplesOf(hostId: string, size: number): HostSamples {
  const host = new HostSamples(hostId);
  host.keys.length = size;
  return host;
}

test('the protocols of one address are separate senders', async () => {
  const { memory, meter, ingest } = open();
  const local = unrestrictedReporter('127.0.0.1');
  const timestamp = memory.now;
  await memory.done(ingest.storeJson({ hostId: 'a', timestamp, metrics: { x: 1, y: 2, z: 3 } }, local));
  const reports = batchOf(1, { hostId: 'b', timestamp }, { hostId: 'b', timestamp: timestamp - 1 });
  await memory.done(ingest.storeBatch(reports, local));
  const batch = new SampleBatch();
  batch.of('c').add('load{instance="c"}', timestamp * 1_000, 1);
  const request = { batch, metadata: [], invalid: undefined };
  await memory.done(ingest.storeSamples(request, local, { protocol: 'otlp' }));
  const sender = { name: '127.0.0.1', requestsPerSecond: 0.1 };
  expect(meter.read()).toMatchObject({
    windowMs: 10_000,
    senders: [
      { ...sender, protocol: 'json', samplesPerSecond: expect.closeTo(0.3), heaviestHost: 'a' },
      { ...sender, protocol: 'grpc', samplesPerSecond: 0.4, heaviestHost: 'b' },
      { ...sender, protocol: 'otlp', samplesPerSecond: 0.1, heaviestHost: 'c' },
    ],
  });
});

test("a report outside the sender's scope counts for the sender, and not for the host", async () => {
  const { memory, meter, ingest } = open();
  const web = { id: 'id', name: 'web', scope: new HostScope(['web-*']), limits: {} };
  const timestamp = memory.now;
  await memory.done(
    ingest.storeBatch(batchOf(1, { hostId: 'db-1', timestamp }, { hostId: 'web-1', timestamp }), web),
  );
  const { senders, hosts } = meter.read();
  expect(senders).toMatchObject([{ name: 'web (id)', samplesPerSecond: 0.4 }]);
  expect(hosts).toMatchObject([{ hostId: 'web-1', samplesPerSecond: 0.2, sender: 'web (id)' }]);
});

test('a host names the sender of most samples, and its successor within the window', async () => {
  const clock = new FakeClock();
  const meter = new WriteMeter(clock);
  const send = (sender: string, size: number): void =>
    meter.countSamples(size, [samplesOf('a', size)], { sender });
  for (let minute = 0; minute < 60; minute++) {
    await clock.advance(60_000);
    send('exporter', 1_900);
    send('agent', 100);
  }
  expect(meter.read().hosts).toMatchObject([{ sender: 'exporter' }]);
  for (let minute = 0; minute < 10; minute++) {
    await clock.advance(60_000);
    send('agent', 100);
  }
  expect(meter.read().hosts).toMatchObject([{ sender: 'agent' }]);
});

test('a new sender has its own rate, and not its share of the whole window', async () => {
  const clock = new FakeClock();
  const meter = new WriteMeter(clock);
  for (let second = 0; second < 630; second += 5) {
    meter.countSamples(1_000, [samplesOf('old', 1_000)], { sender: 'old' });
    if (second >= 590) meter.countSamples(1_900, [samplesOf('new', 1_900)], { sender: 'new' });
    await clock.advance(5_000);
  }
  const { senders, hosts } = meter.read();
  expect(senders.map(({ samplesPerSecond }) => samplesPerSecond)).toEqual([200, 380]);
  expect(hosts.map(({ samplesPerSecond }) => samplesPerSecond)).toEqual([200, 380]);
});

test.each([
  [10_000, false],
  [50_000, true],
])('a heavy sender that starts after %i others is counted in full', (others, hasEvicted) => {
  const meter = new WriteMeter(new FakeClock());
  const sendOthers = (): void => {
    for (let i = 0; i < others; i++)
      meter.countSamples(200, [samplesOf(`host-${i}`, 200)], { sender: `token ${i}` });
  };
  sendOthers();
  for (let round = 0; round < 3; round++) {
    meter.countSamples(1_900, [samplesOf('heavy', 1_900)], { sender: 'heavy' });
    sendOthers();
  }
  const counts = meter.read();
  expect(counts.hasEvicted).toBe(hasEvicted);
  expect(counts.senders.length).toBeLessThanOrEqual(METERED_SENDERS_MAX);
  expect(counts.hosts.length).toBeLessThanOrEqual(METERED_HOSTS_MAX);
  const heavy = counts.senders.find(({ name }) => name === 'heavy');
  expect(heavy).toMatchObject({ samplesPerSecond: 570, heaviestHost: 'heavy' });
});
