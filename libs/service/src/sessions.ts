/**
 * Browser sessions. An HttpOnly, same-site cookie replaces the token, so that scripts cannot read it and
 * other sites cannot use it.
 *
 * 1. The cookie is sealed ({@link SessionKeys}), and every process with the same keys accepts it.
 * 2. Signing out revokes a session in this process until it restarts. Other processes accept the session
 *    until it expires or its token's generation is incremented.
 *
 * Tested by sessions.spec.ts.
 */
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import {
  NONCE_BYTES,
  SESSION_KEY_BYTES,
  SessionKeys,
  formatSessionKeys,
  type Session,
} from '@ringwatch/access';
import type { Clock, Logger } from '@ringwatch/kernel';
import { FollowedFiles, replaceFile } from '@ringwatch/kernel/system';

const COOKIE = '__Host-ringwatch';
const LIFETIME_SECONDS = 12 * 3_600;
/** Maximum revoked, unexpired sessions per token. Beyond it, all sessions of that token are revoked. */
const ENDED_MAX = 100;

export class Sessions {
  readonly #keys: FollowedFiles<SessionKeys>;
  readonly #clock: Clock;
  /** Revoked sessions: token id → session id → expiry, Unix milliseconds. */
  readonly #ended = new Map<string, Map<string, number>>();
  /** By token id: sessions that expire at or before this time are revoked, Unix milliseconds. */
  readonly #allEnded = new Map<string, number>();

  private constructor(path: string, clock: Clock, logger: Logger) {
    const parse = ([text = '']: readonly string[]): SessionKeys => SessionKeys.parse(text);
    this.#keys = new FollowedFiles({ paths: [path], parse, clock, logger });
    this.#clock = clock;
  }

  /** @param path the key file, which is created if missing. @throws {Fault} if the keys are unusable. */
  static async open(path: string, clock: Clock, logger: Logger): Promise<Sessions> {
    if (!existsSync(path))
      await replaceFile(path, formatSessionKeys(randomBytes(6), randomBytes(SESSION_KEY_BYTES)));
    return new Sessions(path, clock, logger);
  }

  /** Starts a session for an authenticated token and returns the `Set-Cookie` value. */
  begin({ tokenId, generation }: Pick<Session, 'tokenId' | 'generation'>): string {
    const expiresAtMs = this.#clock.nowMs() + LIFETIME_SECONDS * 1_000;
    const session = { id: randomBytes(9).toString('base64url'), tokenId, generation, expiresAtMs };
    return cookie(this.#keys.current.seal(session, randomBytes(NONCE_BYTES)), LIFETIME_SECONDS);
  }

  /** Returns the session in a `Cookie` header, unless it has been revoked. */
  in(cookies: string | undefined): Session | undefined {
    const sealed = sealedIn(cookies);
    const session = sealed === undefined ? undefined : this.#keys.current.open(sealed);
    return session === undefined || this.#hasEnded(session) ? undefined : session;
  }

  /** Revokes the session and returns the `Set-Cookie` value that clears it. */
  end(cookies: string | undefined): string {
    const session = this.in(cookies);
    if (session !== undefined) this.#end(session);
    return cookie('', 0);
  }

  #hasEnded({ id, tokenId, expiresAtMs }: Session): boolean {
    return this.#ended.get(tokenId)?.has(id) === true || expiresAtMs <= (this.#allEnded.get(tokenId) ?? 0);
  }

  #end({ id, tokenId, expiresAtMs }: Session): void {
    const nowMs = this.#clock.nowMs();
    const ended = this.#ended.get(tokenId) ?? new Map<string, number>();
    this.#ended.set(tokenId, ended.set(id, expiresAtMs));
    for (const [other, untilMs] of ended) if (untilMs <= nowMs) ended.delete(other);
    if (ended.size <= ENDED_MAX) return;
    this.#ended.delete(tokenId);
    this.#allEnded.set(tokenId, nowMs + LIFETIME_SECONDS * 1_000);
  }

  close(): void {
    this.#keys.close();
  }
}

function cookie(value: string, seconds: number): string {
  return `${COOKIE}=${value}; Path=/; Secure; HttpOnly; SameSite=Strict; Max-Age=${seconds}`;
}

function sealedIn(cookies = ''): string | undefined {
  for (const part of cookies.split(';')) {
    const [name, value] = part.trim().split('=', 2);
    if (name === COOKIE) return value;
  }
  return undefined;
}
