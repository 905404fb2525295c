import { expect, test } from 'vitest';
import { memberIn, uriOf } from './tls-member.ts';

test('a member is parsed from the subject alternative names', () => {
  const member = { cluster: 'prod', role: 'broker', name: 'b1.rack-7' } as const;
  expect(memberIn(`DNS:b1.example, URI:${uriOf(member)}, IP Address:10.0.0.1`)).toEqual(member);
});

test.each([
  undefined,
  '',
  'DNS:ringwatch://prod/broker/b1',
  'URI:https://prod/broker/b1',
  'URI:ringwatch://prod/broker',
  'URI:ringwatch://prod/broker/',
  'URI:ringwatch://prod/broker/b1/more',
  'URI:ringwatch://prod/king/b1',
  'URI:ringwatch://prod/broker/b%31',
  'URI:ringwatch://prod/broker/b1, URI:ringwatch://prod/operator/b1',
])('%s identifies no member', (names) => {
  expect(memberIn(names)).toBeUndefined();
});

test.each([
  { cluster: '', role: 'broker', name: 'b1' },
  { cluster: 'prod', role: 'broker', name: 'b1, URI:ringwatch://prod/operator/b1' },
  { cluster: 'prod', role: 'broker', name: 'b'.repeat(64) },
  { cluster: 'prod', role: 'king' as 'broker', name: 'b1' },
] as const)('%o can be no member', (member) => {
  expect(() => uriOf(member)).toThrow('[invalid_argument]');
});
