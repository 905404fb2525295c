/**
 * Signs a browser in at an OIDC issuer.
 *
 * 1. The state of a sign-in is a sealed cookie, so any gateway with the same session keys can finish it.
 * 2. The browser returns only to a URL below the public URL.
 * 3. A failure also returns to the dashboard, which reads the explanation from that cookie.
 *
 * Tested by apps/e2e/src/access/sign-in.e2e.spec.ts.
 */
import { DEFAULT_CLAIM, type IssuerRule, type OidcGrant } from '@ringwatch/access';
import { Fault, type Clock, type Logger } from '@ringwatch/kernel';
import type { Challenge, OidcClient } from './oidc-client.ts';
import { causeOf, explainFailure } from './sign-in-errors.ts';

export interface OidcSignInOptions {
  readonly issuer: string;
  /** Ends with a slash. */
  readonly publicUrl: string;
  readonly client: OidcClient;
  readonly access: {
    issuer(name: string): readonly [string, IssuerRule];
    /** Verifies the grant, and returns the session's `Set-Cookie` value. */
    signInAccount(issuer: string, grant: OidcGrant, address?: string): Promise<string>;
  };
  /** Seals and opens the sign-in cookie. */
  readonly sessions: {
    signInCookie(state: object, seconds: number): string;
    signInState(cookies: string | undefined): object | undefined;
  };
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface Redirect {
  readonly location: string;
  /** `Set-Cookie` values. */
  readonly cookies: string[];
}

/** The content of the sign-in cookie: a sign-in that is in progress, or the reason why it failed. */
interface SignInState {
  readonly pending?: Challenge & { readonly returnUrl: string };
  readonly error?: string;
}

export const OIDC_PATH = 'api/v1/session/oidc';
const PENDING_SECONDS = 15 * 60;
const ERROR_SECONDS = 60;
/** These two limits keep the cookie within 4,096 bytes. */
const RETURN_URL_CHARS_MAX = 2_000;
const ERROR_CHARS_MAX = 500;
const IN_FLIGHT_MAX = 64;
/** Anyone can cause a failure, so the log rate is limited. */
const LOG_INTERVAL_MS = 1_000;
const NOT_PENDING = 'it took more than 15 minutes, or was started in another tab or browser; sign in again';

export class OidcSignIn {
  #inFlight = 0;
  #loggedAtMs = Number.NEGATIVE_INFINITY;

  constructor(private readonly options: OidcSignInOptions) {}

  /** Returns the URL that starts a sign-in, and why this browser's last sign-in failed. */
  describe(cookies: string | undefined): { readonly url: string; readonly error: string | null } {
    return {
      url: `${this.options.publicUrl}${OIDC_PATH}/start`,
      error: this.#stateIn(cookies).error ?? null,
    };
  }

  /** @param returnPath the dashboard's path and query, without the path prefix. */
  async start(returnPath: string): Promise<Redirect> {
    const { publicUrl, client, access, sessions, issuer } = this.options;
    const returnUrl = resolveReturnUrl(publicUrl, returnPath);
    try {
      const [, { claim = DEFAULT_CLAIM }] = access.issuer(issuer);
      const { url, challenge } = await client.authorize(claim);
      const state: SignInState = { pending: { ...challenge, returnUrl } };
      return { location: url.href, cookies: [sessions.signInCookie(state, PENDING_SECONDS)] };
    } catch (error) {
      return this.#fail(error, returnUrl);
    }
  }

  /** Handles the issuer's redirect. @param address the client's address, for the log. */
  async finish(query: URLSearchParams, cookies: string | undefined, address?: string): Promise<Redirect> {
    const { publicUrl, client, access, sessions, issuer } = this.options;
    const { pending } = this.#stateIn(cookies);
    if (pending === undefined || pending.state !== query.get('state'))
      return this.#fail(new Fault('unauthenticated', NOT_PENDING), publicUrl);
    if (this.#inFlight >= IN_FLIGHT_MAX) {
      const detail = `${IN_FLIGHT_MAX} sign-ins are in flight, which is the limit; sign in again`;
      return this.#fail(new Fault('resource_exhausted', detail), pending.returnUrl);
    }
    this.#inFlight++;
    try {
      const session = await access.signInAccount(issuer, await client.redeem(query, pending), address);
      return { location: pending.returnUrl, cookies: [session, sessions.signInCookie({}, 0)] };
    } catch (error) {
      return this.#fail(error, pending.returnUrl);
    } finally {
      this.#inFlight--;
    }
  }

  #stateIn(cookies: string | undefined): SignInState {
    return this.options.sessions.signInState(cookies) ?? {};
  }

  #fail(error: unknown, location: string): Redirect {
    const { clock, logger, sessions, issuer } = this.options;
    if (clock.monotonicMs() - this.#loggedAtMs >= LOG_INTERVAL_MS) {
      this.#loggedAtMs = clock.monotonicMs();
      logger.warn({ issuer, cause: causeOf(error).slice(0, ERROR_CHARS_MAX) }, 'OIDC sign-in failed');
    }
    const state: SignInState = { error: explainFailure(error).slice(0, ERROR_CHARS_MAX) };
    return { location, cookies: [sessions.signInCookie(state, ERROR_SECONDS)] };
  }
}

/** Returns the URL of a dashboard path. Any path that would leave the dashboard yields its start page. */
export function resolveReturnUrl(publicUrl: string, path: string): string {
  if (!path.startsWith('/')) return publicUrl;
  const { href } = new URL(`${publicUrl}${path.slice(1)}`);
  const isView = href.startsWith(publicUrl) && !/^(\/|api\/)/.test(href.slice(publicUrl.length));
  return isView && JSON.stringify(href).length <= RETURN_URL_CHARS_MAX ? href : publicUrl;
}
