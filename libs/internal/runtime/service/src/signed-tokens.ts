/**
 * Verifies JWTs (RFC 7519) against their issuer's key set, and caches the results.
 *
 * 1. Only public-key signatures are accepted, and only for the issuers and audiences in the rules.
 * 2. A valid token is verified again in the background after REVERIFY_MS. After STALE_MS the request waits
 *    for verification, so STALE_MS bounds the age of a cached result.
 * 3. While the key set is unreachable, a previously valid token stays valid until it expires.
 * 4. Valid and refused tokens have separate caches of CACHED_MAX entries, so refusals evict no valid token.
 * 5. The key set is fetched at most every 5 s for unknown key ids, and every second while it is unreachable.
 * 6. A failure to fetch a key set is logged once per cause, and listed until a fetch succeeds.
 *
 * Tested by signed-tokens.spec.ts.
 */
import { findIssuer, hashSecret, SKEW_SECONDS, type Claims, type IssuerRule } from '@ringwatch/access';
import { Fault, silentLogger, type Clock, type Logger } from '@ringwatch/kernel';
import {
  createRemoteJWKSet,
  customFetch,
  decodeJwt,
  errors,
  jwtVerify,
  type JWTVerifyGetKey,
  type JWTVerifyOptions,
} from 'jose';
import { LRUCache } from 'lru-cache';
import { fetchKeySet } from './key-set-fetch.ts';

const ALGORITHMS = ['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512', 'ES256', 'ES384', 'ES512', 'EdDSA'];
const REVERIFY_MS = 60_000;
const STALE_MS = 2 * REVERIFY_MS;
const RETRY_MS = 1_000;
const CACHED_MAX = 10_000;
const KEYS_TIMEOUT_MS = 3_000;
/** Dex signs with a new key as soon as it publishes the key, so this bounds the outage after a rotation. */
const KEYS_COOLDOWN_MS = 5_000;
const ENTRA_APPLICATION = /^(?:api:\/\/)?([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})$/i;

interface Outcome {
  readonly result: Claims | Fault;
  readonly atMs: number;
}

export class SignedTokens {
  readonly #clock: Clock;
  /** Keyed by token hash. */
  readonly #valid = new LRUCache<string, Outcome>({ max: CACHED_MAX });
  readonly #refused = new LRUCache<string, Outcome>({ max: CACHED_MAX });
  /** Verifications in flight under the current rules. A rule change replaces the map. */
  #pending = new Map<string, Promise<void>>();
  /** Key sets by issuer and URL. */
  readonly #keys = new Map<string, JWTVerifyGetKey>();
  /** The cause of the failure, by issuer whose key set could not be fetched. */
  readonly #failures = new Map<string, string>();
  readonly #logger: Logger;

  constructor(clock: Clock, logger: Logger = silentLogger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /** The issuers whose key set could not be fetched at the last attempt. */
  get unavailableIssuers(): readonly string[] {
    return [...this.#failures.keys()];
  }

  /**
   * Verifies a token of an OIDC sign-in, without caching. Without `audience`, any audience is accepted.
   * @throws {Fault} the reason why the token is refused.
   */
  verifyOnce(token: string, issuer: readonly [string, IssuerRule], audience?: string): Promise<Claims> {
    return this.#verify(token, new Map([issuer]), () => audience).catch((error: unknown) => {
      throw faultOf(error);
    });
  }

  /** Verifies a token for {@link claimsOf}. Returns undefined if a cached result can be used. */
  check(token: string, issuers: ReadonlyMap<string, IssuerRule>): Promise<void> | undefined {
    const key = hashSecret(token).toString('base64');
    const { result, atMs } = this.#cached(key) ?? { result: undefined, atMs: Number.NEGATIVE_INFINITY };
    const ageMs = this.#clock.monotonicMs() - atMs;
    if (ageMs < REVERIFY_MS) return undefined;
    const pending = this.#pending.getOrInsertComputed(key, () => this.#verifyAndCache(key, token, issuers));
    const isValid = result !== undefined && !(result instanceof Fault) && ageMs < STALE_MS;
    return isValid ? undefined : pending;
  }

  /** Discards all results, after a rule change. */
  forget(): void {
    this.#valid.clear();
    this.#refused.clear();
    this.#failures.clear();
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
    let isKeyUnknown = false;
    const found = await this.#verify(token, issuers, audiencesOf).catch((error: unknown) => {
      isKeyUnknown = error instanceof errors.JWKSNoMatchingKey;
      return faultOf(error);
    });
    // The rules changed during verification, so the result is obsolete.
    if (pending !== this.#pending) return;
    pending.delete(key);
    const before = this.#valid.get(key)?.result;
    const isInconclusive = found instanceof Fault && found.code === 'unavailable';
    const result = isInconclusive && before !== undefined ? before : found;
    // An inconclusive result is backdated so that it is retried after RETRY_MS. An unknown key may be new.
    const backdateMs = isInconclusive || isKeyUnknown ? REVERIFY_MS - RETRY_MS : 0;
    this.#store(key, { result, atMs: this.#clock.monotonicMs() - backdateMs });
  }

  /** Stores a result in the cache for its kind (invariant 4). */
  #store(key: string, outcome: Outcome): void {
    this.#valid.delete(key);
    this.#refused.delete(key);
    const outcomes = outcome.result instanceof Fault ? this.#refused : this.#valid;
    outcomes.set(key, outcome);
  }

  async #verify(
    token: string,
    issuers: ReadonlyMap<string, IssuerRule>,
    audienceOf: (rule: IssuerRule) => string | string[] | undefined,
  ): Promise<Claims> {
    const { iss = '' } = decodeJwt(token);
    const issuer = findIssuer(issuers, iss);
    if (issuer === undefined) throw refused('the issuer of the token is not known');
    const [name, rule] = issuer;
    const audience = audienceOf(rule);
    const options = {
      issuer: iss,
      ...(audience !== undefined && { audience }),
      algorithms: ALGORITHMS,
      clockTolerance: SKEW_SECONDS,
      currentDate: new Date(this.#clock.nowMs()),
      requiredClaims: ['sub', 'iat', 'exp'],
    };
    try {
      return (await jwtVerify(token, this.#keysAt(name, rule.keys), options)).payload as Claims;
    } catch (error) {
      if (error instanceof errors.JWKSMultipleMatchingKeys) return verifyByAny(token, error, options);
      throw error;
    }
  }

  #keysAt(issuer: string, url: string): JWTVerifyGetKey {
    const keys = this.#keys.getOrInsertComputed(`${issuer} ${url}`, () => this.#createKeySet(issuer, url));
    return keys;
  }

  /** Returns a remote key set that backs off after a failed fetch (invariant 5). */
  #createKeySet(issuer: string, url: string): JWTVerifyGetKey {
    const remote = createRemoteJWKSet(new URL(url), {
      timeoutDuration: KEYS_TIMEOUT_MS,
      cooldownDuration: KEYS_COOLDOWN_MS,
      [customFetch]: fetchKeySet,
    });
    let failure: { readonly error: unknown; readonly atMs: number } | undefined;
    return async (header, token) => {
      if (failure !== undefined && this.#clock.monotonicMs() - failure.atMs < RETRY_MS) throw failure.error;
      try {
        const key = await remote(header, token);
        this.#noteRecovery(issuer);
        return key;
      } catch (error) {
        const wasFetched =
          error instanceof errors.JWKSNoMatchingKey || error instanceof errors.JWKSMultipleMatchingKeys;
        if (wasFetched) this.#noteRecovery(issuer);
        else {
          failure = { error, atMs: this.#clock.monotonicMs() };
          this.#noteFailure(issuer, url, error);
        }
        throw error;
      }
    };
  }

  #noteFailure(issuer: string, url: string, error: unknown): void {
    const cause = messagesOf(error);
    if (this.#failures.get(issuer) !== cause)
      this.#logger.warn({ issuer, url, cause }, 'cannot fetch the key set of an issuer');
    this.#failures.set(issuer, cause);
  }

  #noteRecovery(issuer: string): void {
    if (this.#failures.delete(issuer))
      this.#logger.info({ issuer }, 'fetched the key set of an issuer again');
  }
}

/** `fetch` reports the actual network or TLS error only as a cause. */
function messagesOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause === undefined ? error.message : `${error.message}: ${messagesOf(error.cause)}`;
}

/** Entra ID names an application as `ID` or as `api://ID`, depending on the token version and the request. */
function audiencesOf({ audience }: IssuerRule): string[] {
  const [, id] = ENTRA_APPLICATION.exec(audience) ?? [];
  return id === undefined ? [audience] : [id, `api://${id}`];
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
