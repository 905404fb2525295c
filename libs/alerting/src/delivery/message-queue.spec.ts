import type { Silence } from '@ringwatch/cluster/internal';
import { silentLogger } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { LabelFilter } from '../silences/label-filter.ts';
import { SilenceIndex } from '../silences/silence-index.ts';
import { Notifier } from './notifier.ts';

const MINUTE = 60_000;

function setUp() {
  const clock = new FakeClock();
  const messages: string[] = [];
  const posts: string[] = [];
  const rejected = new Set<string>();
  let silences: Silence[] = [];
  const notifier = new Notifier({
    clock,
    random: new SeededRandom(1),
    logger: silentLogger,
    silences: new SilenceIndex(() => silences, clock),
    post: async (url, body) => {
      posts.push(`${url} ${JSON.parse(body).status ?? ''}`.trim());
      return 200;
    },
    receivers: [
      {
        kind: 'message',
        name: 'mail',
        filter: new LabelFilter('instance!=other'),
        groupWaitMs: 30_000,
        groupIntervalMs: 5 * MINUTE,
        repeatIntervalMs: 240 * MINUTE,
        send: async ({ name, firing, resolved }) => {
          if (rejected.has(name)) throw new Error('status 554');
          const hosts = (alerts: typeof firing) => alerts.map(({ labels }) => labels['instance']).join('');
          messages.push(`${name} +${hosts(firing)} -${hosts(resolved)}`);
          return undefined;
        },
      },
      ...(['webhook', 'heartbeat', 'alertmanager'] as const).map((kind) => ({ kind, name: kind, url: kind })),
    ],
  });
  const alerts = new Map<
    string,
    { alertname: string; startsAtMs: number; endsAtMs?: number; firstFiredAtMs: number }
  >();
  return {
    notifier,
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

test('an alert that ends before its message is still reported', async () => {
  const { fire, resolve, after } = setUp();
  fire('a');
  await after(0.25);
  resolve('a');
  expect(await after(30)).toEqual(['Down + -a']);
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

test('the end of an announced alert passes a silence, also after a failover', async () => {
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

test('an alert that flaps under a silence is closed once, even after a failover', async () => {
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
  rejected.add('Odd');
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
