/** Tokens in the shapes that the documentation of Keycloak, Entra ID, Auth0 and Dex describes. */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { IssuerRule, OidcGrant } from '@ringwatch/access';
import { FakeClock, MemoryLogger } from '@ringwatch/kernel/fake';
import { exportJWK, generateKeyPair, SignJWT, type JWTPayload } from 'jose';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { Access } from './access.ts';
import { Metrics } from './metrics.ts';
import { Readiness } from './readiness.ts';
import { Sessions } from './sessions.ts';

const ISSUER = 'https://id.example';
const APP = randomUUID();
const { privateKey, publicKey } = await generateKeyPair('RS256');
const jwk = await exportJWK(publicKey);
const issuer = { kid: 'first', isMoved: false };
const server = createServer((_request, response) => {
  // Entra ID's keys have no `alg`, and Keycloak also publishes an encryption key.
  const keys = [
    { ...jwk, kid: 'other', use: 'enc', alg: 'RSA-OAEP' },
    { ...jwk, kid: issuer.kid, use: 'sig', x5t: issuer.kid, issuer: ISSUER },
  ];
  if (issuer.isMoved) response.writeHead(302, { location: '/moved' }).end();
  else response.end(JSON.stringify({ keys }));
});
await once(server.listen(0, '127.0.0.1'), 'listening');
afterAll(() => void server.close());

function open(rule: Partial<IssuerRule> = {}) {
  const path = join(mkdtempSync(join(tmpdir(), 'ringwatch-issuers-')), 'access.json');
  const keys = `http://127.0.0.1:${(server.address() as AddressInfo).port}/keys`;
  const write = (changed: Partial<IssuerRule>): void => {
    const issuers = { [ISSUER]: { audience: 'ringwatch', keys, roles: { ops: 'r', 4711: 'r' }, ...changed } };
    writeFileSync(path, JSON.stringify({ version: 1, roles: { r: ['read'] }, tokens: {}, issuers }));
  };
  write(rule);
  const parts = { clock: new FakeClock(), logger: new MemoryLogger(), readiness: new Readiness() };
  const lifecycle = {
    on: (_stage: string, _name: string, end: () => unknown) => onTestFinished(() => void end()),
  };
  const access = new Access(path, { ...parts, metrics: new Metrics('test'), lifecycle });
  const iat = Math.floor(parts.clock.nowMs() / 1_000);
  const sign = (claims: JWTPayload): Promise<string> =>
    new SignJWT({ iss: ISSUER, aud: 'ringwatch', sub: 'user', iat, exp: iat + 600, ...claims })
      .setProtectedHeader({ alg: 'RS256', kid: issuer.kid })
      .sign(privateKey);
  const outcomeOf = async (claims: JWTPayload): Promise<string> => {
    const headers = { authorization: `Bearer ${await sign(claims)}` };
    await new Promise<void>((resolve) => access.prepare(headers, resolve));
    return access.refusal(headers, 'read')?.detail ?? 'accepted';
  };
  return { ...parts, access, path, write, sign, outcomeOf };
}

test.each<[string, Partial<IssuerRule>, JWTPayload]>([
  [
    'Keycloak realm roles',
    { claim: 'realm_access.roles' },
    { aud: ['account', 'ringwatch'], realm_access: { roles: ['ops'] } },
  ],
  [
    'Keycloak client roles',
    { claim: 'resource_access.my.app.roles' },
    { resource_access: { my: {}, 'my.app': { roles: ['ops'] } } },
  ],
  ['Keycloak scopes', { claim: 'scope' }, { scope: 'openid ops' }],
  ['Entra ID scopes', { claim: 'scp', audience: APP }, { aud: `api://${APP}`, scp: 'User.Read ops' }],
  ['Entra ID app roles', { audience: `api://${APP}` }, { aud: APP, roles: ['ops'] }],
  [
    '200 Entra ID groups',
    { claim: 'groups' },
    { groups: [...Array.from({ length: 199 }, () => randomUUID()), 'ops'] },
  ],
  [
    'a namespaced Auth0 claim',
    { claim: 'https://app.example/roles' },
    { iss: `${ISSUER}/`, 'https://app.example/roles': ['ops'] },
  ],
  [
    'a Dex connector',
    { claim: 'federated_claims.connector_id' },
    { federated_claims: { connector_id: 'ops' } },
  ],
  ['a numeric group', { claim: 'groups' }, { groups: [4711] }],
])('a token with %s is accepted', async (_title, rule, claims) => {
  expect(await open(rule).outcomeOf(claims)).toBe('accepted');
});

test.each<[Partial<IssuerRule>, JWTPayload, string]>([
  [{ claim: 'groups' }, { groups: 'former ops' }, 'no value that maps to a role'],
  [{ claim: 'constructor.name', roles: { Object: 'r' } }, {}, 'no value that maps to a role'],
  [{ claim: 'groups' }, { _claim_names: { groups: 'src1' } }, 'as too large; use app roles'],
  [{}, { roles: 'ops', aud: 'api://ringwatch' }, 'invalid claim: aud'],
  [{}, { roles: 'ops', iss: `${ISSUER}/other` }, 'issuer of the token is not known'],
])('the rule %j refuses %j', async (rule, claims, detail) => {
  expect(await open(rule).outcomeOf(claims)).toContain(detail);
});

test('a token with a new key is accepted 5 s after a rotation, even if it was refused before', async () => {
  vi.useFakeTimers({ toFake: ['Date'] });
  onTestFinished(() => void vi.useRealTimers());
  const { outcomeOf, clock } = open();
  expect(await outcomeOf({ roles: 'ops' })).toBe('accepted');
  issuer.kid = 'second';
  expect(await outcomeOf({ roles: 'ops' })).toContain('not signed');
  vi.setSystemTime(Date.now() + 5_001);
  await clock.advance(5_001);
  expect(await outcomeOf({ roles: 'ops' })).toBe('accepted');
});

test('a key set behind a redirect is logged once and degrades readiness until it is fetched', async () => {
  const { outcomeOf, clock, logger, readiness } = open();
  issuer.isMoved = true;
  onTestFinished(() => void (issuer.isMoved = false));
  for (let i = 0; i < 3; i++) {
    expect(await outcomeOf({ roles: 'ops' })).toContain('cannot fetch the key set');
    await clock.advance(1_000);
  }
  expect(JSON.stringify(logger.lines).match(/HTTP 302 and redirects to \/moved/g)).toHaveLength(1);
  expect(readiness.report().checks['access']).toMatchObject({ state: 'degraded' });
  issuer.isMoved = false;
  expect(await outcomeOf({ roles: 'ops' })).toBe('accepted');
  expect(readiness.report().checks['access']).toMatchObject({ state: 'ok' });
});

test('sign-in finds roles in the access token or UserInfo, and the session follows the rules', async () => {
  const { access, sign, path, clock, logger, write } = open();
  access.useSessions(await Sessions.open(`${path}.keys`, clock, logger));
  const idToken = await sign({ aud: 'dashboard', preferred_username: 'operator' });
  const signIn = async (more: Partial<OidcGrant>): Promise<{ cookie: string }> => {
    const grant = {
      clientId: 'dashboard',
      idToken,
      accessToken: 'opaque',
      userInfo: async () => ({}),
      ...more,
    };
    return { cookie: (await access.signInAccount(ISSUER, grant)).split(';', 1)[0] ?? '' };
  };
  const userInfo = async (): Promise<object> => ({ roles: ['ops'] });
  await expect(signIn({ accessToken: await sign({ sub: 'other', roles: 'ops' }) })).rejects.toThrow(
    'no value',
  );
  await expect(signIn({ userInfo, clientId: 'other' })).rejects.toThrow('aud');
  await expect(signIn({ userInfo, idToken: `${idToken.slice(0, -8)}AAAAAAAA` })).rejects.toThrow(
    'not signed',
  );
  expect(access.identify(await signIn({ userInfo })).role).toBe('r');
  const session = await signIn({ accessToken: await sign({ aud: 'account', roles: 'ops' }) });
  expect(access.identify(session)).toMatchObject({ name: 'operator', role: 'r' });
  write({ roles: { others: 'r' } });
  const reason = async (): Promise<string | undefined> => {
    await clock.advance(1_000);
    return access.refusal(session, 'read')?.reason;
  };
  await expect.poll(reason, { timeout: 15_000 }).toBe('session_ended');
});
