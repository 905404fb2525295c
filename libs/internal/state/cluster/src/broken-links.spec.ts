import { randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { confStateOf } from '@ringwatch/raft';
import { expect, test } from 'vitest';
import { importWithBug, type PlantedBug } from '../../../../../tools/services/planted-bug.mjs';
import { BrokenLinks, type LinkView } from './broken-links.ts';
import type { MovedGroup } from './group-moves.ts';

const NODES = [1, 2, 3];
const STEP_MS = 500;
const FAULT_MS = { from: 10_000, until: 40_000 };

/** Three brokers sample their links every second, and send their views every one or two seconds. */
async function simulate(Subject: typeof BrokenLinks, seed: number): Promise<string | undefined> {
  const random = new SeededRandom(seed);
  const isCrash = seed % 2 === 0;
  const brokers = NODES.map((node) => ({
    node,
    links: new Subject(),
    views: new Map<number, LinkView>(),
    silentMs: new Map(NODES.filter((peer) => peer !== node).map((peer) => [peer, 0])),
    phaseMs: STEP_MS * randomBelow(random, 2),
    sendAtMs: 0,
  }));
  const leaders = [1];
  const groupAt = (node: number): MovedGroup => ({
    isLeader: node === leaders.at(-1),
    lead: leaders.at(-1)!,
    term: 1,
    members: confStateOf(NODES),
    status: async () => ({
      hardState: { commit: 1 },
      progress: NODES.map((id) => ({ id, match: 1, state: 'StateReplicate', isActive: true })),
    }),
    changeMembers: async () => undefined,
    transferLeadership: async (to) => void leaders.push(to),
  });
  for (let nowMs = 0; nowMs < 50_000; nowMs += STEP_MS) {
    const isFaulty = nowMs >= FAULT_MS.from && nowMs < FAULT_MS.until;
    const isCut = (...ends: number[]) => isFaulty && ends.includes(2) && (isCrash || ends.includes(1));
    for (const broker of brokers) {
      const { node, links, views, silentMs } = broker;
      if (isFaulty && isCrash && node === 2) continue;
      for (const [peer, ms] of silentMs) silentMs.set(peer, STEP_MS + (isCut(node, peer) ? ms : 0));
      if (nowMs % 1_000 === broker.phaseMs) {
        views.set(node, { atMs: nowMs, silentMs: new Map(silentMs) });
        links.update(views, nowMs);
        await links.routeAround(groupAt(node));
      }
      if (nowMs < broker.sendAtMs || !views.has(node)) continue;
      broker.sendAtMs = nowMs + 1_000 * (1 + randomBelow(random, 2));
      for (const peer of brokers)
        if (!isCut(node, peer.node)) peer.views.set(node, { ...views.get(node)!, atMs: nowMs });
    }
    const blamed = brokers.map(({ links }) =>
      [...links.findPoorlyConnected()].toSorted((a, b) => a - b).join(),
    );
    const mayBeBroken = !isCrash && nowMs >= FAULT_MS.from && nowMs < FAULT_MS.until + 5_000;
    if (!mayBeBroken && blamed.some((ends) => ends !== '')) return `seed ${seed}: a working link is blamed`;
    const isDue = !isCrash && isFaulty && nowMs >= FAULT_MS.from + 10_000;
    if (isDue && blamed.some((ends) => ends !== '1,2')) return `seed ${seed}: the broken link is not named`;
  }
  return leaders.join() === (isCrash ? '1' : '1,3') ? undefined : `seed ${seed}: wrong transfers`;
}

async function findViolation(Subject: typeof BrokenLinks) {
  for (let seed = 1; seed <= 200; seed++) {
    const violation = await simulate(Subject, seed);
    if (violation !== undefined) return violation;
  }
  return undefined;
}

test('a broken link moves leadership once, and a broker that stops and returns moves nothing', async () => {
  expect(await findViolation(BrokenLinks)).toBeUndefined();
});

test('a stopped broker does not count as the best-connected', () => {
  const links = new BrokenLinks();
  for (const atMs of [0, 3_000]) {
    const cutFrom = (...peers: number[]) => ({ atMs, silentMs: new Map(peers.map((peer) => [peer, 9_000])) });
    const views = [cutFrom(3, 4), cutFrom(3, 4), cutFrom(1, 2, 4)];
    links.update(new Map(views.map((view, i) => [i + 1, view])), atMs);
  }
  expect([...links.findPoorlyConnected()]).toEqual([3]);
});

test.for([
  ['nowMs - sinceMs >= CONFIRM_MS', 'true', 'a working link is blamed'],
  ['nowMs - atMs < VIEW_AGE_MS_MAX', 'true', 'a working link is blamed'],
  ['silentMs <= REACHED_MS', 'false', 'is not named'],
  ['< ownCount', '<= ownCount', 'wrong transfers'],
] as const)('the simulation finds a bug in "%s"', async ([from, to, violation]) => {
  const bug: PlantedBug = ['broken-links.ts', from, to];
  const planted = await importWithBug<{ BrokenLinks: typeof BrokenLinks }>(
    new URL('.', import.meta.url),
    bug,
    bug[0],
  );
  expect(await findViolation(planted.BrokenLinks)).toContain(violation);
});
