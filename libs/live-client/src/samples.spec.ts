import { expect, test } from 'vitest';
import { DeliveredSamples } from './delivered-samples.ts';
import { ALL_FEATURES, at, Rig } from './fake-gateways.suite.ts';

const FEATURES = [...ALL_FEATURES, 'samples'];

test('a refusal by the limit of the gateway is reported and retried', async () => {
  const rig = new Rig();
  const samples = rig.client.subscribeSamples();
  const socket = rig.socket.welcome(FEATURES);
  socket.send({ type: 'error', id: socket.id, code: 'resource_exhausted', reason: 'limit', detail: 'full' });
  expect((await samples.next()).value).toEqual({ type: 'status', missing: ['full'] });
  await rig.clock.advance(1_100);
  socket.send({ type: 'samples', id: socket.id, serverTimeMs: 0, series: [], position: at(1) });
  expect((await samples.next()).value).toEqual({ type: 'status', missing: [] });
  expect((await samples.next()).value).toEqual({ type: 'started' });
});

test('the first value of a timestamp wins until its host is deleted', async () => {
  const rig = new Rig();
  const samples = rig.client.subscribeSamples();
  const socket = rig.socket.welcome(FEATURES);
  for (const [value, forgotten] of [[], [], ['a']].entries()) {
    const series = [{ host: 'a', key: 'm', timestampsMs: [5], values: [value] }];
    socket.send({ type: 'samples', id: socket.id, serverTimeMs: 0, series, forgotten });
  }
  for (const event of [{ samples: [{ value: 0 }] }, { hosts: ['a'] }, { samples: [{ value: 2 }] }])
    expect((await samples.next()).value).toMatchObject(event);
});

test('a sample is remembered for at least one generation and at most two', () => {
  const delivered = new DeliveredSamples(3);
  const added = [1, 2, 3, 4, 5, 1, 6, 1].map((timestampMs) => delivered.add('a', 'm', timestampMs));
  expect(added).toEqual([true, true, true, true, true, false, true, true]);
});
