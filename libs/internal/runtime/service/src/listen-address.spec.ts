import { FakeClock, MemoryLogger } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { isDnsName, toBindableHost, waitUntilResolvable } from './listen-address.ts';
import { chooseExternalAddress } from '@ringwatch/kernel/system';

test('"::" binds all IPv4 addresses on a machine without IPv6', () => {
  expect(toBindableHost('[::]', () => [{ family: 'IPv6' }])).toBe('::');
  expect(toBindableHost('::', () => [{ family: 'IPv4' }])).toBe('0.0.0.0');
});

test('a machine without IPv4 advertises a routable IPv6 address', () => {
  const ipv6 = ['fe80::1', 'fd00::1'].map(
    (address) => ({ address, family: 'IPv6', internal: false }) as const,
  );
  const ipv4 = { address: '10.0.0.1', family: 'IPv4', internal: false } as const;
  expect(chooseExternalAddress('::', ipv6)).toBe('fd00::1');
  expect(chooseExternalAddress('::', [...ipv6, ipv4])).toBe('10.0.0.1');
  expect(chooseExternalAddress('0.0.0.0', ipv6)).toBeUndefined();
});

test('a process waits only for text that can resolve', () => {
  expect(['m1.example', 'm1:7101', '10.0.0.256', 'fd00::1'].filter(isDnsName)).toEqual(['m1.example']);
});

test.each(['the name resolves', 'the process stops'])('a process waits until %s', async (event) => {
  const clock = new FakeClock();
  const stop = new AbortController();
  let isKnown = false;
  const resolve = (): Promise<void> => (isKnown ? Promise.resolve() : Promise.reject(new Error('ENOTFOUND')));
  const options = { clock, logger: new MemoryLogger(), signal: stop.signal, resolve };
  const wait = waitUntilResolvable('m1.example', options).then(() => 'ended');
  await clock.advance(60_000);
  expect(await Promise.race([wait, Promise.resolve('waiting')])).toBe('waiting');
  if (event === 'the name resolves') isKnown = true;
  else stop.abort();
  await clock.advance(1_000);
  expect(await wait).toBe('ended');
});
