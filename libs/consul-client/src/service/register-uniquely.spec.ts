import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Consul, EmbeddedConsul, serveConsul } from '../index.ts';
import { RECHECK_MS, registerUniquely } from './register-uniquely.ts';

async function open() {
  const embedded = await EmbeddedConsul.open();
  const { url, close } = await serveConsul(embedded);
  const clients = [new Consul({ url }), new Consul({ url })] as const;
  onTestFinished(async () => {
    await Promise.all(clients.map((client) => client.close()));
    await close();
    await embedded.close();
  });
  const definitionAt = (address: string) => ({
    name: 'web',
    id: 'web',
    fallbackId: `web-${address}`,
    address,
  });
  const register = async (address: string): Promise<() => Promise<void>> => {
    const clock = new FakeClock();
    const timers = vi.spyOn(clock, 'after');
    const { signal } = new AbortController();
    let isDone = false;
    const done = registerUniquely(clients[0], definitionAt(address), { signal }, clock);
    void done.then(() => (isDone = true));
    await vi.waitUntil(() => isDone || timers.mock.calls.length > 0, { timeout: 10_000 });
    return () => clock.advance(RECHECK_MS).then(() => done);
  };
  const registerOther = (address: string) => clients[1].services.register(definitionAt(address));
  const list = async (): Promise<string[]> => {
    const { instances } = await clients[1].discovery.find('web');
    return instances.map(({ id, address }) => `${id} ${address}`).sort();
  };
  return { register, registerOther, list };
}

test('a service keeps an id that no other address has', async () => {
  const { register, list } = await open();
  const recheck = await register('10.0.0.1');
  await recheck();
  expect(await list()).toEqual(['web 10.0.0.1']);
});

test('a service leaves a taken id to its holder', async () => {
  const { register, registerOther, list } = await open();
  await registerOther('10.0.0.2');
  await register('10.0.0.1');
  expect(await list()).toEqual(['web 10.0.0.2', 'web-10.0.0.1 10.0.0.1']);
});

test('a service that is replaced right after its registration takes its other id', async () => {
  const { register, registerOther, list } = await open();
  const recheck = await register('10.0.0.1');
  await registerOther('10.0.0.2');
  await recheck();
  expect(await list()).toEqual(['web 10.0.0.2', 'web-10.0.0.1 10.0.0.1']);
});
