import { once } from 'node:events';
import { Fault } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { encodeFrame } from '../frame.ts';
import { TestView, type TestViewer } from '../hub/gateway.suite.ts';
import { ReplayBuffer } from '../hub/replay-buffer.ts';
import type { FeedEvent } from '../hub/report-feed.ts';
import { CONFLATE_FROM_BYTES, SAMPLE_SUBSCRIPTIONS_MAX } from '../limits.ts';
import { SampleSlots, type SampleRequest } from './viewer-samples.ts';

const RESET = {
  kind: 'reset',
  partition: 0,
  partitions: 1,
  logId: 'log',
  index: 5,
  reports: [],
  complete: true,
  httpAddress: undefined,
} as const;

function applied(index: number, key = 'm'): FeedEvent {
  const series = [{ hostId: 'a', key, timestampsMs: [index], values: [index], stale: [] }];
  return { kind: 'applied', partition: 0, index, reports: [], series };
}

function failure(broker: string, code: 'invalid_argument' | 'unavailable'): FeedEvent {
  return { kind: 'disconnected', broker, fault: new Fault(code, 'the cause') };
}

function valuesOf({ frames }: TestViewer): unknown[] {
  return frames
    .flatMap((frame) => (frame.type === 'samples' ? frame.series : []))
    .flatMap(({ values }) => values);
}

/** Opens a view whose subscriptions to samples consume `events`. */
function open(events: FeedEvent[]) {
  const clock = new FakeClock();
  const requests: SampleRequest[] = [];
  async function* subscribe(request: SampleRequest): AsyncGenerator<FeedEvent> {
    requests.push(request);
    while (events.length > 0) yield events.shift() as FeedEvent;
    await once(request.signal, 'abort');
  }
  const samples = { slots: new SampleSlots(), subscribe, describeFault: ({ detail }: Fault) => detail };
  return { clock, requests, view: new TestView({ clock, replay: new ReplayBuffer(clock), samples }) };
}

test('a stream from the brokers exists only while a viewer subscribes to samples', () => {
  const { view, requests } = open([]);
  view.subscribe({});
  expect(requests).toEqual([]);
  view.hub.leave(view.subscribe({ samples: true }));
  for (const type of ['unsubscribe', 'subscribe'] as const)
    view.hub.receive(view.subscribe({ samples: true }), encodeFrame({ type, id: 's' }));
  view.subscribe({ samples: true });
  expect(requests.map(({ signal }) => signal.aborted)).toEqual([true, true, true, false]);
});

test('a gateway refuses subscriptions beyond its limit until a viewer leaves', () => {
  const { view } = open([]);
  const viewers = Array.from({ length: SAMPLE_SUBSCRIPTIONS_MAX }, () => view.subscribe({ samples: true }));
  const refusal = { id: 's', reason: 'too_many_sample_subscriptions' };
  expect(view.subscribe({ samples: true }).frames.at(-1)).toMatchObject(refusal);
  view.hub.leave(viewers[0] as TestViewer);
  expect(view.subscribe({ samples: true }).frames).toMatchObject([{ type: 'welcome' }]);
});

test('a slow viewer pauses the stream from the broker, and skips nothing', async () => {
  const indexes = Array.from({ length: 500 }, (_, at) => 6 + at);
  const events = [RESET, ...indexes.map((index) => applied(index, 'm'.repeat(4_000)))];
  const { view, clock } = open(events);
  const viewer = view.subscribe({ samples: true });
  viewer.buffering = true;
  await clock.advance(40_000);
  expect(viewer.bufferedBytes).toBeLessThan(CONFLATE_FROM_BYTES);
  expect(events.length).toBeGreaterThan(400);
  viewer.buffering = false;
  viewer.bufferedBytes = 0;
  await clock.advance(200);
  expect(valuesOf(viewer)).toEqual(indexes);
});

test.for([
  { logId: 'log/samples', indexes: [2], reset: 'position_expired' },
  { logId: 'log/samples', indexes: [9], reset: 'position_ahead' },
  { logId: 'log/samples', indexes: [0], reset: 'source_reset' },
  { logId: 'log', indexes: [2, 2], reset: 'log_changed' },
])('a reset after a resume from $logId at $indexes is announced as $reset', async ({ reset, ...from }) => {
  const { view, clock } = open([RESET]);
  const { frames } = view.subscribe({ samples: true, from });
  await clock.advance(300);
  expect(frames.at(-1)).toMatchObject({ reset, position: { logId: 'log/samples', indexes: [6] } });
});

test.for<[string, FeedEvent[], object]>([
  [
    'an unreachable partition is named',
    [
      { ...RESET, partitions: 2 },
      { kind: 'idle', unreachable: 1 },
    ],
    { missing: [expect.stringContaining('partition 1')], position: { indexes: [6, 0] } },
  ],
  [
    'an outage is named',
    [failure('a', 'unavailable')],
    { missing: ['broker a sends no samples: the cause'] },
  ],
  [
    'a broker that refuses the filter is skipped',
    [failure('a', 'invalid_argument'), RESET],
    { position: { indexes: [6] } },
  ],
  [
    'a filter that all brokers refuse causes an error',
    ['a', 'b', 'a'].map((broker) => failure(broker, 'invalid_argument')),
    { type: 'error', id: 's', code: 'invalid_argument' },
  ],
  [
    'a deletion drops the pending samples of its host',
    [RESET, applied(6), { kind: 'forgotten', partition: 0, index: 7, hostIds: ['a'] }, applied(8)],
    { forgotten: ['a'], series: [{ values: [8] }] },
  ],
])('%s', async ([, events, frame]) => {
  const { view, clock } = open(events);
  const { frames } = view.subscribe({ samples: true });
  await clock.advance(2_000);
  expect(frames.slice(1)).toMatchObject([frame]);
});
