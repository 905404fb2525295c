/**
 * Browser sessions. An HttpOnly, same-site cookie replaces the token, so that scripts cannot read it and
 * other sites cannot use it.
 *
 * 1. The cookie is sealed ({@link SessionKeys}), and every process with the same keys accepts it.
 * 2. Signing out adds the session to a list, which sign-out-exchange.ts replicates to other processes.
 *
 * Tested by sessions.spec.ts.
 */
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import {
  formatSessionKeys,
  NONCE_BYTES,
  SESSION_KEY_BYTES,
  SESSION_LIFETIME_MS,
  SessionKeys,
  SignOuts,
  type Session,
} from '@ringwatch/access';
import type { Clock, Logger } from '@ringwatch/kernel';
import { PolledFiles, replaceFile } from '@ringwatch/kernel/system';

const COOKIE = '__Host-ringwatch';
const SIGN_IN_COOKIE = '__Host-ringwatch-sign-in';

export class Sessions {
  readonly #keys: PolledFiles<SessionKeys>;
  readonly #clock: Clock;
  /** The revoked sessions. */
  readonly signOuts = new SignOuts();

  private constructor(path: string, clock: Clock, logger: Logger) {
    const parse = ([text = '']: readonly string[]): SessionKeys => SessionKeys.parse(text);
    this.#keys = new PolledFiles({ paths: [path], parse, clock, logger });
    this.#clock = clock;
  }

  /** @param path the key file, which is created if missing. @throws {Fault} if the keys are unusable. */
  static async open(path: string, clock: Clock, logger: Logger): Promise<Sessions> {
    if (!existsSync(path))
      await replaceFile(path, formatSessionKeys(randomBytes(6), randomBytes(SESSION_KEY_BYTES)));
    return new Sessions(path, clock, logger);
  }

  /** Starts a session for an authenticated token or account and returns the `Set-Cookie` value. */
  begin(client: Pick<Session, 'tokenId' | 'generation' | 'account'>): string {
    const expiresAtMs = this.#clock.nowMs() + SESSION_LIFETIME_MS;
    const session = { ...client, id: randomBytes(9).toString('base64url'), expiresAtMs };
    const sealed = this.#keys.current.seal(session, randomBytes(NONCE_BYTES));
    return cookie(COOKIE, sealed, SESSION_LIFETIME_MS / 1_000);
  }

  /** Returns the session in a `Cookie` header, unless it has been revoked. */
  in(cookies: string | undefined): Session | undefined {
    const sealed = sealedIn(COOKIE, cookies);
    const session = sealed === undefined ? undefined : this.#keys.current.open(sealed);
    return session === undefined || this.signOuts.has(session) ? undefined : session;
  }

  /** Revokes the session and returns the `Set-Cookie` value that clears it. */
  end(cookies: string | undefined): string {
    const session = this.in(cookies);
    if (session !== undefined) {
      const { tokenId, id: sessionId, expiresAtMs } = session;
      this.signOuts.merge([{ tokenId, sessionId, expiresAtMs }], this.#clock.nowMs());
    }
    return cookie(COOKIE, '', 0);
  }

  /** Returns a `Set-Cookie` value that holds the state of an OIDC sign-in. Zero seconds clear it. */
  signInCookie(state: object, seconds: number): string {
    const text = JSON.stringify([this.#clock.nowMs() + seconds * 1_000, state]);
    const sealed = this.#keys.current.sealText(SIGN_IN_COOKIE, text, randomBytes(NONCE_BYTES));
    // Browsers do not send a Strict cookie with the redirect from the issuer's site.
    return cookie(SIGN_IN_COOKIE, sealed, seconds, 'Lax');
  }

  /** Returns the unexpired state of {@link signInCookie} in a `Cookie` header. */
  signInState(cookies: string | undefined): object | undefined {
    const text = this.#keys.current.openText(SIGN_IN_COOKIE, sealedIn(SIGN_IN_COOKIE, cookies) ?? '');
    if (text === undefined) return undefined;
    const [expiresAtMs, state] = JSON.parse(text) as [number, object];
    return this.#clock.nowMs() < expiresAtMs ? state : undefined;
  }

  close(): void {
    this.#keys.close();
  }
}

function cookie(name: string, value: string, seconds: number, sameSite = 'Strict'): string {
  return `${name}=${value}; Path=/; Secure; HttpOnly; SameSite=${sameSite}; Max-Age=${seconds}`;
}

function sealedIn(wanted: string, cookies = ''): string | undefined {
  for (const part of cookies.split(';')) {
    const [name, value] = part.trim().split('=', 2);
    if (name === wanted) return value;
  }
  return undefined;
}
