import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { AccessRules, extractToken, type IssuerRule } from '@ringwatch/access';
import { toFault } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import * as fc from 'fast-check';
import {
  CompactSign,
  exportJWK,
  generateKeyPair,
  SignJWT,
  UnsecuredJWT,
  type JWK,
  type JWTPayload,
} from 'jose';
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { caseCount } from '../../../../../tools/services/seeds.mjs';
import { SignedTokens } from './signed-tokens.ts';

const ISSUER = 'https://id.example';
type Key = Awaited<ReturnType<typeof generateKeyPair>>['privateKey'];

/** The keys that the issuer publishes. */
let published: JWK[] = [];
let asked = 0;
let isDown = false;
/** Responses to requests for `/keys/held`. Each is sent when a test calls it. */
const held: (() => void)[] = [];
const server = createServer(({ url }, response) => {
  asked++;
  if (isDown) response.writeHead(500).end();
  else if (url === '/keys/held') held.push(() => response.end(JSON.stringify({ keys: published })));
  else response.end(JSON.stringify({ keys: published }));
});
let keys = '';
let clock: FakeClock;
let tokens: SignedTokens;
let key: Key;

async function publish(kid: string, alg = 'ES256'): Promise<Key> {
  const { privateKey, publicKey } = await generateKeyPair(alg, { extractable: true });
  published = [...published, { ...(await exportJWK(publicKey)), kid, alg }];
  return privateKey;
}

const rule = (): IssuerRule => ({ audience: 'ringwatch', keys, roles: { ops: 'admin' }, claim: 'groups' });
const rules = (): ReadonlyMap<string, IssuerRule> => new Map([[ISSUER, rule()]]);
const seconds = (): number => Math.floor(clock.nowMs() / 1_000);

function signed(more: JWTPayload = {}, header: { readonly kid?: string; readonly alg?: string } = {}) {
  const times = { iat: seconds(), exp: seconds() + 600 };
  const payload = { iss: ISSUER, aud: 'ringwatch', sub: 'ada', groups: ['staff', 'ops'], ...times, ...more };
  return new SignJWT(payload).setProtectedHeader({ alg: 'ES256', kid: 'k1', ...header }).sign(key);
}

async function reasonOf(token: string): Promise<string> {
  await tokens.check(token, rules());
  try {
    return tokens.claimsOf(token).sub;
  } catch (error) {
    return toFault(error).reason;
  }
}

beforeAll(async () => {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  keys = `http://127.0.0.1:${(server.address() as AddressInfo).port}/keys`;
});
beforeEach(async () => {
  published = [];
  [asked, isDown] = [0, false];
  clock = new FakeClock();
  tokens = new SignedTokens(clock);
  key = await publish('k1');
});
afterAll(() => server.close());

test('a token has the rights of the role that its claim maps to', async () => {
  const token = await signed();
  expect(await reasonOf(token)).toBe('ada');
  const roles = { admin: ['operate'] };
  const access = new AccessRules({ version: 1, roles, tokens: {}, issuers: { [ISSUER]: rule() } });
  const claims = tokens.claimsOf(token);
  expect(access.identifyClaims(claims, clock.nowMs())).toMatchObject({ name: 'ada', role: 'admin' });
  const at = (more: object, ms = 0): unknown =>
    access.identifyClaims({ ...claims, ...more }, clock.nowMs() + ms);
  expect(() => at({ groups: 'staff' })).toThrow('has no value that maps to a role');
  expect(() => at({}, 700_000)).toThrow('expired');
  expect(() => at({}, 630_000)).not.toThrow();
  // A verified token is cached.
  expect(tokens.check(token, rules())).toBeUndefined();
});

test('a token from another issuer or for another audience is refused', async () => {
  const other = (await generateKeyPair('ES256')).privateKey;
  const none = new UnsecuredJWT({ iss: ISSUER, aud: 'ringwatch', sub: 'ada' }).encode();
  const [header, payload, signature] = (await signed()).split('.');
  const hmac = new SignJWT({ iss: ISSUER }).setProtectedHeader({ alg: 'HS256', kid: 'k1' });
  const own = key;
  key = other;
  const forged = await signed();
  key = own;
  const bad: Readonly<Record<string, string>> = {
    unsigned: `${none}AA`,
    'signed with another key': forged,
    'signed with the public key as a secret': await hmac.sign(Buffer.from(JSON.stringify(published[0]))),
    'of another issuer': await signed({ iss: 'https://evil.example' }),
    'for another service': await signed({ aud: 'grafana' }),
    'without an end': await signed({ exp: undefined }),
    'without a begin': await signed({ iat: undefined }),
    'without a subject': await signed({ sub: undefined }),
    'not valid yet': await signed({ nbf: seconds() + 120 }),
    'with other words': `${header}.${payload}x.${signature}`,
    'with a key that it brings along': `${btoa('{"alg":"ES256","jwk":{}}')}.${payload}.${signature}`,
  };
  for (const [what, token] of Object.entries(bad))
    expect([what, await reasonOf(token)]).toEqual([what, 'token_unknown']);
  expect(await reasonOf(await signed({ exp: seconds() - 61 }))).toBe('token_expired');
  expect(await reasonOf(await signed({ exp: seconds() - 30 }))).toBe('ada');
});

test('after a key rotation, a token signed with the removed key is refused', async () => {
  const before = await signed();
  expect(await reasonOf(before)).toBe('ada');
  vi.useFakeTimers({ toFake: ['Date'] });
  try {
    published = [];
    key = await publish('k2');
    // The key set is fetched again only for an unknown key.
    vi.setSystemTime(Date.now() + 31_000);
    await clock.advance(61_000);
    expect(await reasonOf(await signed({}, { kid: 'k2' }))).toBe('ada');
    // This request triggers verification in the background.
    await reasonOf(before);
    await vi.waitFor(async () => expect(await reasonOf(before)).toBe('token_unknown'));
    const seen = asked;
    for (let i = 0; i < 20; i++) await reasonOf(await signed({ sub: String(i) }, { kid: `no-${i}` }));
    expect(asked).toBe(seen);
  } finally {
    vi.useRealTimers();
  }
});

test('an unreachable issuer neither invalidates verified tokens nor admits new ones', async () => {
  const known = await signed();
  expect(await reasonOf(known)).toBe('ada');
  tokens = new SignedTokens(clock);
  isDown = true;
  for (let i = 0; i < 20; i++)
    expect(await reasonOf(await signed({ sub: String(i) }))).toBe('issuer_unavailable');
  expect(asked).toBe(2);
  isDown = false;
  await clock.advance(1_000);
  expect(await reasonOf(known)).toBe('ada');
  vi.useFakeTimers({ toFake: ['Date'] });
  try {
    // The cached key set has expired by now.
    vi.setSystemTime(Date.now() + 700_000);
    isDown = true;
    for (let minute = 0; minute < 5; minute++) {
      await clock.advance(61_000);
      expect(await reasonOf(known)).toBe('ada');
      await vi.waitFor(() => expect(asked).toBeGreaterThan(3 + minute));
    }
  } finally {
    vi.useRealTimers();
  }
});

test('refused tokens never evict a valid token from the cache', async () => {
  const token = await signed();
  expect(await reasonOf(token)).toBe('ada');
  for (let i = 0; i <= 10_000; i++) await tokens.check(`a.b.${i}`, rules());
  expect(tokens.claimsOf(token).sub).toBe('ada');
  // The oldest refused token has been evicted.
  expect(() => tokens.claimsOf('a.b.0')).toThrow('has not been verified');
  expect(() => tokens.claimsOf('a.b.1')).toThrow('not signed by its issuer');
});

test('changed rules apply immediately', async () => {
  const token = await signed();
  await tokens.check(token, new Map());
  expect(() => tokens.claimsOf(token)).toThrow('issuer of the token is not known');
  tokens.forget();
  expect(await reasonOf(token)).toBe('ada');
});

test('a late verification under previous rules is discarded', async () => {
  const token = await signed();
  const former = tokens.check(token, rules());
  tokens.forget();
  const other = { ...rule(), audience: 'grafana', keys: `${keys}/held` };
  const latter = tokens.check(token, new Map([[ISSUER, other]]));
  await former;
  expect(() => tokens.claimsOf(token)).toThrow('has not been verified');
  await vi.waitFor(() => expect(held).toHaveLength(1));
  held.pop()?.();
  await latter;
  expect(() => tokens.claimsOf(token)).toThrow('invalid claim: aud');
});

test("a token without a key id is tried against all of the issuer's keys", async () => {
  await publish('k2');
  const payload = { iss: ISSUER, aud: 'ringwatch', sub: 'ada', iat: seconds(), exp: seconds() + 60 };
  const sign = (by: Key): Promise<string> =>
    new SignJWT(payload).setProtectedHeader({ alg: 'ES256' }).sign(by);
  expect(await reasonOf(await sign(key))).toBe('ada');
  expect(await reasonOf(await sign((await generateKeyPair('ES256')).privateKey))).toBe('token_unknown');
});

/** Handwritten JSON that is nested `depth` deep, or about as long. */
const MONSTERS: readonly ((depth: number) => string)[] = [
  (depth) => `${'['.repeat(depth)}${']'.repeat(depth)}`,
  (depth) => `${'{"a":'.repeat(depth)}0${'}'.repeat(depth)}`,
  (depth) => '['.repeat(depth),
  (depth) => `"${'a'.repeat(depth)}"`,
  (depth) => `[${'"b64",'.repeat(depth)}"b64"]`,
  (depth) => '9'.repeat(depth),
];
/** Many times the normal run time. Quadratic work would take minutes. */
const CPU_MS_MAX = 10_000;

test('huge and deeply nested tokens are refused, with one request for keys and bounded work', async () => {
  const [header = '', payload = '', signature] = (await signed()).split('.');
  // With duplicate field names, the last one wins.
  const withField = (part: string, name: string, json: string): string => {
    const text = `${Buffer.from(part, 'base64url').toString().slice(0, -1)},"${name}":${json}}`;
    return Buffer.from(text).toString('base64url');
  };
  const texts = fc
    .tuple(
      fc.constantFrom('alg', 'kid', 'crit', 'jwk', 'b64', 'iss', 'aud', 'sub', 'exp', 'groups'),
      fc.constantFrom(...MONSTERS),
      fc.constantFrom(100, 1_000, 2_900, 20_000),
    )
    .map(([name, monster, depth]) =>
      ['alg', 'kid', 'crit', 'jwk', 'b64'].includes(name)
        ? `${withField(header, name, monster(depth))}.${payload}.${signature}`
        : `${header}.${withField(payload, name, monster(depth))}.${signature}`,
    );
  const deep = `${'['.repeat(20_000)}${']'.repeat(20_000)}`;
  const deepHeader = `${withField(header, 'jwk', deep)}.${payload}.${signature}`;
  const before = process.cpuUsage();
  const isRefused = async (text: string): Promise<boolean> => (await reasonOf(text)) === 'token_unknown';
  await fc.assert(fc.property(texts, isRefused), { numRuns: caseCount(150), examples: [[deepHeader]] });
  const { user, system } = process.cpuUsage(before);
  expect((user + system) / 1_000).toBeLessThan(CPU_MS_MAX);
  expect(asked).toBe(1);
});

test('a header of more than 16,384 characters is ignored, even with a valid token', async () => {
  const [fits, huge] = [await signed({ pad: 'a'.repeat(11_000) }), await signed({ pad: 'a'.repeat(13_000) })];
  expect([extractToken(`Bearer ${fits}`), extractToken(`Bearer ${huge}`)]).toEqual([fits, undefined]);
});

test('a token inside a token is not unwrapped', async () => {
  const inner = Buffer.from(await signed());
  const outer = await new CompactSign(inner)
    .setProtectedHeader({ alg: 'ES256', kid: 'k1', cty: 'JWT' })
    .sign(key);
  expect([await reasonOf(outer), asked]).toEqual(['token_unknown', 0]);
});

test('no malformed token causes an exception, is accepted, or takes long', async () => {
  const token = await signed();
  const part = fc.string({ unit: fc.constantFrom('a', 'b', 'A', 'e', '0', '-', '_'), maxLength: 200 });
  const json = fc.jsonValue().map((value) => Buffer.from(JSON.stringify(value)).toString('base64url'));
  const pieces = token.split('.');
  const piece = fc.oneof(part, json, fc.constantFrom(...pieces));
  const texts = fc.tuple(piece, piece, piece).map((three) => three.join('.'));
  await fc.assert(
    fc.property(texts, async (text) => {
      expect(await reasonOf(text)).toBe(text === token ? 'ada' : 'token_unknown');
    }),
    { numRuns: caseCount(2_000) },
  );
});
