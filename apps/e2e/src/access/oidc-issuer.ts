/** A real OIDC provider on loopback. An account's name is also its only group. */
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Provider, type ClientMetadata } from 'oidc-provider';

export interface OidcIssuer {
  /** On `localhost`, which for a browser is another site than `127.0.0.1`. */
  readonly url: string;
  close(): void;
}

export async function openOidcIssuer(client: ClientMetadata): Promise<OidcIssuer> {
  const server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://localhost:${(server.address() as AddressInfo).port}`;
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2_048 });
  const provider = new Provider(url, {
    clients: [client],
    jwks: { keys: [privateKey.export({ format: 'jwk' })] },
    cookies: { keys: [randomUUID()] },
    ttl: { Interaction: 600, Session: 600, Grant: 600, AccessToken: 600, IdToken: 600 },
    pkce: { required: () => true },
    claims: { profile: ['preferred_username'], groups: ['groups'] },
    findAccount: (_context, sub) => ({
      accountId: sub,
      claims: () => ({ sub, preferred_username: `${sub}-user`, groups: [sub] }),
    }),
  });
  const handle = provider.callback();
  server.on('request', (request, response) => {
    // The provider's development pages would load a font from the internet.
    response.setHeader('content-security-policy', "default-src 'unsafe-inline'");
    void handle(request, response);
  });
  return { url, close: () => server.close().closeAllConnections() };
}
