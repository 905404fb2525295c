/** The requests to an OIDC issuer: discovery, and the authorization code flow with PKCE. */
import { readFile } from 'node:fs/promises';
import { isSameIssuer } from '@ringwatch/access/internal';
import { Fault, type Clock } from '@ringwatch/kernel';
import { decodeText } from '@ringwatch/kernel/internal/text';
import type { OidcGrant } from '@ringwatch/service/internal';
import * as oidc from 'openid-client';

export interface OidcClientOptions {
  readonly issuer: string;
  readonly clientId: string;
  readonly secretFile: string | undefined;
  readonly scopes: readonly string[] | undefined;
  readonly redirectUri: string;
  readonly clock: Clock;
}

/** The random values that tie the issuer's response to the browser that started the sign-in. */
export interface Challenge {
  readonly state: string;
  readonly nonce: string;
  readonly verifier: string;
}

const TIMEOUT_SECONDS = 10;
/** How long the issuer's metadata and the client secret are cached, and how long a failure is. */
const CACHED_MS = 60_000;
const RETRY_MS = 1_000;
const SKEW_SECONDS = 60;

export class OidcClient {
  #cached: { readonly configuration: Promise<oidc.Configuration>; untilMs: number } | undefined;

  constructor(private readonly options: OidcClientOptions) {}

  /** @param claim the role claim. Dex and Okta send `groups` only for the scope of that name. */
  async authorize(claim: string): Promise<{ readonly url: URL; readonly challenge: Challenge }> {
    const configuration = await this.#configuration();
    // Keycloak rejects a request with an unknown scope.
    const { scopes_supported: supported = ['profile', 'email'] } = configuration.serverMetadata();
    const scopes =
      this.options.scopes ?? ['profile', 'email', claim].filter((one) => supported.includes(one));
    const [state, nonce, verifier] = [oidc.randomState(), oidc.randomNonce(), oidc.randomPKCECodeVerifier()];
    const url = oidc.buildAuthorizationUrl(configuration, {
      redirect_uri: this.options.redirectUri,
      scope: [...new Set(['openid', ...scopes])].join(' '),
      state,
      nonce,
      code_challenge: await oidc.calculatePKCECodeChallenge(verifier),
      code_challenge_method: 'S256',
    });
    return { url, challenge: { state, nonce, verifier } };
  }

  /** Redeems the code in the callback's query. The caller verifies the ID token's signature. */
  async redeem(query: URLSearchParams, { state, nonce, verifier }: Challenge): Promise<OidcGrant> {
    const { redirectUri, clientId } = this.options;
    const configuration = await this.#configuration();
    const url = new URL(`${redirectUri}?${query.toString()}`);
    const checks = { expectedState: state, expectedNonce: nonce, pkceCodeVerifier: verifier };
    const tokens = await oidc.authorizationCodeGrant(configuration, url, checks);
    const hasUserInfo = configuration.serverMetadata().userinfo_endpoint !== undefined;
    return {
      clientId,
      idToken: tokens.id_token ?? '',
      accessToken: tokens.access_token,
      userInfo: async (sub) =>
        hasUserInfo ? oidc.fetchUserInfo(configuration, tokens.access_token, sub) : {},
    };
  }

  #configuration(): Promise<oidc.Configuration> {
    const { clock } = this.options;
    if (this.#cached !== undefined && clock.monotonicMs() < this.#cached.untilMs)
      return this.#cached.configuration;
    const cached = { configuration: this.#discover(), untilMs: clock.monotonicMs() + CACHED_MS };
    cached.configuration.catch(() => (cached.untilMs = clock.monotonicMs() + RETRY_MS));
    this.#cached = cached;
    return cached.configuration;
  }

  async #discover(): Promise<oidc.Configuration> {
    const { issuer, clientId, secretFile } = this.options;
    const secret = secretFile === undefined ? undefined : await readSecret(secretFile);
    // With the document's own URL, the library leaves the comparison of the issuer's name to the caller.
    const url = new URL(`${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`);
    const configuration = await oidc.discovery(
      url,
      clientId,
      { [oidc.clockTolerance]: SKEW_SECONDS },
      secret === undefined ? oidc.None() : secretAuthentication(secret),
      // The flag allows http only on loopback.
      { timeout: TIMEOUT_SECONDS, execute: url.protocol === 'http:' ? [oidc.allowInsecureRequests] : [] },
    );
    const { issuer: found } = configuration.serverMetadata();
    if (isSameIssuer(found, issuer)) return configuration;
    const detail = `the issuer calls itself ${found}; use that name in --oidc-issuer and in the access rules`;
    throw new Fault('failed_precondition', detail, { reason: 'sign_in_failed' });
  }
}

/** @throws {Fault} `failed_precondition` if the file is unreadable or empty. */
export async function readSecret(path: string): Promise<string> {
  const bytes = await readFile(path).catch(() => undefined);
  const secret = bytes === undefined ? '' : decodeText(bytes, { source: path }).trim();
  if (secret !== '') return secret;
  const detail = 'the file of --oidc-client-secret-file is missing, unreadable or empty';
  throw new Fault('failed_precondition', detail, { reason: 'sign_in_failed' });
}

/** Prefers the request body, because issuers disagree on how a secret is escaped in HTTP Basic. */
function secretAuthentication(secret: string): oidc.ClientAuth {
  return (server, ...rest) => {
    const hasPost = server.token_endpoint_auth_methods_supported?.includes('client_secret_post') === true;
    return (hasPost ? oidc.ClientSecretPost : oidc.ClientSecretBasic)(secret)(server, ...rest);
  };
}
