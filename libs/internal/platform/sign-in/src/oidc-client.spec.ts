import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, onTestFinished, test } from 'vitest';
import { OidcClient } from './oidc-client.ts';
import { AUTH_METHODS, type AuthMethod } from './auth-methods.ts';
import { explainFailure } from './sign-in-errors.ts';

const [BASIC, POST] = AUTH_METHODS;
const CHALLENGE = { state: 's', nonce: 'n', verifier: 'v' };

function idTokenOf(iss: string): string {
  const iat = Math.floor(Date.now() / 1_000);
  const claims = { iss, aud: 'page', sub: 'user', nonce: CHALLENGE.nonce, iat, exp: iat + 600 };
  const parts = [{ alg: 'RS256' }, claims, 'signature'];
  return parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
}

/** Starts an issuer that enforces the registered method. */
async function open(registered: AuthMethod, listed: readonly AuthMethod[], authMethod?: AuthMethod) {
  const attempts: AuthMethod[] = [];
  const server = createServer(({ url, headers }, response) => {
    const respond = (status: number, body: object): void => {
      response.writeHead(status, { 'content-type': 'application/json', connection: 'close' });
      response.end(JSON.stringify(body));
    };
    const metadata = { token_endpoint: `${issuer}/token`, token_endpoint_auth_methods_supported: listed };
    if (url !== '/token') return respond(200, { issuer, ...metadata });
    attempts.push(headers.authorization === undefined ? POST : BASIC);
    if (attempts.at(-1) !== registered) return respond(401, { error: 'invalid_client' });
    respond(200, { access_token: 'a', token_type: 'bearer', id_token: idTokenOf(issuer) });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const issuer: string = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const secretFile = join(mkdtempSync(join(tmpdir(), 'ringwatch-oidc-')), 'secret');
  writeFileSync(secretFile, 'secret');
  const client = new OidcClient({
    issuer,
    clientId: 'page',
    secretFile,
    authMethod,
    scopes: [],
    redirectUri: `${issuer}/callback`,
    clock: new FakeClock(),
  });
  return { attempts, signIn: () => client.redeem(new URLSearchParams('code=c&state=s'), CHALLENGE) };
}

test.each([
  [BASIC, AUTH_METHODS, [BASIC, BASIC]],
  [POST, AUTH_METHODS, [BASIC, POST, POST]],
  [POST, [POST], [POST, POST]],
  [BASIC, [], [BASIC, BASIC]],
])('a client of %s signs in at an issuer that lists %j', async (registered, listed, expected) => {
  const { attempts, signIn } = await open(registered, listed);
  await signIn();
  await signIn();
  expect(attempts).toEqual(expected);
});

test('only the configured method is used, and its rejection names the flag', async () => {
  const { attempts, signIn } = await open(BASIC, AUTH_METHODS, POST);
  expect(await signIn().catch(explainFailure)).toContain('--oidc-auth-method');
  expect(attempts).toEqual([POST]);
});
