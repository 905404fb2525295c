import { DeliveryTable, type Silence } from '@ringwatch/cluster';
import { silentLogger } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { IS_FULL } from '../../../../../../tools/services/seeds.mjs';
import { compileBuiltInInhibitions } from '../inhibition/built-in-inhibitions.ts';
import { LabelFilter } from '../silences/label-filter.ts';
import { SilenceIndex } from '../silences/silence-index.ts';
import type { DeliveryLog } from './delivery-ledger.ts';
import { Notifier } from './notifier.ts';
import { Refusal, type MessageReceiver, type Receiver } from './receiver.ts';

const MINUTE = 60_000;

function setUp(fields: Partial<MessageReceiver> = {}) {
  const clock = new FakeClock();
  const messages: string[] = [];
  const posts: string[] = [];
  const rejected = new Map<string, Error>();
  let silences: Silence[] = [];
  const table = new DeliveryTable();
  const log: DeliveryLog = {
    leaderTerm: 1,
    readDeliveries: () => table.snapshot(),
    catchUp: async () => undefined,
    commitDeliveries: async (change) => table.apply(change),
  };
  const mail: MessageReceiver = {
    kind: 'message',
    name: 'mail',
    filter: new LabelFilter('instance!=other'),
    groupBy: ['alertname'],
    groupWaitMs: 30_000,
    groupIntervalMs: 5 * MINUTE,
    repeatIntervalMs: 240 * MINUTE,
    send: async ({ groupLabels, firing, resolved }) => {
      const name = Object.values(groupLabels).join();
      if (rejected.has(name)) throw rejected.get(name)!;
      const hosts = (some: typeof firing) => some.map(({ labels }) => labels['instance']).join('');
      messages.push(`${name} +${hosts(firing)} -${hosts(resolved)}`);
      return {};
    },
    ...fields,
  };
  const programs = (['webhook', 'heartbeat', 'alertmanager'] as const).map((kind): Receiver => ({
    kind,
    name: kind,
    post: async (body) => void posts.push(`${kind} ${JSON.parse(body).status ?? ''}`.trim()),
  }));
  const alerts = new Map<
    string,
    { alertname: string; startsAtMs: number; endsAtMs?: number; firstFiredAtMs: number }
  >();
  const notifier = new Notifier({
    clock,
    log,
    random: new SeededRandom(1),
    logger: silentLogger,
    silences: new SilenceIndex(() => silences, clock),
    receivers: [mail, ...programs],
    inhibitRules: compileBuiltInInhibitions(),
    listAlerts: () =>
      Array.from(alerts, ([instance, { alertname, startsAtMs, endsAtMs }]) => ({
        labels: { alertname, instance },
        annotations: {},
        value: '1',
        activeAtMs: startsAtMs,
        firedAtMs: startsAtMs,
        resolvedAtMs: endsAtMs,
      })),
  });
  return {
    clock,
    notifier,
    mail,
    log,
    rejected,
    postsTo: (url: string) => posts.filter((post) => post.startsWith(url)),
    fire: (host: string, alertname = 'Down') =>
      alerts.set(host, {
        alertname,
        startsAtMs: clock.nowMs(),
        firstFiredAtMs: alerts.get(host)?.firstFiredAtMs ?? clock.nowMs(),
      }),
    resolve: (host: string) => alerts.set(host, { ...alerts.get(host)!, endsAtMs: clock.nowMs() }),
    silence: (matchers: string, minutes: number) => {
      silences = [
        ...silences,
        {
          id: '',
          matchers,
          hosts: ['*'],
          startsAtMs: clock.nowMs(),
          endsAtMs: clock.nowMs() + minutes * MINUTE,
          author: '',
          comment: '',
        },
      ];
    },
    /** Repeats the alerts every minute, as the evaluator does. @returns the new messages. */
    after: async (minutes: number) => {
      for (let left = minutes; left > 0; left--) {
        const notices = Array.from(
          alerts,
          ([instance, { alertname, startsAtMs, endsAtMs, firstFiredAtMs }]) => ({
            labels: { alertname, instance },
            annotations: {},
            expression: 'up',
            firstFiredAtMs,
            isResolved: endsAtMs !== undefined,
            startsAtMs,
            endsAtMs: endsAtMs ?? clock.nowMs() + 4 * MINUTE,
          }),
        );
        notifier.send(notices.filter(({ endsAtMs }) => endsAtMs > clock.nowMs() - 15 * MINUTE));
        await clock.advance(Math.min(left, 1) * MINUTE);
      }
      return messages.splice(0);
    },
  };
}

test('changes of a group share a message, which is repeated after four hours', async () => {
  const { fire, resolve, after } = setUp();
  fire('a');
  fire('other');
  expect(await after(0.25)).toEqual([]);
  fire('b');
  expect(await after(1)).toEqual(['Down +ab -']);
  fire('c');
  resolve('a');
  expect(await after(4)).toEqual([]);
  expect(await after(235)).toEqual(['Down +cb -a']);
  expect(await after(10)).toEqual(['Down +bc -']);
});

test('a message has its reason and its time', async () => {
  const reasons: string[] = [];
  const agesMs = new Set<number>();
  const repeatMinutes = IS_FULL ? 240 : 20;
  const { clock, fire, resolve, after } = setUp({
    repeatIntervalMs: repeatMinutes * MINUTE,
    send: async ({ reason, timeMs }) => {
      reasons.push(reason);
      agesMs.add(clock.nowMs() - timeMs);
      return {};
    },
  });
  fire('a');
  await after(6);
  fire('b');
  await after(repeatMinutes + 10);
  resolve('a');
  await after(6);
  resolve('b');
  await after(6);
  expect(reasons).toEqual([
    'first notification',
    'new alerts added',
    'repeat interval elapsed',
    'some alerts resolved',
    'all alerts resolved',
  ]);
  expect([...agesMs]).toEqual([0]);
});

test('an alert that ends within group_wait sends nothing, also after a failover', async () => {
  const { notifier, fire, resolve, after } = setUp();
  fire('a');
  await after(0.25);
  resolve('a');
  expect(await after(2)).toEqual([]);
  notifier.clear();
  expect(await after(30)).toEqual([]);
});

test('with a group_wait of 0, a short alert is sent and resolved', async () => {
  const { fire, resolve, after } = setUp({ groupWaitMs: 0 });
  fire('a');
  expect(await after(0.25)).toEqual(['Down +a -']);
  resolve('a');
  expect(await after(30)).toEqual(['Down + -a']);
});

test('an alert that outlasts group_wait but not group_interval is sent, and then resolved', async () => {
  const { notifier, fire, resolve, after } = setUp();
  fire('a');
  expect(await after(1)).toEqual(['Down +a -']);
  fire('b');
  await after(1);
  resolve('b');
  notifier.clear();
  expect(await after(30)).toEqual(['Down +ba -', 'Down +a -b']);
});

test('a new leader repeats nothing, and keeps the time of the reminder', async () => {
  const { notifier, fire, resolve, after, postsTo } = setUp();
  fire('a');
  fire('b');
  await after(1);
  resolve('b');
  expect(await after(10)).toEqual(['Down +a -b']);
  notifier.clear();
  expect(await after(228)).toEqual([]);
  expect(postsTo('webhook')).toHaveLength(2);
  notifier.clear();
  expect(await after(10)).toEqual(['Down +a -']);
});

test('a log that refuses entries stops no message, and causes no repeat', async () => {
  const { log, fire, after } = setUp();
  log.commitDeliveries = () => Promise.reject(new Error('the disk is full'));
  fire('a');
  expect(await after(30)).toEqual(['Down +a -']);
});

test.each([
  ['refused', new Refusal('status 503'), []],
  ['unanswered', new Error('the connection closed'), ['Down +a -', 'Down + -a']],
])(
  'a message that was %s before a silence is in doubt only without a refusal',
  async (_, error, expected) => {
    const { rejected, fire, resolve, silence, after } = setUp();
    rejected.set('Down', error);
    fire('a');
    await after(1);
    silence('instance=a', 600);
    await after(2);
    rejected.clear();
    resolve('a');
    expect(await after(30)).toEqual(expected);
  },
);

test('no group gets a request during a Retry-After', async () => {
  const { notifier, rejected, fire, after } = setUp();
  for (const name of ['A', 'B', 'C']) {
    rejected.set(name, new Refusal('status 429', { retryAfterMs: 2 * MINUTE }));
    fire(name, name);
  }
  await after(2);
  expect(notifier.stats[0]!.errors).toBe(1);
  rejected.clear();
  expect(await after(1)).toHaveLength(3);
});

test('only the recipients that deferred a message get it again', async () => {
  const sent: string[] = [];
  const retry = async () => (sent.push('retry') < 3 ? { problem: 'status 451', retry } : {});
  const send = async () => (sent.push('all'), { problem: 'status 451', retry });
  const { notifier, fire, after } = setUp({ send });
  fire('a');
  await after(1);
  expect(notifier.stats[0]!.problem).toBe('status 451');
  await after(30);
  expect(sent).toEqual(['all', 'retry', 'retry']);
  expect(notifier.stats[0]!.problem).toBeUndefined();
});

test('send_resolved: false sends only firing alerts', async () => {
  const { fire, resolve, after } = setUp({ sendsResolved: false });
  const messages = [];
  for (const change of [fire, resolve, fire]) {
    change('a');
    messages.push(...(await after(10)));
  }
  expect(messages).toEqual(['Down +a -', 'Down +a -']);
});

test('a reload repeats nothing, and closes an incident that the new matchers exclude', async () => {
  const { notifier, mail, fire, resolve, after } = setUp();
  fire('a');
  await after(1);
  notifier.configure({ receivers: [{ ...mail, filter: new LabelFilter('instance=b') }] });
  expect(await after(10)).toEqual([]);
  resolve('a');
  expect(await after(10)).toEqual(['Down + -a']);
  expect(notifier.totals.sent).toBeGreaterThan(notifier.stats[0]!.sent);
});

test('a dead host is one incident, although its other alerts end later', async () => {
  const { fire, resolve, after, postsTo } = setUp();
  fire('db', 'HostOffline');
  fire('db:9100', 'ExporterDown');
  fire('web:9100', 'Other');
  expect(await after(10)).toEqual(['HostOffline +db -', 'Other +web:9100 -']);
  resolve('db');
  const messages = await after(1.5);
  resolve('db:9100');
  expect([...messages, ...(await after(30))]).toEqual(['HostOffline + -db']);
  expect(postsTo('webhook')).toEqual(['webhook firing', 'webhook firing', 'webhook resolved']);
});

test('an alert that outlasts its source is sent, and so is one whose receiver lacks the source', async () => {
  const outlasting = setUp();
  const team = setUp({ filter: new LabelFilter('alertname=ExporterDown') });
  for (const { fire } of [outlasting, team]) {
    fire('db', 'HostOffline');
    fire('db:9100', 'ExporterDown');
  }
  expect(await team.after(1)).toEqual(['ExporterDown +db:9100 -']);
  await outlasting.after(10);
  outlasting.resolve('db');
  expect(await outlasting.after(5)).toEqual(['HostOffline + -db', 'ExporterDown +db:9100 -']);
});

test('a silence of a host covers all its targets', async () => {
  const { fire, silence, after } = setUp();
  silence('__host__=db', 60);
  for (const instance of ['db', 'db:9100', 'db2']) fire(instance);
  expect(await after(5)).toEqual(['Down +db2 -']);
});

test('a silence withholds alerts until it ends, except from Alertmanager', async () => {
  const { fire, resolve, silence, after, postsTo } = setUp();
  silence('alertname=Down', 6);
  fire('a');
  fire('b');
  expect(await after(5)).toEqual([]);
  expect([postsTo('webhook').length, postsTo('alertmanager').length]).toEqual([0, 5]);
  resolve('a');
  expect(await after(30)).toEqual(['Down +b -']);
  expect(postsTo('webhook')).toEqual(['webhook firing']);
});

test('the end of a sent alert passes a silence after a failover', async () => {
  const { notifier, fire, resolve, silence, after, postsTo } = setUp();
  fire('a');
  await after(1);
  silence('instance=a', 600);
  expect(await after(300)).toEqual([]);
  notifier.clear();
  resolve('a');
  expect(await after(30)).toEqual(['Down + -a']);
  expect(postsTo('webhook')).toEqual(['webhook firing', 'webhook resolved']);
});

test("a webhook's group ends even if a silenced alert of its name still fires", async () => {
  const { fire, resolve, silence, after, postsTo } = setUp();
  silence('instance=b', 60);
  fire('a');
  fire('b');
  await after(1);
  resolve('a');
  await after(1);
  expect(postsTo('webhook')).toEqual(['webhook firing', 'webhook resolved']);
});

test('an alert that flaps under a silence is closed once after a failover', async () => {
  const { notifier, fire, resolve, silence, after, postsTo } = setUp();
  fire('a');
  await after(1);
  silence('instance=a', 600);
  notifier.clear();
  const messages = [];
  for (const change of [fire, resolve, fire, resolve, fire, resolve]) {
    change('a');
    messages.push(...(await after(10)));
  }
  expect(messages).toEqual(['Down + -a']);
  expect(postsTo('webhook')).toEqual(['webhook firing', 'webhook resolved']);
});

test('a rejected group blocks no other, is reported, and is delivered later', async () => {
  const { notifier, rejected, fire, after } = setUp();
  rejected.set('Odd', new Refusal('status 554', { isPermanent: true }));
  fire('a', 'Odd');
  fire('b');
  expect(await after(1)).toEqual(['Down +b -']);
  expect(notifier.stats[0]).toMatchObject({ queued: 1, problem: 'status 554' });
  await after(60);
  rejected.clear();
  expect(await after(2)).toEqual(['Odd +a -']);
  expect(notifier.stats[0]).toMatchObject({ queued: 0, dropped: 0, problem: undefined });
});

test('the heartbeat goes to its receiver every minute, despite silences, and to no person', async () => {
  const { fire, silence, after, postsTo } = setUp();
  fire('a', 'RingwatchHeartbeat');
  expect(await after(3)).toEqual([]);
  silence('alertname=~.+', 60);
  fire('b');
  await after(3);
  expect([postsTo('heartbeat').length, postsTo('webhook').length]).toEqual([6, 0]);
});

test('an alert from the future is repeated, resolved and sent again after the correction', async () => {
  const { clock, fire, resolve, after, postsTo } = setUp();
  fire('a');
  expect(await after(2)).toEqual(['Down +a -']);
  clock.jumpWall(-365 * 1_440 * MINUTE);
  // The evaluator moves the start of the alert to the present.
  fire('a');
  expect(await after(250)).toEqual(['Down +a -']);
  expect(postsTo('webhook firing')).toHaveLength(3);
  resolve('a');
  expect(await after(10)).toEqual(['Down + -a']);
  fire('a');
  expect(await after(10)).toEqual(['Down +a -']);
  expect(postsTo('webhook').slice(3)).toEqual(['webhook resolved', 'webhook firing']);
});

test('an outage of many hosts opens a limited number of groups, and a later host gets its own', async () => {
  const { fire, resolve, after, notifier } = setUp({ groupBy: ['alertname', 'instance'], groupsMax: 2 });
  const brief = (messages: string[]): string[] => messages.map((message) => message.replace(/^\S+ /, ''));
  for (const host of 'abcde') fire(host);
  expect(brief(await after(20))).toEqual(['+a -', '+b -', '+cde -']);
  fire('f');
  expect(brief(await after(10))).toEqual(['+f -']);
  notifier.clear();
  for (const host of 'abd') resolve(host);
  expect(brief(await after(10))).toEqual(['+ -a', '+ -b', '+ce -d']);
});

test('a webhook that is added later gets only the firing alerts', async () => {
  const { fire, resolve, after, notifier } = setUp();
  for (const host of 'ab') fire(host);
  await after(2);
  resolve('a');
  await after(2);
  const received: string[] = [];
  const post = async (body: string): Promise<void> => {
    for (const { labels, status } of JSON.parse(body).alerts) received.push(`${labels.instance} ${status}`);
  };
  notifier.configure({ receivers: [...notifier.receivers, { kind: 'webhook', name: 'second', post }] });
  await after(20);
  expect(received).toEqual(['b firing']);
});
