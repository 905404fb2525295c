/**
 * The sessions that were signed out and have not expired. Processes merge their lists in any order.
 *
 * 1. A signed-out session stays ended until it expires, whatever is merged later.
 * 2. The list is bounded. Beyond a limit, a cutoff replaces the oldest entries and also ends the other
 *    sessions that are as old: those of one token, or at the total limit, those of all tokens.
 *
 * Tested by sign-outs.spec.ts.
 */
import { hash } from 'node:crypto';
import type { Session } from './session-keys.ts';

/** One ended session, or a cutoff that ends all sessions that expire at or before `expiresAtMs`. */
export interface SignOut {
  /** Empty in the cutoff for all tokens. */
  readonly tokenId: string;
  /** Empty in a cutoff. */
  readonly sessionId: string;
  readonly expiresAtMs: number;
}

export const SESSION_LIFETIME_MS = 12 * 3_600_000;
export const SIGN_OUTS_PER_TOKEN_MAX = 100;
export const SIGN_OUTS_MAX = 10_000;
/** Tolerated clock skew between the processes that share a list. */
const SKEW_MS = 3_600_000;
const ID = /^[\w-]{0,32}$/;

export class SignOuts {
  #entries = new Map<string, SignOut>();
  #digest = '';

  /** Equal for equal lists, and empty for an empty list. */
  get digest(): string {
    return this.#digest;
  }

  /** Ordered by expiry, latest first. */
  get entries(): SignOut[] {
    return [...this.#entries.values()];
  }

  has({ id, tokenId, expiresAtMs }: Session): boolean {
    return this.#entries.has(keyOf(tokenId, id)) || expiresAtMs <= cutoffOf(this.#entries, tokenId);
  }

  /** Adds the valid entries of `added` and drops expired entries. */
  merge(added: readonly SignOut[], nowMs: number): void {
    const isCurrent = ({ expiresAtMs }: SignOut): boolean => expiresAtMs + SKEW_MS > nowMs;
    const all = [...this.#entries.values(), ...added.filter((entry) => isValid(entry, nowMs))];
    if (added.length === 0 && all.every(isCurrent)) return;
    this.#entries = compact(all.filter(isCurrent).sort(latestFirst));
    this.#digest = this.#entries.size === 0 ? '' : hash('sha256', JSON.stringify(this.entries), 'base64');
  }
}

/** A cutoff in the far future would lock users out, so no entry may outlive a new session. */
function isValid({ tokenId, sessionId, expiresAtMs }: SignOut, nowMs: number): boolean {
  const hasIds = ID.test(tokenId) && ID.test(sessionId) && (tokenId !== '' || sessionId === '');
  return hasIds && expiresAtMs <= nowMs + SESSION_LIFETIME_MS + SKEW_MS;
}

/** Drops duplicates and entries that a cutoff covers, and applies the limits. */
function compact(sorted: readonly SignOut[]): Map<string, SignOut> {
  const kept = new Map<string, SignOut>();
  const counts = new Map<string, number>();
  for (const { tokenId, sessionId, expiresAtMs } of sorted) {
    if (kept.has(keyOf(tokenId, sessionId)) || expiresAtMs <= cutoffOf(kept, tokenId)) continue;
    const count = counts.get(tokenId) ?? 0;
    counts.set(tokenId, count + 1);
    const isFull = kept.size >= SIGN_OUTS_MAX;
    const entry = {
      tokenId: isFull ? '' : tokenId,
      sessionId: isFull || count >= SIGN_OUTS_PER_TOKEN_MAX ? '' : sessionId,
      expiresAtMs,
    };
    kept.set(keyOf(entry.tokenId, entry.sessionId), entry);
  }
  return kept;
}

function cutoffOf(entries: ReadonlyMap<string, SignOut>, tokenId: string): number {
  const expiryOf = (id: string): number => entries.get(keyOf(id, ''))?.expiresAtMs ?? 0;
  return Math.max(expiryOf(''), expiryOf(tokenId));
}

/** A total order, so that equal lists have equal digests. A cutoff precedes the entries that it covers. */
function latestFirst(a: SignOut, b: SignOut): number {
  if (a.expiresAtMs !== b.expiresAtMs) return b.expiresAtMs - a.expiresAtMs;
  return keyOf(a.tokenId, a.sessionId) < keyOf(b.tokenId, b.sessionId) ? -1 : 1;
}

function keyOf(tokenId: string, sessionId: string): string {
  return `${tokenId} ${sessionId}`;
}
