import { hashSecret, parseToken, formatToken, TOKEN_BYTES } from '@ringwatch/access';
import { expect, test } from 'vitest';
import { ConfiguredRules } from './configured-rules.ts';

const token = formatToken(new Uint8Array(TOKEN_BYTES));
const { id = '', secret = '' } = parseToken(token) ?? {};
const rule = { name: 'a', role: 'r', hash: hashSecret(secret).toString('hex') };
const document = { version: 1, roles: { r: ['read'] }, tokens: { [id]: rule } };

test('all clients are refused until rules are loaded, and the last valid rules stay in force', () => {
  const rules = new ConfiguredRules();
  let changes = 0;
  rules.onChanged(() => changes++);
  expect(() => rules.current.identify(token, 0)).toThrow('not known');
  expect(rules.problem).toBeDefined();
  for (const known of [document, document, undefined, { ...document, version: 2 }]) {
    rules.take(known);
    expect(rules.current.identify(token, 0).name).toBe('a');
  }
  expect([changes, rules.problem]).toEqual([1, expect.stringContaining('version 2')]);
  rules.take({ ...document, tokens: { [id]: { ...rule, revoked: '2027-01-01' } } });
  expect(() => rules.current.identify(token, 0)).toThrow('revoked');
  expect([changes, rules.problem]).toEqual([2, undefined]);
});
