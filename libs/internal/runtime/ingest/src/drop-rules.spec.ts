import { silentLogger } from '@ringwatch/kernel';
import { latestOf } from '@ringwatch/partition';
import { SampleBatch } from '@ringwatch/samples';
import { expect, onTestFinished, test } from 'vitest';
import { DropRules } from './drop-rules.ts';
import { Ingest } from './ingest.ts';
import { MemoryIngest, SETTINGS } from './memory-ingest.suite.ts';

function open(...selectors: string[]) {
  const memory = new MemoryIngest();
  onTestFinished(() => memory.stop());
  const { partitions, clock, replica } = memory;
  const setting = { selectors };
  const dropped = { imported: 0, reported: 0 };

  const dropRules = new DropRules({
    selectors: () => setting.selectors,
    targetLabels: (instance, labels) => ({ instance, ...labels }),
    onDropped: (origin, count) => void (dropped[origin] += count),
    logger: silentLogger,
  });
  const ingest = new Ingest({ partitions, settings: SETTINGS, clock, onResult: () => undefined, dropRules });
  const store = async (keys: string[], isDerived = false) => {
    const batch = new SampleBatch();
    for (const key of keys) batch.of('a').add(key, clock.nowMs(), 1);
    const request = { batch, metadata: [], invalid: undefined };
    const { written } = await memory.done(ingest.storeSamples(request, undefined, { isDerived }));
    return { written, active: replica.state.series.tableOf(replica.state.hosts.get('a'))?.keys() };
  };
  const reportedKeys = () =>
    Object.fromEntries(
      Array.from(replica.state.hosts.values(), (host) => [host.hostId, latestOf(host)?.schema.keys]),
    );
  return { memory, ingest, setting, dropped, store, reportedKeys };
}

test('matching samples are acknowledged, counted and not stored, until the rule is removed', async () => {
  const { setting, dropped, store } = open('x{user!=""}', 'y');
  expect(await store(['y'])).toEqual({ written: 1, active: undefined });
  expect(await store(['x', 'x{user="1"}', 'y'])).toEqual({ written: 3, active: ['x'] });
  setting.selectors = [];
  expect(await store(['y'])).toEqual({ written: 1, active: ['x', 'y'] });
  expect(dropped).toEqual({ imported: 3, reported: 0 });
});

test('the results of rules are exempt, and an invalid selector disables no other', async () => {
  const { store } = open('rate(', 'x');
  expect((await store(['x{a="1"}', 'y'])).active).toEqual(['y']);
  expect((await store(['x'], true)).active).toEqual(['y', 'x']);
});

test('a report loses the matching values, and refusals keep their positions', async () => {
  const { memory, ingest, dropped, reportedKeys } = open('x{rack="r1"}', '{instance="gone"}');
  const report = (hostId: string, rack: string, timestamp = memory.now) => ({
    hostId,
    timestamp,
    labels: { rack },
    metrics: { x: 1, y: 2 },
  });
  const reports = [
    report('gone', 'r2'),
    report('old', 'r1', 1),
    report('a', 'r1'),
    report('b', 'r2'),
    { ...report('a', 'r1'), metrics: { y: 3 } },
  ];
  const { accepted, refusals } = await memory.done(ingest.storeJson(reports));
  expect(reportedKeys()).toEqual({ a: ['y'], b: ['x', 'y'] });
  expect([accepted, refusals.map(({ index }) => index)]).toEqual([3, [1, 4]]);
  expect(dropped).toEqual({ imported: 0, reported: 3 });
});

test('a rule drops all parts of a histogram, and is ignored if it names a part', async () => {
  const { setting, store } = open('x{a="1"}');
  const keys = ['x{a="1","~part"="sum"}', 'x{a="1"}'];
  expect((await store(keys)).active).toBeUndefined();
  setting.selectors = ['x{"~part"="sum"}'];
  expect((await store(keys)).active).toEqual(keys);
});
