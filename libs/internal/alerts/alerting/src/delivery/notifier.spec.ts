import { silentLogger, sleep } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { ControlModel, ControlReplica } from '../evaluation/control-model.suite.ts';
import { Notifier } from './notifier.ts';
import { Refusal } from './receiver.ts';
import type { AlertNotice } from '../rule.ts';

const MINUTE = 60_000;

interface Payload {
  commonLabels: object;
  commonAnnotations: object;
  alerts: { status: string; labels: Record<string, string> }[];
}

function setUp(queuedMax = 1_000, externalLabels = {}, hasLog = false) {
  const clock = new FakeClock();
  const behaviour: Record<string, number | 'hang'> = { alertmanager: 200, webhook: 200 };
  const bodies: Record<string, Payload[]> = { alertmanager: [], webhook: [] };
  const postTo = (url: string) => async (body: string, signal: AbortSignal) => {
    const status = behaviour[body.includes('Odd') ? 'odd' : url]!;
    await sleep(clock, status === 'hang' ? 60 * MINUTE : 5, signal);
    signal.throwIfAborted();
    const refusal = {
      isPermanent: status === 400 || status === 404,
      retryAfterMs: status === 509 ? MINUTE : 0,
    };
    if (status !== 200) throw new Refusal(`HTTP status ${status}`, refusal);
    bodies[url]!.push(JSON.parse(body));
  };
  const group = new ControlModel(clock);
  const log = new ControlReplica(group);
  const elect = () => group.elect(log);
  const notifier = new Notifier({
    receivers: (['alertmanager', 'webhook'] as const).map((kind) => ({
      kind,
      post: postTo(kind),
      name: kind,
    })),
    clock,
    random: new SeededRandom(1),
    logger: silentLogger,
    externalUrl: 'https://example.com/rw/',
    queuedMax,
    externalLabels,
    ...(hasLog && { log }),
  });
  const startsAtMs = clock.nowMs();
  const alert = (instance: string, isResolved = false, alertname = 'Down'): AlertNotice => ({
    labels: { alertname, instance },
    annotations: { summary: `"${instance}"\n` },
    isResolved,
    startsAtMs,
    endsAtMs: clock.nowMs() + (isResolved ? 0 : 4 * MINUTE),
    expression: 'up == 0',
  });
  const hooked = () =>
    bodies['webhook']!.map(({ alerts }) => alerts.map((one) => `${one.labels['instance']} ${one.status}`));
  return { clock, behaviour, bodies, notifier, alert, hooked, elect };
}

test('Alertmanager gets every repetition, and a webhook only changes and a reminder', async () => {
  const { clock, bodies, notifier, alert, hooked } = setUp();
  for (let minute = 0; minute < 300; minute++) {
    notifier.send([alert('a', minute >= 290)]);
    await clock.advance(MINUTE);
  }
  expect(bodies['alertmanager']).toHaveLength(300);
  expect(hooked()).toEqual([['a firing'], ['a firing'], ['a resolved']]);
});

test("a webhook gets Alertmanager's payload, with one alert name per request", async () => {
  const { clock, bodies, notifier, alert, hooked } = setUp();
  notifier.send([alert('b')]);
  await clock.advance(100);
  notifier.send([alert('a'), alert('x', false, 'Other'), alert('b', true)]);
  await clock.advance(100);
  expect(hooked()).toEqual([['b firing'], ['a firing', 'b resolved'], ['x firing']]);
  const first = bodies['webhook']![1]!;
  expect(first).toMatchObject({ version: '4', status: 'firing', groupLabels: { alertname: 'Down' } });
  expect([first.commonLabels, first.commonAnnotations]).toEqual([{ alertname: 'Down' }, {}]);
  expect(first.alerts[0]).toMatchObject({
    annotations: { summary: '"a"\n' },
    endsAt: '0001-01-01T00:00:00Z',
    generatorURL: 'https://example.com/rw/explore?query=up+%3D%3D+0',
  });
});

test.each([503, 'hang'] as const)(
  'a receiver that fails with %s delays no other, and catches up',
  async (fault) => {
    const { clock, behaviour, bodies, notifier, alert, hooked } = setUp();
    behaviour['webhook'] = fault;
    notifier.send([alert('a')]);
    await clock.advance(10);
    expect(bodies['alertmanager']).toHaveLength(1);
    notifier.send([alert('a', true)]);
    await clock.advance(20 * MINUTE);
    expect(notifier.stats[1]).toMatchObject({ queued: 2, problem: expect.stringMatching(/503|10000 ms/) });
    expect(notifier.stats[1]!.errors).toBeLessThan(120);
    behaviour['webhook'] = 200;
    await clock.advance(MINUTE);
    expect(hooked()).toEqual([['a firing'], ['a resolved']]);
    expect(notifier.stats[1]).toMatchObject({ sent: 2, queued: 0, problem: undefined });
  },
);

test('an expired firing alert is not sent, because it would count as resolved', async () => {
  const { clock, behaviour, bodies, notifier, alert } = setUp();
  behaviour['alertmanager'] = 503;
  notifier.send([alert('a')]);
  await clock.advance(4 * MINUTE);
  behaviour['alertmanager'] = 200;
  await clock.advance(MINUTE);
  expect([bodies['alertmanager'], notifier.stats[0]!.dropped]).toEqual([[], 1]);
});

test('a repetition delivers the alerts that overflowed the queue or were rejected', async () => {
  const { clock, behaviour, notifier, alert, hooked } = setUp(2);
  behaviour['webhook'] = 400;
  for (let round = 0; round < 3; round++) {
    notifier.send(['a', 'b', 'c'].map((host) => alert(host)));
    expect(notifier.stats[1]!.queued).toBeLessThanOrEqual(2);
    await clock.advance(MINUTE);
    behaviour['webhook'] = 200;
  }
  expect(hooked()).toEqual([['b firing', 'c firing'], ['a firing']]);
});

test('clear cancels the request in flight, and later alerts are delivered', async () => {
  const { clock, notifier, alert, hooked } = setUp();
  notifier.send([alert('a')]);
  notifier.clear();
  notifier.send([alert('b')]);
  await clock.advance(100);
  expect(hooked()).toEqual([['b firing']]);
});

test.each([301, 404, 429, 500, 'hang'] as const)(
  'an alert name that fails with %s blocks no other, and is given up',
  async (fault) => {
    const { clock, behaviour, bodies, notifier, alert, hooked } = setUp(5_000);
    behaviour['odd'] = fault;
    for (const isResolved of [false, true])
      notifier.send(Array.from({ length: 1_100 }, (_, i) => alert(`h${i}`, isResolved, 'Odd')));
    await clock.advance(10 * MINUTE);
    notifier.send([alert('a', false, 'DiskFull')]);
    await clock.advance(fault === 'hang' ? 10_100 : 100);
    expect(hooked()).toEqual([['a firing']]);
    expect(bodies['alertmanager']).toHaveLength(1);
    expect(notifier.stats[1]!.problem).toBeDefined();
    await clock.advance(240 * MINUTE);
    expect(notifier.stats[1]).toMatchObject({ queued: 0, dropped: 2_200 });
  },
);

test.each([400, 500])('one alert that fails with %i blocks no other alert of its name', async (status) => {
  const { clock, behaviour, notifier, alert } = setUp();
  behaviour['odd'] = status;
  notifier.send([alert('Odd'), ...Array.from({ length: 100 }, (_, i) => alert(`h${i}`))]);
  await clock.advance(MINUTE);
  expect(notifier.stats).toMatchObject([{ sent: 100 }, { sent: 100 }]);
});

test("a webhook's group is resolved only with its last alert", async () => {
  const { clock, bodies, notifier, alert } = setUp();
  for (const alerts of [[alert('a'), alert('b')], [alert('a', true)], [alert('b', true)]]) {
    notifier.send(alerts);
    await clock.advance(100);
  }
  expect(bodies['webhook']).toMatchObject([
    { status: 'firing' },
    { status: 'firing' },
    { status: 'resolved' },
  ]);
});

test('external labels are added, and replace no label of an alert', async () => {
  const { clock, bodies, notifier, alert } = setUp(10, { site: 'west', instance: 'other' });
  notifier.send([alert('a')]);
  await clock.advance(100);
  expect(bodies['alertmanager']).toMatchObject([[{ labels: { site: 'west', instance: 'a' } }]]);
});

test('a receiver gets no request during its Retry-After', async () => {
  const { clock, behaviour, notifier, alert, hooked } = setUp();
  behaviour['webhook'] = 509;
  notifier.send(['a', 'b', 'c'].map((name) => alert(name, false, name)));
  await clock.advance(MINUTE - 100);
  expect(notifier.stats[1]!.errors).toBe(1);
  behaviour['webhook'] = 200;
  await clock.advance(1_000);
  expect(hooked()).toHaveLength(3);
  expect(notifier.recentMessages.map(({ isDelivered }) => isDelivered)).toEqual([false, true, true, true]);
});

test('a re-elected leader sends no alert that it queued in its earlier term', async () => {
  const { clock, behaviour, notifier, alert, hooked, elect } = setUp(1_000, {}, true);
  elect();
  behaviour['webhook'] = 503;
  notifier.send([alert('old')]);
  await clock.advance(100);
  elect();
  behaviour['webhook'] = 200;
  await clock.advance(MINUTE);
  notifier.send([alert('new')]);
  await clock.advance(MINUTE);
  expect(hooked()).toEqual([['new firing']]);
});
