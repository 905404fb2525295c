/** Seeded models of a pair that writes through three brokers. */
import { HaTable } from '@ringwatch/cluster';
import { randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { importWithBug, type PlantedBug } from '../../../../../../tools/services/planted-bug.mjs';
import { createCluster, type Sample } from './ha-cluster.suite.ts';

type Cluster = ReturnType<typeof createCluster>;

const FAULTY_SECONDS = 600;
const CALM_SECONDS = 240;
const FULL = { tags: ['full'], timeout: 120_000 };

/** Both replicas send every second. The elected one dies at 100 s, and returns at 200 s. */
async function checkElection(
  { clock, addBroker }: Cluster,
  random: SeededRandom,
): Promise<string | undefined> {
  const brokers = [addBroker(), addBroker(), addBroker()];
  const startMs = clock.nowMs();
  for (let second = 0; second < 300; second++) {
    const timeMs = startMs + second * 1_000;
    let accepted = '';
    for (const replica of second >= 100 && second < 200 ? 'b' : 'ab') {
      const result = await brokers[randomBelow(random, 3)]
        ?.write([[`up{__r__="${replica}",c="1"}`, timeMs, 1]])
        .catch(() => undefined);
      if (result?.dropped === 0) accepted += replica;
    }
    const mayHaveGap = second >= 100 && second < 140;
    if (accepted !== (second < 100 ? 'a' : 'b') && !mayHaveGap) return `${second} s: "${accepted}"`;
    // The first broker is cut off for longer than the failover time.
    for (const [i, broker] of brokers.entries())
      if ((second % 3 === 2 || random.next() < 0.3) && (i > 0 || second < 20 || second > 80))
        broker.catchUp();
    if (second === 90 || second === 250) brokers[1] = addBroker();
    clock.jumpWall(timeMs + randomBelow(random, 200_000) - 100_000 - clock.nowMs());
    await clock.advance(1_000);
  }
  return undefined;
}

/** Both replicas scrape a counter of seconds, through backlogs, lag, outages and manual failovers. */
async function checkCounter(
  { clock, control, pairs, addBroker }: Cluster,
  random: SeededRandom,
): Promise<string | undefined> {
  const brokers = Array.from({ length: 3 }, () => ({ ...addBroker(), lagsUntil: 0 }));
  const replicas = ['a', 'b'].map((name) => ({
    name,
    skewMs: randomBelow(random, 9_000) - 4_500,
    queue: [] as Sample[],
    stalledUntil: 0,
  }));
  const stored = new Map<number, number>();
  for (let second = 0; second < FAULTY_SECONDS + CALM_SECONDS; second++) {
    const happensEvery = (seconds: number): boolean =>
      second < FAULTY_SECONDS && randomBelow(random, seconds) === 0;
    const jitterMs = randomBelow(random, 900);
    await clock.advance(jitterMs);
    for (const replica of replicas) {
      replica.queue.push([`m{__r__="${replica.name}",c="1"}`, clock.nowMs() + replica.skewMs, second]);
      if (happensEvery(120)) replica.stalledUntil = second + randomBelow(random, 120);
      if (happensEvery(100)) await pairs.failOver('1', replica.name, undefined).catch(() => undefined);
      if (second < replica.stalledUntil) continue;
      const sent = replica.queue.slice(0, 1 + randomBelow(random, 100));
      const result = await brokers[randomBelow(random, 3)]?.write(sent).catch(() => undefined);
      if (result === undefined) continue;
      replica.queue.splice(0, sent.length);
      for (const { timesMs, values } of result.request.batch.hosts)
        for (const [i, timeMs] of timesMs.entries()) stored.set(timeMs, values[i] as number);
    }
    // A broker that has missed a failover and cannot reach the control group is a documented exception.
    const beginsOutage = happensEvery(300);
    if (beginsOutage) control.downUntilMs = clock.monotonicMs() + randomBelow(random, 90_000);
    for (const broker of brokers) {
      if (happensEvery(100)) broker.lagsUntil = second + randomBelow(random, 120);
      if (beginsOutage || second >= broker.lagsUntil) broker.catchUp();
    }
    await clock.advance(1_000 - jitterMs);
  }
  const values = [...stored].sort(([a], [b]) => a - b).map(([, value]) => value);
  const reset = values.find((value, i) => value <= (values[i - 1] ?? -1));
  if (reset !== undefined) return `the counter resets or repeats at ${reset} s`;
  return values.at(-30) === FAULTY_SECONDS + CALM_SECONDS - 30 ? undefined : 'the last samples are missing';
}

async function findViolation(
  create: typeof createCluster,
  seeds: number,
  Table = HaTable,
): Promise<string | undefined> {
  for (let seed = 1; seed <= seeds; seed++) {
    const random = new SeededRandom(seed);
    const violation =
      (await checkElection(create(Table), random)) ?? (await checkCounter(create(Table), random));
    if (violation !== undefined) return `seed ${seed}: ${violation}`;
  }
  return undefined;
}

test('one replica is accepted at a time, and a counter never resets', async () => {
  expect(await findViolation(createCluster, 4)).toBeUndefined();
});

test('the same holds for many seeds', FULL, async () => {
  expect(await findViolation(createCluster, 300)).toBeUndefined();
});

test.for<PlantedBug>([
  ['ha/replica-election.ts', 'RENEWALS_PER_FAILOVER = 6', 'RENEWALS_PER_FAILOVER = 0.5'],
  ['ha/replica-election.ts', 'current?.index ?? 0', '0'],
  [
    'ha/replica-election.ts',
    "OTHER_REPLICA) return { kind: 'standby'",
    "OTHER_REPLICA) return { kind: 'elected', afterMs: 0",
  ],
  ['ha/replica-election.ts', 'offer.samples.newestMs <= untilMs', 'true'],
  ['ha/replica-election.ts', 'return computeSlackMs(failoverMs) +', 'return'],
  ['ha/replica-election.ts', 'void this.#leaseLater(sender, offer);', ''],
  ['ha/replica-election.ts', 'STABLE_LEADER_MS = 10_000', 'STABLE_LEADER_MS = 0'],
  ['ha/ha-filter.ts', 'timeMs > verdict.afterMs', 'true'],
])('the model finds a bug in %s: %s', FULL, async (bug) => {
  const planted = await importWithBug<{ createCluster: typeof createCluster }>(
    new URL('..', import.meta.url),
    bug,
    'ha/ha-cluster.suite.ts',
  );
  expect(await findViolation(planted.createCluster, 300)).toMatch(/^seed/);
});

test.for<PlantedBug>([
  ['ha-table.ts', 'afterMs < (current?.lease?.afterMs ?? 0)', 'false'],
  ['ha-table.ts', '(current.lease?.untilMs ?? timeMs) + marginMs', 'timeMs'],
])('the model finds a bug in the table: %s: %s', FULL, async (bug) => {
  const planted = await importWithBug<{ HaTable: typeof HaTable }>(
    new URL('../../../../state/cluster/src/', import.meta.url),
    bug,
    'ha-table.ts',
  );
  expect(await findViolation(createCluster, 300, planted.HaTable)).toMatch(/^seed/);
});
