import { HostScope } from '@ringwatch/access';
import { Fault } from '@ringwatch/kernel';
import { hostOfKey, SampleBatch } from '@ringwatch/samples';
import { describe, expect, onTestFinished, test } from 'vitest';
import { createIngest } from './create-ingest.ts';
import { KnownMachines } from './known-machines.ts';
import { batchOf, MemoryIngest, SETTINGS } from './memory-ingest.suite.ts';
import { unrestrictedReporter } from './reporter-limits.ts';

const ANYONE = unrestrictedReporter('anyone');
const LIMITED = { ...ANYONE, scope: new HostScope(['web-*', 'pg']) };

async function fleet(hasReplica: boolean, settings = SETTINGS) {
  const memory = new MemoryIngest();
  onTestFinished(() => memory.stop());
  const { clock } = memory;
  const writes = { ...memory.partitions.writes, ...(!hasReplica && { stateOf: () => undefined }) };
  const partitions = { ...memory.partitions, writes };
  const { ingest } = createIngest({
    partitions,
    settings,
    clock,
    brokers: () => 1,
    onResult: () => undefined,
  });
  const store = (keys: readonly string[], reporter = ANYONE, isDerived = false) => {
    const batch = new SampleBatch();
    for (const key of keys) batch.of(hostOfKey(key)).add(key, clock.nowMs(), 1);
    const request = { batch, metadata: [], invalid: undefined };
    return memory.done(ingest.storeSamples(request, reporter, { isDerived }));
  };
  const reports = ['db-1', 'pg:5432'].map((hostId) => ({ hostId, timestamp: memory.now }));
  await memory.done(memory.ingest.storeBatch(batchOf(1, ...reports)));
  await store(['m{instance="scraped:9100"}', 'm{instance="localhost:9100"}']);
  await store(['m:sum{instance="10.0.0.5:9100"}'], ANYONE, true);
  return { store, partitions, clock, series: memory.replica.state.series };
}

describe.each([true, false])('a limited client (local replica: %s)', (hasReplica) => {
  test.each([
    'load1{host_name="web-1",instance="db-1",job="ringwatch"}',
    'up{host_name="web-1",instance="not-known-yet",job="ringwatch"}',
    'm{host_name="web-1",instance="ringwatch-system/broker/a"}',
    'up{instance="web-1",job="ringwatch-system"}',
    'm{host_name="web-1",instance="db-1:9100",job="node"}',
    'm{host_name="web-1",instance="scraped:9100",job="node"}',
    'm{host="db-1",host_name="web-1"}',
    'load1{instance="pg:5432",job="ringwatch"}',
    'm{a=",instance=",host_name="web-1",instance="db-1"}',
  ])('cannot write %s', async (key) => {
    const { store, series } = await fleet(hasReplica);
    const result = await store([key, 'own{instance="web-1"}'], LIMITED);
    expect(result).toMatchObject({ written: 1, refused: 1, firstFault: { reason: 'host_not_permitted' } });
    expect(series.keysOf(hostOfKey(key))).not.toContain(key);
    expect(await store([key])).toMatchObject({ written: 1 });
  });

  test.each([
    'm{host_name="web-1",instance="localhost:9100",job="node"}',
    'm{host_name="web-1",instance="10.0.0.5:9100"}',
    'm{host_name="web-1",instance="web-2",job="ringwatch"}',
    'm{host="db-1",instance="web-1:80"}',
    'm{instance="pg:8080",job="ringwatch"}',
    'm{host_name="web-1"}',
  ])('can write %s', async (key) => {
    const { store } = await fleet(hasReplica);
    expect(await store([key], LIMITED)).toMatchObject({ written: 1, refused: 0 });
  });
});

test('while a leader is unreachable, earlier lookups stay in use and a new one fails', async () => {
  const { partitions, clock } = await fleet(false);
  const machines = new KnownMachines(partitions, clock);
  await machines.filter(new Set(['db-1', 'other']));
  partitions.writes.submitSamples = () => Promise.reject(new Fault('unavailable', 'no leader'));
  await clock.advance(120_000);
  expect(await machines.filter(new Set(['db-1', 'other']))).toEqual(new Set(['db-1']));
  await expect(machines.filter(new Set(['new']))).rejects.toMatchObject({ code: 'unavailable' });
});

test('a restore returns recorded series to their reporting host', async () => {
  const { store, series } = await fleet(true, { ...SETTINGS, isRestoring: true });
  const recorded = ['load:copy{instance="pg:5432",job="ringwatch"}', 'load:sum{instance="pg:5432"}'];
  const scraped = ['m{instance="pg:5432",job="postgres"}', 'm{instance="pg:8080",job="ringwatch"}'];
  await store([...recorded, ...scraped]);
  expect(series.keysOf('pg:5432')).toEqual(recorded);
  expect(series.keysOf('pg')).toEqual(scraped);
});
