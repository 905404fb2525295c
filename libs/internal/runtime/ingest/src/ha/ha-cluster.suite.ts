/** A control log whose brokers apply entries only when told to. */
import { HostScope } from '@ringwatch/access';
import { HaTable, type HaChange } from '@ringwatch/cluster';
import { silentLogger } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { SampleBatch } from '@ringwatch/samples';
import { unrestrictedReporter } from '../reporter-limits.ts';
import { HaFilter } from './ha-filter.ts';
import { HaPairs } from './ha-pairs.ts';
import { ReplicaElection } from './replica-election.ts';

export type Sample = readonly [key: string, timeMs: number, value: number];

const settings = () => ({ clusterLabel: 'c', replicaLabel: '__r__' });

export function createCluster(Table = HaTable) {
  const clock = new FakeClock();
  const entries: (readonly [HaChange, number])[] = [];
  const leader = new Table();
  const control = { downUntilMs: -Infinity };
  const propose = async (change: HaChange): Promise<void> => {
    if (clock.monotonicMs() < control.downUntilMs) throw new Error('no leader');
    entries.push([change, clock.nowMs()]);
    const refusal = leader.apply(entries.length, change, clock.nowMs());
    if (refusal !== undefined) throw refusal;
  };
  const createLog = (table: HaTable, listeners: (() => void)[]) => ({
    state: { elections: table.byPair },
    get stableForMs() {
      return Math.max(0, clock.monotonicMs() - control.downUntilMs);
    },
    propose,
    onChange: (listener: () => void) => listeners.push(listener),
  });
  const addBroker = () => {
    const table = new Table(JSON.parse(JSON.stringify([...leader.byPair.values()])));
    const listeners: (() => void)[] = [];
    let applied = entries.length;
    const log = createLog(table, listeners);
    const catchUp = (): void => {
      for (const entry of entries.slice(applied)) table.apply(++applied, ...entry);
      for (const listener of listeners) listener();
    };
    const election = new ReplicaElection(log, clock, silentLogger);
    const filter = new HaFilter({
      election,
      settings,
      clock,
      futureMaxMs: () => 300_000,
      onDropped: () => undefined,
    });
    const write = (samples: readonly Sample[], client = 'client', scope = HostScope.ALL) => {
      const batch = new SampleBatch();
      for (const sample of samples) batch.of('h').add(...sample);
      const request = { batch, metadata: [], invalid: undefined };
      return filter.filter(request, { ...unrestrictedReporter(client), scope });
    };
    return { write, catchUp, filter };
  };
  const pairs = new HaPairs(createLog(leader, []), settings, clock);
  return { clock, control, leader, pairs, addBroker };
}
