/**
 * Viewers move between two gateways that lag behind one log by varying amounts. At every position, a viewer
 * must have each matching report up to it exactly once, except for announced omissions and deleted hosts.
 */
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { afterEach, expect, test, vi } from 'vitest';
import { caseCount } from '../../../../../../tools/services/seeds.mjs';
import { LiveChannel } from '../channel.ts';
import { CONFLATE_FROM_BYTES } from '../limits.ts';
import { TestView } from './gateway.suite.ts';
import { ReplayBuffer } from './replay-buffer.ts';
import { Replay } from './replay.ts';
import { Client, isWeb, Log, PARTITIONS } from './resume-model.suite.ts';

async function openViews(clock: FakeClock): Promise<{ view: TestView; sent: number[] }[]> {
  const views = [new ReplayBuffer(clock), new ReplayBuffer(clock)].flatMap((replay) => {
    const all = new TestView({ clock, replay });
    return [all, new TestView({ clock, replay, scope: { has: isWeb, all } })];
  });
  const empty = { logId: 'log', index: 0, reports: [], complete: true, httpAddress: undefined };
  const partitions = PARTITIONS.length;
  const resets = PARTITIONS.map((partition) => ({ kind: 'reset' as const, partition, partitions, ...empty }));
  for (const view of views) await view.push(...resets);
  return views.map((view) => ({ view, sent: PARTITIONS.map(() => 0) }));
}

async function simulate(seed: number): Promise<void> {
  const random = new SeededRandom(seed);
  const below = (limit: number): number => Math.floor(random.next() * limit);
  const clock = new FakeClock();
  const log = new Log();
  const views = await openViews(clock);
  const clients = [{}, { hosts: { globs: ['web-*'] }, metrics: { globs: ['m*'] } }, { everyMs: 500 }].flatMap(
    (fields) => [0, 1, 2].map((kind) => new Client(fields, kind === 1, kind === 2, log)),
  );
  const deliver = async (count: () => number): Promise<void> => {
    for (const { view, sent } of views) {
      const events = log.events.flatMap((all, partition) => {
        const next = all.slice(sent[partition]).slice(0, count());
        sent[partition] = (sent[partition] as number) + next.length;
        return next;
      });
      await view.push(...events);
    }
  };
  for (let step = 0; step < 120; step++) {
    for (let entries = below(4); entries > 0; entries--) log.append(below);
    await deliver(() => (below(3) === 0 ? below(9) : 0));
    for (const client of clients) {
      if (client.socket === undefined || below(12) === 0)
        client.connect(views[2 * below(2) + Number(client.scoped)]?.view as TestView);
      if (client.slow && client.socket) client.socket.viewer.bufferedBytes = below(2) * CONFLATE_FROM_BYTES;
      if (below(2) === 0) client.read();
    }
    await clock.advance(below(120));
  }
  await deliver(() => Infinity);
  for (const { socket } of clients) if (socket) socket.viewer.bufferedBytes = 0;
  await clock.advance(7_000);
  const hosts = [...(views[0] as { view: TestView }).view.latest.values()].map(({ hostId }) => hostId);
  for (const client of clients) {
    client.read();
    expect(client.position?.indexes).toEqual(log.indexes);
    expect(client.hosts).toEqual(new Set(hosts.filter((host) => client.wants(host))));
  }
}

const SEEDS = Array.from({ length: caseCount(25) }, (_, i) => i + 1);
afterEach(() => void vi.restoreAllMocks());

test.each(SEEDS)('no report is duplicated or omitted without notice, seed %i', async (seed) => {
  await expect(simulate(seed)).resolves.toBeUndefined();
});

test.each<[string, () => unknown]>([
  ['a replay that ends early', () => vi.spyOn(Replay.prototype, 'isAt').mockReturnValue(true)],
  ['a buffer that claims later entries', () => vi.spyOn(ReplayBuffer.prototype, 'head').mockReturnValue(1e9)],
  [
    'a replay that drops reports',
    () => vi.spyOn(LiveChannel.prototype, 'project').mockReturnValue(undefined),
  ],
])('the model finds a planted bug: %s', { tags: ['full'] }, async (_title, plant) => {
  plant();
  const simulateAll = async (): Promise<void> => {
    for (const seed of SEEDS) await simulate(seed);
  };
  await expect(simulateAll()).rejects.toThrow(/omissions|duplicate|unexpected host|to deeply equal/);
});
