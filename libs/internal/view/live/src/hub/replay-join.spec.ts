import { sleep } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { packValues, schemaOf } from '@ringwatch/metrics';
import { expect, test } from 'vitest';
import { encodeFrame, type WireHost } from '../frame.ts';
import { CONFLATE_FROM_BYTES } from '../limits.ts';
import { TestView } from './gateway.suite.ts';
import { TICK_MS } from './live-hub.ts';
import { ReplayBuffer } from './replay-buffer.ts';
import type { FeedEvent } from './report-feed.ts';

function* wideReports(): Generator<FeedEvent> {
  const log = { partition: 0, partitions: 1, logId: 'log', httpAddress: undefined };
  yield { kind: 'reset', ...log, index: 0, reports: [], complete: true };
  const schema = schemaOf(Array.from({ length: 200 }, (_, column) => `m${column}`));
  const values = packValues(schema.keys.map(() => Math.PI));
  for (let index = 1; index <= 200; index++) {
    const report = { hostId: 'a', timestamp: index, intervalMs: 0, labels: undefined, late: false };
    yield { kind: 'applied', partition: 0, index, reports: [{ ...report, schema, values }] };
  }
}

test("a long replay leaves buffer capacity for the viewer's other subscriptions", async () => {
  const clock = new FakeClock();
  const view = new TestView({ clock, replay: new ReplayBuffer(clock) });
  await view.push(...wideReports());
  const viewer = {
    bufferedBytes: 0,
    send: (data: string | Buffer): void => void (viewer.bufferedBytes += data.length),
    close: (): void => undefined,
  };
  view.hub.enter(viewer);
  view.hub.receive(viewer, encodeFrame({ type: 'subscribe', id: 'live' }));
  view.hub.receive(
    viewer,
    encodeFrame({ type: 'subscribe', id: 'old', from: { logId: 'log', indexes: [0] } }),
  );
  await clock.advance(5 * TICK_MS);
  expect(viewer.bufferedBytes).toBeGreaterThan(CONFLATE_FROM_BYTES / 4);
  expect(viewer.bufferedBytes).toBeLessThan(CONFLATE_FROM_BYTES * 0.6);
});

test('a viewer that resumes ahead of the gateway gets no outdated labels', async () => {
  const clock = new FakeClock();
  const view = new TestView({ clock, replay: new ReplayBuffer(clock) });
  const shared = {
    hostId: 'a',
    intervalMs: 0,
    schema: schemaOf(['up']),
    values: packValues([1]),
    late: false,
  };
  async function* events(): AsyncGenerator<FeedEvent> {
    const reports = [{ ...shared, timestamp: 1, labels: { rack: 'old' } }];
    const log = { partition: 0, partitions: 1, logId: 'log', httpAddress: undefined };
    yield { kind: 'reset', ...log, index: 1, reports, complete: true };
    for (const index of [2, 3]) {
      await sleep(clock, 1_000);
      const report = { ...shared, timestamp: index, labels: { rack: 'new' } };
      yield { kind: 'applied', partition: 0, index, reports: [report] };
    }
  }
  const ended = (async () => {
    for await (const event of events()) await view.push(event);
  })();
  await clock.advance(TICK_MS);
  const hosts: WireHost[] = [];
  const send = (data: string | Buffer): void =>
    void hosts.push(...((JSON.parse(String(data)) as { hosts?: WireHost[] }).hosts ?? []));
  const viewer = { bufferedBytes: 0, send, close: (): void => undefined };
  view.hub.enter(viewer);
  view.hub.receive(viewer, encodeFrame({ type: 'subscribe', id: 's', from: { logId: 'log', indexes: [2] } }));
  await clock.advance(3_000);
  await ended;
  expect(hosts.map(({ labels }) => labels)).toEqual([{ rack: 'new' }]);
});
