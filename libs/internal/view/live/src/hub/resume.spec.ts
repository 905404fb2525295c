import { Fault } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import type { Report } from '@ringwatch/metrics';
import { beforeEach, describe, expect, test } from 'vitest';
import type { Position } from '../frame.ts';
import { CONFLATE_FROM_BYTES } from '../limits.ts';
import { report, TestView, TestViewer } from './gateway.suite.ts';
import { POSITION_EVERY_MS, TICK_MS } from './live-hub.ts';
import { REPLAY_WINDOW_MS, ReplayBuffer } from './replay-buffer.ts';
import { AHEAD_MS_MAX } from './replay.ts';
import type { FeedEvent } from './report-feed.ts';

const at = (index: number): Position => ({ logId: 'log', indexes: [index] });
const reset = (index: number, ...reports: Report[]): FeedEvent => {
  const log = { partition: 0, partitions: 1, logId: 'log' };
  return { kind: 'reset', ...log, index, reports, complete: true, httpAddress: undefined };
};
const applied = (index: number, ...reports: Report[]) =>
  ({ kind: 'applied', partition: 0, index, reports }) as const;
const deleted = (index: number, ...hostIds: string[]) =>
  ({ kind: 'forgotten', partition: 0, index, hostIds }) as const;

const updatesOf = ({ frames }: TestViewer) => frames.filter((frame) => frame.type === 'update');
const lastPosition = (viewer: TestViewer) => updatesOf(viewer).at(-1)?.position;

/** The viewer's frames in short: control frames by type, deletions as `-host`, reports as `host@time`. */
function seen({ frames }: TestViewer): string[] {
  return frames.flatMap((frame) => {
    if (frame.type === 'welcome' || frame.type === 'status') return [];
    if (frame.type !== 'update') return frame.type === 'reset' ? `reset ${frame.reason}` : frame.type;
    const gone = (frame.forgotten ?? []).map((host) => `-${host}`);
    return [...gone, ...frame.reports.map(({ host, timestamp }) => `${host}@${timestamp}`)];
  });
}

let clock: FakeClock;
let replay: ReplayBuffer;
let view: TestView;
let counted: string[];
const tick = (count = 2): Promise<void> => clock.advance(count * TICK_MS);

async function open(bytesMax?: number): Promise<void> {
  clock = new FakeClock();
  replay = new ReplayBuffer(clock, bytesMax);
  counted = [];
  const observer = { onResume: () => counted.push('resume'), onReset: (why: string) => counted.push(why) };
  view = new TestView({ clock, replay, observer });
  await view.push(reset(10, report('a', 1)));
}
beforeEach(() => open());

describe('positions', () => {
  test('are sent to resumable subscriptions only', async () => {
    const [plain, resumable] = [view.subscribe({}), view.subscribe({ resumable: true })];
    await view.push(applied(11, report('a', 2)));
    await tick();
    expect(JSON.stringify(plain.frames)).not.toContain('position');
    const features = ['resume', 'everyMs'];
    expect(resumable.frames).toMatchObject([{ features }, { position: at(10) }, { position: at(11) }]);
  });

  test('advance for a quiet filter, also over entries without events', async () => {
    const viewer = view.subscribe({ resumable: true, hosts: { ids: ['quiet'] } });
    await view.push(applied(11, report('a', 2)), { kind: 'idle', reached: { partition: 0, index: 14 } });
    await clock.advance(3 * POSITION_EVERY_MS);
    expect(updatesOf(viewer)).toMatchObject([{ reports: [], position: at(14) }]);
  });

  test('never cover a part of an entry, and a failover repeats no part and causes no reset', async () => {
    const viewer = view.subscribe({ resumable: true });
    const first = { ...applied(11, report('a', 2)), partial: true } as const;
    await view.push(first, { kind: 'disconnected', broker: 'b', fault: new Fault('unavailable', 'lost') });
    await clock.advance(POSITION_EVERY_MS);
    expect(lastPosition(viewer)).not.toEqual(at(11));
    await view.push(first, applied(11, report('b', 2)));
    await tick();
    expect([seen(viewer), lastPosition(viewer)]).toEqual([['snapshot', 'a@2', 'b@2'], at(11)]);
  });

  test('wait for glob matching, which drops no report of a new host', async () => {
    const viewer = view.subscribe({ resumable: true, hosts: { globs: ['*'] } });
    await tick();
    await view.push(applied(11, report('new', 1), report('a', 2)), applied(12, report('new', 2)));
    await tick();
    expect(updatesOf(viewer)).toMatchObject([{ position: at(12) }]);
    expect(seen(viewer)).toEqual(['snapshot', 'new@1', 'a@2', 'new@2']);
  });
});

describe('a resume', () => {
  test('replays the missed reports, and continues with live updates', async () => {
    await view.push(applied(11, report('a', 2)), applied(12, report('a', 3)), applied(13, report('a', 4)));
    const viewer = view.subscribe({ from: at(11) });
    await tick();
    await view.push(applied(14, report('a', 5)));
    await tick();
    expect([seen(viewer), counted]).toEqual([['resumed', 'a@3', 'a@4', 'a@5'], ['resume']]);
  });

  test('sends the metadata of a host with its first report, even after the replay', async () => {
    view.subscribe({ resumable: true });
    await view.push(applied(11, report('a', 2)));
    const viewer = view.subscribe({ from: at(11) });
    await tick();
    await view.push(applied(12, report('a', 3)));
    await tick();
    const first = updatesOf(viewer).find(({ reports }) => reports.length > 0);
    expect(first).toMatchObject({ hosts: [{ host: 'a' }], schemas: [{ keys: ['load1'] }] });
  });

  test('at a gateway that is behind skips what the viewer has', async () => {
    const viewer = view.subscribe({ from: at(12) });
    await clock.advance(2 * AHEAD_MS_MAX);
    await view.push(applied(11, report('a', 2)));
    await tick();
    await view.push(applied(12, report('a', 3)), applied(13, report('a', 4)));
    await tick();
    expect(seen(viewer)).toEqual(['resumed', 'a@4']);
  });

  test("omits a deleted host's earlier reports, and includes a deletion at its own index", async () => {
    await view.push(applied(11, report('b', 1)), deleted(11, 'b'), applied(12, report('a', 2)));
    await view.push(deleted(13, 'a'), applied(14, report('a', 3)));
    const viewer = view.subscribe({ from: at(11) });
    await tick();
    expect(seen(viewer)).toEqual(['resumed', '-b', '-a', 'a@3']);
  });

  test('in a scope reveals neither reports nor deletions of other hosts', async () => {
    await view.push(applied(11, report('a', 2), report('web', 2)), deleted(12, 'a'));
    const scoped = new TestView({ clock, replay, scope: { has: (hostId) => hostId === 'web', all: view } });
    await scoped.push(reset(12, report('web', 2)));
    const viewer = scoped.subscribe({ from: at(10) });
    await tick();
    expect(seen(viewer)).toEqual(['resumed', 'web@2']);
    expect(JSON.stringify(viewer.frames)).not.toContain('"a"');
  });

  test('splits a large entry under backpressure without conflating it', async () => {
    await view.push(applied(11, ...Array.from({ length: 10_000 }, (_, i) => report('a', i + 2))));
    const viewer = view.subscribe({ from: at(10) }, Object.assign(new TestViewer(), { buffering: true }));
    await tick();
    expect(viewer.bufferedBytes).toBeLessThan(1.5 * CONFLATE_FROM_BYTES);
    expect(lastPosition(viewer)).toEqual(at(10));
    for (let turn = 0; turn < 4; turn++) {
      viewer.bufferedBytes = 0;
      await tick();
    }
    expect([seen(viewer).length, lastPosition(viewer)]).toEqual([10_001, at(11)]);
  });
});

describe('a reset precedes the snapshot', () => {
  test.each([
    ['position_expired', at(9)],
    ['log_changed', { logId: 'other', indexes: [10] }],
    ['log_changed', { logId: 'log', indexes: [10, 10] }],
  ])('with reason %s for %j', (reason, from) => {
    expect([seen(view.subscribe({ from })), counted]).toEqual([[`reset ${reason}`, 'snapshot'], [reason]]);
  });

  test('after the replay window, which frees the memory', async () => {
    await view.push(applied(11, report('a', 2)));
    await clock.advance(REPLAY_WINDOW_MS);
    expect(seen(view.subscribe({ from: at(10) }))).toEqual(['resumed']);
    await clock.advance(1_000);
    expect(seen(view.subscribe({ from: at(10) }))).toEqual(['reset position_expired', 'snapshot']);
    expect([seen(view.subscribe({ from: at(11) })), replay.bytes]).toEqual([['resumed'], 0]);
  });

  test('if the memory limit evicts entries during a replay', async () => {
    await open(5_000);
    const viewer = view.subscribe({ from: at(10) });
    for (let index = 11; index < 30; index++) await view.push(applied(index, report('a', index)));
    await tick();
    expect(seen(viewer)).toEqual(['resumed', 'reset position_expired', 'snapshot']);
    expect(replay.bytes).toBeLessThanOrEqual(5_000);
  });

  test('if the gateway does not reach the position', async () => {
    const viewer = view.subscribe({ from: at(1e12) });
    await view.push(applied(11, report('a', 2)));
    await clock.advance(AHEAD_MS_MAX + 1_000);
    expect(seen(viewer)).toEqual(['resumed', 'reset position_ahead', 'snapshot']);
  });

  test('if the gateway reloads from the brokers, for resumable subscriptions only', async () => {
    const [plain, resumable] = [view.subscribe({}), view.subscribe({ resumable: true })];
    await view.push(reset(20, report('a', 9)));
    expect(seen(plain)).toEqual(['snapshot', 'snapshot']);
    expect(seen(resumable)).toEqual(['snapshot', 'reset source_reset', 'snapshot']);
  });
});

test('everyMs sends the latest report once per period, and counts the others', async () => {
  const viewer = view.subscribe({ everyMs: 1_000, resumable: true });
  for (let i = 1; i <= 20; i++) {
    await view.push(applied(10 + i, report('a', 2 * i), report('a', 2 * i + 1)));
    await tick(1);
  }
  expect(updatesOf(viewer)).toMatchObject([
    { reports: [{ timestamp: 21 }], skipped: 19, position: at(20) },
    { reports: [{ timestamp: 41 }], skipped: 19, position: at(30) },
  ]);
});

test('a tick does not touch viewers whose hosts are quiet', async () => {
  let reads = 0;
  for (let i = 0; i < 100; i++) {
    const viewer = Object.defineProperty(new TestViewer(), 'bufferedBytes', { get: () => reads++ * 0 });
    view.subscribe({ hosts: { ids: [`quiet-${i}`] } }, viewer);
  }
  const active = view.subscribe({ hosts: { ids: ['a'] } });
  await tick();
  reads = 0;
  await view.push(applied(11, report('a', 2)));
  await tick(10);
  expect([reads, seen(active)]).toEqual([0, ['snapshot', 'a@2']]);
});
