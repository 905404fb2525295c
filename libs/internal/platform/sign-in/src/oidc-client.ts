/** The requests to an OIDC issuer: discovery, and the authorization code flow with PKCE. */
import { readFile } from 'node:fs/promises';
import { isSameIssuer, type OidcGrant } from '@ringwatch/access';
import { Fault, type Clock } from '@ringwatch/kernel';
import { decodeText } from '@ringwatch/kernel/text';
import * as oidc from 'openid-client';
import { AUTH_METHODS, type AuthMethod } from './auth-methods.ts';

export interface OidcClientOptions {
  readonly issuer: string;
  readonly clientId: string;
  readonly secretFile: string | undefined;
  /** If undefined, the client tries the methods that the issuer lists. */
  readonly authMethod: AuthMethod | undefined;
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
  readonly #cached = new Map<
    AuthMethod,
    { readonly configuration: Promise<oidc.Configuration>; untilMs: number }
  >();
  /** The method to try first. */
  #method: AuthMethod;

  constructor(private readonly options: OidcClientOptions) {
    this.#method = options.authMethod ?? AUTH_METHODS[0];
  }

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
    const tokens = await this.#requestTokens(configuration.serverMetadata(), url, checks);
    const hasUserInfo = configuration.serverMetadata().userinfo_endpoint !== undefined;
    return {
      clientId,
      idToken: tokens.id_token ?? '',
      accessToken: tokens.access_token,
      userInfo: async (sub) =>
        hasUserInfo ? oidc.fetchUserInfo(configuration, tokens.access_token, sub) : {},
    };
  }

  /** Discovery lists the issuer's methods, but not the method that this client is registered for. */
  async #requestTokens(
    server: oidc.ServerMetadata,
    url: URL,
    checks: oidc.AuthorizationCodeGrantChecks,
  ): Promise<oidc.TokenEndpointResponse> {
    let rejection: unknown;
    for (const method of this.#methodsFor(server)) {
      // The choice outlasts a failure, because an issuer may invalidate the code at the first attempt.
      this.#method = method;
      const configuration = await this.#configuration();
      try {
        return await oidc.authorizationCodeGrant(configuration, url, checks);
      } catch (error) {
        if (!mayRejectMethod(error)) throw error;
        rejection = error;
      }
    }
    throw rejection;
  }

  #methodsFor(server: oidc.ServerMetadata): readonly AuthMethod[] {
    const { authMethod, secretFile } = this.options;
    if (authMethod !== undefined || secretFile === undefined) return [this.#method];
    const ordered = [...new Set([this.#method, ...AUTH_METHODS])];
    const listed = ordered.filter((method) => server.token_endpoint_auth_methods_supported?.includes(method));
    return listed.length > 0 ? listed : ordered;
  }

  #configuration(): Promise<oidc.Configuration> {
    const { clock } = this.options;
    const known = this.#cached.get(this.#method);
    if (known !== undefined && clock.monotonicMs() < known.untilMs) return known.configuration;
    const cached = { configuration: this.#discover(this.#method), untilMs: clock.monotonicMs() + CACHED_MS };
    cached.configuration.catch(() => (cached.untilMs = clock.monotonicMs() + RETRY_MS));
    this.#cached.set(this.#method, cached);
    return cached.configuration;
  }

  async #discover(method: AuthMethod): Promise<oidc.Configuration> {
    const { issuer, clientId, secretFile } = this.options;
    const secret = secretFile === undefined ? undefined : await readSecret(secretFile);
    // With the document's own URL, the library leaves the comparison of the issuer's name to the caller.
    const url = new URL(`${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`);
    const configuration = await oidc.discovery(
      url,
      clientId,
      { [oidc.clockTolerance]: SKEW_SECONDS },
      secret === undefined ? oidc.None() : secretAuthentication(method, secret),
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

function secretAuthentication(method: AuthMethod, secret: string): oidc.ClientAuth {
  return method === 'client_secret_post' ? oidc.ClientSecretPost(secret) : oidc.ClientSecretBasic(secret);
}

/** Issuers differ in how they reject a method, and in how they unescape a secret in HTTP Basic. */
function mayRejectMethod(error: unknown): boolean {
  if (error instanceof oidc.ResponseBodyError) return error.error !== 'invalid_grant';
  if (error instanceof oidc.ClientError) return error.cause instanceof Response && !error.cause.ok;
  return error instanceof oidc.WWWAuthenticateChallengeError;
}
