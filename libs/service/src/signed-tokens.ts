/**
 * Verifies JWTs (RFC 7519) against their issuer's key set, and caches the results.
 *
 * 1. Only public-key signatures are accepted, and only for the issuers and audiences in the rules.
 * 2. A valid token is verified again in the background after REVERIFY_MS. After STALE_MS the request waits
 *    for verification, so STALE_MS bounds the age of a cached result.
 * 3. While the key set is unreachable, a previously valid token stays valid until it expires.
 * 4. Valid and refused tokens have separate caches of CACHED_MAX entries, so refusals evict no valid token.
 * 5. The key set is fetched at most every 30 s for unknown key ids, and every second while it is unreachable.
 *
 * Tested by signed-tokens.spec.ts.
 */
import type { Claims, IssuerRule } from '@ringwatch/access';
import { hashSecret, SKEW_SECONDS } from '@ringwatch/access';
import { Fault, type Clock } from '@ringwatch/kernel';
import {
  createRemoteJWKSet,
  customFetch,
  decodeJwt,
  errors,
  jwtVerify,
  type JWTVerifyGetKey,
  type JWTVerifyOptions,
} from 'jose';
import { FifoMap } from 'toad-cache';
import { fetchKeySet } from './key-set-fetch.ts';

const ALGORITHMS = ['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512', 'ES256', 'ES384', 'ES512', 'EdDSA'];
const REVERIFY_MS = 60_000;
const STALE_MS = 2 * REVERIFY_MS;
const RETRY_MS = 1_000;
const CACHED_MAX = 10_000;
const KEYS_TIMEOUT_MS = 3_000;

interface Outcome {
  readonly result: Claims | Fault;
  readonly atMs: number;
}

export class SignedTokens {
  readonly #clock: Clock;
  /** Keyed by token hash. */
  readonly #valid = new FifoMap<Outcome>(CACHED_MAX);
  readonly #refused = new FifoMap<Outcome>(CACHED_MAX);
  /** Verifications in flight under the current rules. A rule change replaces the map. */
  #pending = new Map<string, Promise<void>>();
  /** Key sets by URL. */
  readonly #keys = new Map<string, JWTVerifyGetKey>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Verifies a token for {@link claimsOf}. Returns undefined if a cached result can be used. */
  check(token: string, issuers: ReadonlyMap<string, IssuerRule>): Promise<void> | undefined {
    const key = hashSecret(token).toString('base64');
    const { result, atMs } = this.#cached(key) ?? { result: undefined, atMs: Number.NEGATIVE_INFINITY };
    const ageMs = this.#clock.monotonicMs() - atMs;
    if (ageMs < REVERIFY_MS) return undefined;
    const pending = this.#pending.get(key) ?? this.#verifyAndCache(key, token, issuers);
    this.#pending.set(key, pending);
    const isValid = result !== undefined && !(result instanceof Fault) && ageMs < STALE_MS;
    return isValid ? undefined : pending;
  }

  /** Discards all results, after a rule change. */
  forget(): void {
    this.#valid.clear();
    this.#refused.clear();
    this.#pending = new Map();
  }

  /** Returns the cached claims of a token. @throws {Fault} the reason why the token is refused. */
  claimsOf(token: string): Claims {
    const known = this.#cached(hashSecret(token).toString('base64'));
    const isStale = known === undefined || this.#clock.monotonicMs() - known.atMs > STALE_MS;
    if (isStale) throw refused('the token has not been verified');
    if (known.result instanceof Fault) throw known.result;
    return known.result;
  }

  #cached(key: string): Outcome | undefined {
    return this.#valid.get(key) ?? this.#refused.get(key);
  }

  async #verifyAndCache(key: string, token: string, issuers: ReadonlyMap<string, IssuerRule>): Promise<void> {
    const pending = this.#pending;
    const found = await this.#verify(token, issuers).catch(faultOf);
    // The rules changed during verification, so the result is obsolete.
    if (pending !== this.#pending) return;
    pending.delete(key);
    const before = this.#valid.get(key)?.result;
    const isInconclusive = found instanceof Fault && found.code === 'unavailable';
    const result = isInconclusive && before !== undefined ? before : found;
    // An inconclusive result is backdated so that it is retried after RETRY_MS.
    const backdateMs = isInconclusive ? REVERIFY_MS - RETRY_MS : 0;
    this.#store(key, { result, atMs: this.#clock.monotonicMs() - backdateMs });
  }

  /** Stores a result in the cache for its kind (invariant 4). */
  #store(key: string, outcome: Outcome): void {
    this.#valid.delete(key);
    this.#refused.delete(key);
    const outcomes = outcome.result instanceof Fault ? this.#refused : this.#valid;
    outcomes.set(key, outcome);
  }

  async #verify(token: string, issuers: ReadonlyMap<string, IssuerRule>): Promise<Claims> {
    const { iss = '' } = decodeJwt(token);
    const issuer = issuers.get(iss);
    if (issuer === undefined) throw refused('the issuer of the token is not known');
    const options = {
      issuer: iss,
      audience: issuer.audience,
      algorithms: ALGORITHMS,
      clockTolerance: SKEW_SECONDS,
      currentDate: new Date(this.#clock.nowMs()),
      requiredClaims: ['sub', 'iat', 'exp'],
    };
    try {
      return (await jwtVerify(token, this.#keysAt(issuer.keys), options)).payload as Claims;
    } catch (error) {
      if (error instanceof errors.JWKSMultipleMatchingKeys) return verifyByAny(token, error, options);
      throw error;
    }
  }

  #keysAt(url: string): JWTVerifyGetKey {
    const keys = this.#keys.get(url) ?? this.#createKeySet(url);
    this.#keys.set(url, keys);
    return keys;
  }

  /** Returns a remote key set that backs off after a failed fetch (invariant 5). */
  #createKeySet(url: string): JWTVerifyGetKey {
    const remote = createRemoteJWKSet(new URL(url), {
      timeoutDuration: KEYS_TIMEOUT_MS,
      [customFetch]: fetchKeySet,
    });
    let failure: { readonly error: unknown; readonly atMs: number } | undefined;
    return async (header, token) => {
      if (failure !== undefined && this.#clock.monotonicMs() - failure.atMs < RETRY_MS) throw failure.error;
      try {
        return await remote(header, token);
      } catch (error) {
        const wasFetched =
          error instanceof errors.JWKSNoMatchingKey || error instanceof errors.JWKSMultipleMatchingKeys;
        if (!wasFetched) failure = { error, atMs: this.#clock.monotonicMs() };
        throw error;
      }
    };
  }
}

/** Tries each of the issuer's keys, for a token without a key id. */
async function verifyByAny(
  token: string,
  keys: InstanceType<typeof errors.JWKSMultipleMatchingKeys>,
  options: JWTVerifyOptions,
): Promise<Claims> {
  for await (const key of keys) {
    try {
      return (await jwtVerify(token, key, options)).payload as Claims;
    } catch (error) {
      if (!(error instanceof errors.JWSSignatureVerificationFailed)) throw error;
    }
  }
  throw new errors.JWSSignatureVerificationFailed();
}

/** Converts a jose error to a fault that reveals nothing about how keys are fetched. */
function faultOf(error: unknown): Fault {
  if (error instanceof Fault) return error;
  if (error instanceof errors.JWTExpired) return refused('the token has expired', 'token_expired');
  if (error instanceof errors.JWTClaimValidationFailed)
    return refused(`the token has a missing or invalid claim: ${error.claim}`);
  const isBadSignature =
    error instanceof errors.JWKSNoMatchingKey || error instanceof errors.JWSSignatureVerificationFailed;
  if (isBadSignature || error instanceof errors.JWTInvalid || error instanceof errors.JWSInvalid)
    return refused('the token is not signed by its issuer');
  if (error instanceof errors.JOSEAlgNotAllowed || error instanceof errors.JOSENotSupported)
    return refused('the signature algorithm of the token is not supported');
  // jose copies the header recursively.
  if (error instanceof RangeError) return refused('the token is nested too deeply');
  return new Fault('unavailable', 'cannot fetch the key set of the issuer', {
    cause: error,
    reason: 'issuer_unavailable',
  });
}

function refused(detail: string, reason = 'token_unknown'): Fault {
  return new Fault('unauthenticated', detail, { reason });
}
