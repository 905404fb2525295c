import { randomBytes } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { caseCount } from '../../../../../tools/services/seeds.mjs';
import {
  AccessRules,
  checkRight,
  readAccess,
  type AccessDocument,
  type Identity,
  type Need,
  type TokenRule,
} from './index.ts';
import { hashSecret, parseToken, extractToken, formatToken, TOKEN_BYTES, type TokenParts } from './token.ts';

const NOW = Date.parse('2027-01-01T00:00:00Z');
const token = formatToken(randomBytes(TOKEN_BYTES));
const { id, secret } = parseToken(token) as TokenParts;

function documentWith(more: Partial<TokenRule> = {}): AccessDocument {
  const rule = { name: 'grafana', role: 'viewer', hash: hashSecret(secret).toString('hex'), ...more };
  return { version: 1, roles: { viewer: ['read', 'metrics'] }, tokens: { [id]: rule } };
}

const rulesWith = (more?: Partial<TokenRule>): AccessRules =>
  AccessRules.parse(JSON.stringify(documentWith(more)));

test('a token has exactly the rights of its role', () => {
  const identity = rulesWith().identify(token, NOW);
  expect(identity).toMatchObject({ name: 'grafana', role: 'viewer' });
  expect(() => checkRight(identity, 'read')).not.toThrow();
  expect(() => checkRight(identity, 'operate')).toThrow('the role viewer does not have the right "operate"');
});

test.each([
  [{ revoked: '2026-12-31' }, 'was revoked'],
  [{ expires: '2026-12-31T23:59:59Z' }, 'has expired'],
])('a token with %j is refused', (more, why) => {
  expect(() => rulesWith(more).identify(token, NOW)).toThrow(why);
  // A client without the secret does not learn the token's state.
  expect(() => rulesWith(more).identify(`rw_${id}_${'a'.repeat(43)}`, NOW)).toThrow('is not known');
});

test('the report and read rights can be limited to some hosts', () => {
  const rulesOf = (...rights: readonly string[]): AccessRules =>
    AccessRules.parse(JSON.stringify({ ...documentWith(), roles: { viewer: rights } }));
  const hosts = ['web-1', 'db-1', 'db:2', 'x'];
  const allowed = (...rights: readonly string[]): readonly (readonly string[])[] => {
    const { reports, reads } = rulesOf(...rights).identify(token, NOW);
    return [reports, reads].map((scope) => hosts.filter((hostId) => scope.has(hostId)));
  };
  expect(allowed('report:web-*', 'report:db:*')).toEqual([['web-1', 'db:2'], []]);
  expect(allowed('report', 'report:x', 'read:x')).toEqual([hosts, ['x']]);
  expect(rulesOf('operate:web-*').unreadable).toMatch('roles.viewer');
  expect(rulesOf(...Array.from({ length: 65 }, (_, i) => `read:${i}`)).unreadable).toMatch('more than 64');
});

test('a client restricted to some hosts may not read data about all hosts', () => {
  const identityOf = (right: string): Identity =>
    AccessRules.parse(JSON.stringify({ ...documentWith(), roles: { viewer: [right] } })).identify(token, NOW);
  expect(() => checkRight(identityOf('read:web-*'), 'read')).not.toThrow();
  expect(() => checkRight(identityOf('read:web-*'), 'read:*')).toThrow('does not have the right "read:*"');
  for (const right of ['read', 'read:*']) expect(() => checkRight(identityOf(right), 'read:*')).not.toThrow();
});

test('a client restricted to some configuration families may not configure others', () => {
  const may = (right: string, need: Need): boolean => {
    const rules = AccessRules.parse(JSON.stringify({ ...documentWith(), roles: { viewer: [right] } }));
    try {
      checkRight(rules.identify(token, NOW), need);
      return true;
    } catch {
      return false;
    }
  };
  const needs = ['configure', 'configure:routes', 'configure:brokers', 'configure:*'] as const;
  expect(needs.map((need) => may('configure:routes', need))).toEqual([true, true, false, false]);
  expect(needs.map((need) => may('configure', need))).toEqual([true, true, true, true]);
  expect(needs.map((need) => may('read:routes', need))).toEqual([false, false, false, false]);
  for (const right of ['configure:routes:read', 'configure:*:read'])
    expect(needs.map((need) => may(right, need))).toEqual([true, false, false, false]);
  const reads = ['configure:routes:read', 'configure:brokers:read'] as const;
  for (const right of ['configure:routes', 'configure:routes:read'])
    expect(reads.map((need) => may(right, need))).toEqual([true, false]);
  for (const right of ['configure', 'configure:*:read'])
    expect(reads.map((need) => may(right, need))).toEqual([true, true]);
});

test('only the exact token is accepted', async () => {
  const rules = rulesWith();
  const isTaken = (given: string | undefined): boolean => {
    try {
      return rules.identify(given, NOW).id === id;
    } catch {
      return false;
    }
  };
  const changed = fc
    .tuple(fc.nat(token.length), fc.nat(token.length), fc.string())
    .map(([from, to, text]) => {
      return token.slice(0, from) + text + token.slice(to);
    });
  await fc.assert(
    fc.property(fc.oneof(fc.string(), changed), (given) => isTaken(given) === (given === token)),
    {
      numRuns: caseCount(5_000),
    },
  );
  expect([isTaken(undefined), isTaken(token)]).toEqual([false, true]);
});

test('a token is read from a Bearer header or from the Basic password', () => {
  const basic = (pair: string): string => `Basic ${Buffer.from(pair).toString('base64')}`;
  for (const header of [`Bearer ${token}`, `bearer  ${token}`, basic(`any:${token}`), basic(`:${token}`)])
    expect(extractToken(header)).toBe(token);
  for (const header of [
    undefined,
    '',
    token,
    `Digest ${token}`,
    basic(token),
    `Bearer ${'a'.repeat(17_000)}`,
  ])
    expect(extractToken(header)).toBeUndefined();
});

test('no Authorization header causes an exception or slow parsing', async () => {
  const schemes = fc.constantFrom('Bearer ', 'Basic ', 'basic', '');
  const headers = await fc.sample(fc.tuple(schemes, fc.string({ maxLength: 20_000 })), { numRuns: 1_000 });
  const longest = headers.map((parts) => extractToken(parts.join(''))?.length ?? 0);
  expect(Math.max(...longest)).toBeLessThanOrEqual(16_384);
});

const bad: readonly [string, unknown][] = [
  ['not valid JSON at line 1, column 2', undefined],
  ['version 2', { ...documentWith(), version: 2 }],
  ['"roles" and "tokens"', { version: 1, roles: [] }],
  ['roles.viewer', { ...documentWith(), roles: { viewer: ['all'] } }],
  ['must be a distinct token id', { ...documentWith(), tokens: { x: {} } }],
  ['must be an object', { ...documentWith(), tokens: { [id]: null } }],
  ['.name', documentWith({ name: '' })],
  ['.role', documentWith({ role: 'toString' })],
  ['.hash', documentWith({ hash: secret })],
  ['.expires', documentWith({ expires: 'soon' })],
  ['.generation', documentWith({ generation: -1 })],
  ['limits.none', { ...documentWith(), limits: { none: {} } }],
  ['limits.viewer', { ...documentWith(), limits: { viewer: { queries: 0 } } }],
  ['limits.viewer', { ...documentWith(), limits: { viewer: { querys: 1 } } }],
  ['must be an object', { ...documentWith(), issuers: { a: null } }],
  [
    '.keys must be an https URL',
    { ...documentWith(), issuers: { a: { audience: 'b', keys: 'http://c.example' } } },
  ],
];

test.each(bad)(
  'rules that are to be written are refused as a whole, with the place: %s',
  (place, document) => {
    expect(() => readAccess(JSON.stringify(document) ?? '{')).toThrow(place);
  },
);

test.each([
  ['.revoked', documentWith({ revoked: 'yesterday' })],
  ['unknown field "revokd"', documentWith({ revokd: '2020-01-01' } as object)],
  ['.expires', documentWith({ expires: 'soon' })],
  ['roles.viewer', { ...documentWith(), roles: { viewer: ['read', 'all'] } }],
  ['limits.viewer', { ...documentWith(), limits: { viewer: { querys: 1 } } }],
])(
  'a rule that cannot be read allows nothing, and the others hold: %s',
  (place, { roles, tokens, ...rest }) => {
    const other = formatToken(randomBytes(TOKEN_BYTES));
    const { id: otherId, secret: otherSecret } = parseToken(other) as TokenParts;
    const rule = { name: 'agent', role: 'sender', hash: hashSecret(otherSecret).toString('hex') };
    const document = {
      ...rest,
      roles: { ...roles, sender: ['report'] },
      tokens: { ...tokens, [otherId]: rule },
    };
    const rules = AccessRules.parse(JSON.stringify(document));
    expect(rules.unreadable).toMatch(place);
    expect(() => rules.identify(token, NOW)).toThrow('the token is not known');
    expect(rules.identify(other, NOW).name).toBe('agent');
  },
);
