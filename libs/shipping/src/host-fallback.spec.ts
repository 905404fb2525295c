import { Fault } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { decodeSampleBatch, encodeSampleBatch, HostSamples } from '@ringwatch/samples';
import { expect, test } from 'vitest';
import { HostFallback } from './host-fallback.ts';

/** The broker accepts only the hosts `web-*`. */
function setUp(keysByHost: Record<string, string>) {
  const broker = {
    stored: new Set<string>(),
    requests: 0,
    send: async (request: Buffer) => {
      const { hosts } = decodeSampleBatch(request).batch;
      const keys = hosts.flatMap((host) => (host.hostId.startsWith('web-') ? host.keys : []));
      for (const key of keys) broker.stored.add(key);
      broker.requests++;
      const refused = hosts.flatMap((host) => host.keys).length - keys.length;
      const fault = new Fault('permission_denied', 'web-* only', { reason: 'host_not_permitted' });
      return { written: keys.length, refused, firstFault: refused > 0 ? fault : undefined };
    },
  };
  const hosts = Object.entries(keysByHost).map(([hostId, key]) => {
    const samples = new HostSamples(hostId);
    samples.add(key, 1, 1);
    return samples;
  });
  const fallback = new HostFallback(broker, new FakeClock());
  return { broker, send: () => fallback.send(encodeSampleBatch(hosts, []), new AbortController().signal) };
}

test("only a series of a forbidden host moves to the target's host, after one probe", async () => {
  const { broker, send } = setUp({
    esx1: 'vm{host_name="esx1",instance="web-1:1"}',
    'web-2': 'vm{host_name="web-2",instance="web-1:1"}',
  });
  expect(await send()).toEqual({ written: 2, refused: 0 });
  broker.requests = 0;
  expect(await send()).toEqual({ written: 2, refused: 0 });
  expect(broker.requests).toBe(1);
  expect([...broker.stored]).toEqual([
    'vm{host_name="web-2",instance="web-1:1"}',
    'vm{exported_host_name="esx1",instance="web-1:1"}',
  ]);
});

test('a series stays refused if its target is forbidden too', async () => {
  const { broker, send } = setUp({ esx1: 'vm{host_name="esx1",instance="db-1:1"}' });
  expect(await send()).toMatchObject({ refused: 1, firstFault: { reason: 'host_not_permitted' } });
  broker.requests = 0;
  await send();
  expect(broker.requests).toBe(1);
});
