import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { AddressSelection } from './address-selection.ts';
import { SavedAddresses } from './saved-addresses.ts';

const passing = (address: string) => ({ address, port: 1, status: 'passing' }) as const;
const critical = (address: string) => ({ address, port: 1, status: 'critical' }) as const;

function open(graceMs = 0, clock = new FakeClock()): AddressSelection {
  return new AddressSelection(new SavedAddresses('consul', undefined), clock, graceMs);
}

test('a critical instance is tried only while Consul fails', () => {
  const selection = open();
  selection.update([passing('::1'), critical('b')]);
  expect(selection.list(true)).toEqual(['[::1]:1']);
  expect(selection.list(false)).toEqual(['[::1]:1', 'b:1']);
});

test('without a usable instance all are tried, also after their deregistration', () => {
  const selection = open();
  selection.update([passing('a'), critical('b')]);
  for (const instances of [[critical('a'), critical('b')], [critical('a')], []]) {
    selection.update(instances);
    expect(selection.list(true)).toEqual(['a:1', 'b:1']);
  }
  selection.update([passing('c')]);
  expect(selection.list(false)).toEqual(['c:1']);
});

test('an instance that becomes critical stays for the grace period, which updates do not renew', async () => {
  const clock = new FakeClock();
  const selection = open(1_000, clock);
  selection.update([passing('a'), passing('b')]);
  selection.update([passing('a'), critical('b')]);
  await clock.advance(999);
  selection.update([passing('a'), critical('b'), critical('starting')]);
  expect(selection.list(true)).toEqual(['a:1', 'b:1']);
  await clock.advance(1);
  expect(selection.list(true)).toEqual(['a:1']);
});
