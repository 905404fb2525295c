import { HostScope } from '@ringwatch/access';
import { HA_PAIRS_MAX, HaTable, type HaClaim } from '@ringwatch/cluster/internal';
import { randomBelow, silentLogger } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { SampleBatch } from '@ringwatch/samples';
import { expect, test } from 'vitest';
import { importWithBug, type PlantedBug } from '../../../../tools/services/planted-bug.mjs';
import { HaFilter } from './ha-filter.ts';
import { ReplicaElection } from './replica-election.ts';

/** A control log whose brokers apply entries only when told to. */
function createCluster(Election = ReplicaElection) {
  const clock = new FakeClock();
  const entries: HaClaim[] = [];
  const leader = new HaTable();
  const control = { isDown: false };
  const propose = async (claim: HaClaim): Promise<void> => {
    if (control.isDown) throw new Error('no leader');
    const refusal = leader.apply(entries.push(claim), claim);
    if (refusal !== undefined) throw refusal;
  };
  const addBroker = () => {
    const table = new HaTable([...leader.byPair.values()]);
    const listeners: (() => void)[] = [];
    let applied = entries.length;
    const log = {
      state: { elections: table.byPair },
      propose,
      onChange: (listener: () => void) => listeners.push(listener),
    };
    const catchUp = (): void => {
      for (const claim of entries.slice(applied)) table.apply(++applied, claim);
      for (const listener of listeners) listener();
    };
    return { election: new Election(log, clock, silentLogger), catchUp };
  };
  return { clock, control, addBroker };
}

/** Both replicas send every second. The elected one dies at 100 s, and returns at 200 s. */
async function findViolation(Election: typeof ReplicaElection): Promise<string | undefined> {
  for (let seed = 1; seed <= 10; seed++) {
    const random = new SeededRandom(seed);
    const { clock, addBroker } = createCluster(Election);
    const brokers = [addBroker(), addBroker(), addBroker()];
    for (let second = 0; second < 300; second++) {
      let accepted = '';
      for (const replica of second >= 100 && second < 200 ? 'b' : 'ab')
        if ((await brokers[randomBelow(random, 3)]?.election.decide('p', replica, 30_000)) === 'elected')
          accepted += replica;
      const mayHaveGap = second >= 100 && second < 135;
      if (accepted !== (second < 100 ? 'a' : 'b') && !mayHaveGap)
        return `seed ${seed}, ${second} s: "${accepted}"`;
      // The first broker is cut off for longer than the failover time.
      for (const [i, broker] of brokers.entries())
        if ((second % 3 === 2 || random.next() < 0.3) && (i > 0 || second < 20 || second > 80))
          broker.catchUp();
      if (second === 90 || second === 250) brokers[1] = addBroker();
      clock.jumpWall(randomBelow(random, 200_000) - 100_000);
      await clock.advance(1_000);
    }
  }
  return undefined;
}

test('exactly one replica is accepted through lag, restarts and clock jumps', async () => {
  expect(await findViolation(ReplicaElection)).toBeUndefined();
});

test.for<PlantedBug>([
  ['ha/replica-election.ts', 'RENEWALS_PER_FAILOVER = 6', 'RENEWALS_PER_FAILOVER = 0.5'],
  ['ha/replica-election.ts', 'current?.index ?? 0', '0'],
  ['ha/replica-election.ts', "OTHER_REPLICA) return 'standby'", "OTHER_REPLICA) return 'elected'"],
])('the simulation finds a bug in %s: %s', { timeout: 60_000 }, async (bug) => {
  const planted = await importWithBug<{ ReplicaElection: typeof ReplicaElection }>(
    new URL('..', import.meta.url),
    bug,
  );
  expect(await findViolation(planted.ReplicaElection)).toMatch(/^seed/);
});

function createFilter() {
  const cluster = createCluster();
  const { election, catchUp } = cluster.addBroker();
  const filter = new HaFilter({
    election,
    settings: () => ({ clusterLabel: 'c', replicaLabel: '__r__' }),
    onDropped: () => undefined,
  });
  const send = async (keys: string[], scope = HostScope.ALL) => {
    const batch = new SampleBatch();
    for (const key of keys) batch.of('h').add(key, 1, 1);
    const { request, dropped } = await filter.filter(
      { batch, metadata: [], invalid: undefined, unsupported: {} },
      scope,
    );
    catchUp();
    return {
      keys: request.batch.hosts.flatMap((host) => host.keys),
      dropped,
      reason: request.invalid?.first.reason,
    };
  };
  return { ...cluster, send };
}

test('a request may mix pairs, replicas and other series', async () => {
  const { send } = createFilter();
  const unpaired = ['m', 'm{__r__="b"}', 'm{c="1"}'];
  const paired = [
    'm{__r__="a",c="1"}',
    'm{__r__="b",c="1"}',
    'm{A="x",__r__="b",c="2"}',
    'm{A=",__r__=",__r__="a",c="1"}',
  ];
  expect(await send([...paired, ...unpaired])).toEqual({
    keys: ['m{c="1"}', 'm{A="x",c="2"}', 'm{A=",__r__=",c="1"}', ...unpaired],
    dropped: 1,
  });
});

test('a client with a host scope does not displace the replica of another client', async () => {
  const { send } = createFilter();
  await send(['m{__r__="x",c="1"}'], new HostScope(['h']));
  expect(await send(['m{__r__="a",c="1"}'])).toEqual({ keys: ['m{c="1"}'], dropped: 0 });
});

test('without the control group, the elected replica writes and the other must retry', async () => {
  const { send, control, clock } = createFilter();
  await send(['m{__r__="a",c="1"}']);
  control.isDown = true;
  await clock.advance(30_000);
  expect(await send(['m{__r__="a",c="1"}'])).toMatchObject({ keys: ['m{c="1"}'] });
  await expect(send(['m{__r__="b",c="1"}'])).rejects.toMatchObject({ code: 'unavailable' });
});

test('a pair over the limit costs only itself, until another pair is silent', async () => {
  const { send, clock } = createFilter();
  await send(Array.from({ length: HA_PAIRS_MAX }, (_, i) => `m{__r__="a",c="${i}"}`));
  const keys = ['m{__r__="a",c="new"}', 'm{__r__="a",c="5"}'];
  expect(await send(keys)).toMatchObject({ keys: ['m{c="5"}'], reason: 'too_many_ha_pairs' });
  await clock.advance(30_000);
  expect((await send(keys)).keys).toHaveLength(2);
});
