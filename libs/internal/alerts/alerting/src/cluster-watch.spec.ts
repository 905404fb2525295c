import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { ClusterWatch, type ClusterHealth } from './cluster-watch.ts';

/** @returns the notices after each probe. */
async function noticesFor(script: ClusterHealth[]): Promise<string[]> {
  const [clock, end, notices] = [new FakeClock(), new AbortController(), [] as string[]];
  const watch = new ClusterWatch({
    probe: async () => script[notices.length]!,
    notify: (alerts) =>
      void notices.push(
        alerts
          .map(({ labels, isResolved }) => `${isResolved ? '-' : '+'}${labels['alertname']!.slice(9, 11)}`)
          .join(' '),
      ),
    gateway: 'gw-1',
    intervalMs: 15_000,
    clock,
  });
  const running = watch.run(end.signal);
  await clock.advance(script.length * 15_000);
  end.abort();
  await running;
  return notices;
}

test('an election or a restart raises no alert', async () => {
  const script: ClusterHealth[] = ['leaderless', 'leaderless', 'ok', 'unreachable', 'unreachable', 'ok'];
  expect(await noticesFor(script)).toEqual(script.map(() => ''));
});

test('a lost quorum fires, stays firing while no broker responds, and resolves with a leader', async () => {
  const [lost, down] = [Array(3).fill('leaderless'), Array(3).fill('unreachable')];
  const notices = await noticesFor([...lost, ...down, 'leaderless', 'ok']);
  expect(notices).toEqual(['', '', '+Qu', '+Qu', '+Qu', '+No +Qu', '-No +Qu', '-No -Qu']);
});
