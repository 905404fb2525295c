/**
 * Tokens that someone else has issued and signed (JWT, RFC 7519), found right by the keys of the issuer.
 *
 * 1. Only signatures with a public key are taken, of issuers that the rules name, for the audience they name.
 * 2. A token that was right is looked into again after CHECKED_MS, while it is still taken; after STALE_MS it
 *    is not. So long may a key be gone.
 * 3. While keys cannot be had, a token that was right before stays right until it ends.
 * 4. At most KNOWN_MAX tokens that are right are known, and as many that are refused. However many are
 *    refused, those that are right stay known.
 * 5. Keys are asked for again at most each 30 s for tokens of unknown keys, and each second while they cannot
 *    be had.
 *
 * Tested by signed-tokens.spec.ts.
 */
import type { Claims, IssuerRule } from '@ringwatch/access';
import { hashOf, SKEW_SECONDS } from '@ringwatch/access';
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
import { fetchKeySet } from './key-set-fetch.ts';

const ALGORITHMS = ['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512', 'ES256', 'ES384', 'ES512', 'EdDSA'];
const CHECKED_MS = 60_000;
const STALE_MS = 2 * CHECKED_MS;
const ASK_AGAIN_MS = 1_000;
const KNOWN_MAX = 10_000;
const KEYS_TIMEOUT_MS = 3_000;

interface Outcome {
  readonly said: Claims | Fault;
  readonly atMs: number;
}

export class SignedTokens {
  readonly #clock: Clock;
  /** By the hashes of the tokens, the oldest first. */
  readonly #right = new Map<string, Outcome>();
  readonly #refused = new Map<string, Outcome>();
  /** Checks by the rules of now: other rules begin with a new map. */
  #pending = new Map<string, Promise<void>>();
  /** By URL. */
  readonly #keys = new Map<string, JWTVerifyGetKey>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Finds out what {@link claimsOf} says. Undefined when that is known. */
  check(token: string, issuers: ReadonlyMap<string, IssuerRule>): Promise<void> | undefined {
    const key = hashOf(token).toString('base64');
    const { said, atMs } = this.#known(key) ?? { said: undefined, atMs: Number.NEGATIVE_INFINITY };
    const ageMs = this.#clock.monotonicMs() - atMs;
    if (ageMs < CHECKED_MS) return undefined;
    const pending = this.#pending.get(key) ?? this.#look(key, token, issuers);
    this.#pending.set(key, pending);
    const isRight = said !== undefined && !(said instanceof Fault) && ageMs < STALE_MS;
    return isRight ? undefined : pending;
  }

  /** The rules are others: nothing that was found out holds. */
  forget(): void {
    this.#right.clear();
    this.#refused.clear();
    this.#pending = new Map();
  }

  /** What a token says. @throws {Fault} why it is worth nothing. */
  claimsOf(token: string): Claims {
    const known = this.#known(hashOf(token).toString('base64'));
    const isStale = known === undefined || this.#clock.monotonicMs() - known.atMs > STALE_MS;
    if (isStale) throw refused('the token was not looked into');
    if (known.said instanceof Fault) throw known.said;
    return known.said;
  }

  #known(key: string): Outcome | undefined {
    return this.#right.get(key) ?? this.#refused.get(key);
  }

  async #look(key: string, token: string, issuers: ReadonlyMap<string, IssuerRule>): Promise<void> {
    const pending = this.#pending;
    const found = await this.#verify(token, issuers).catch(faultOf);
    // The rules have changed meanwhile: what was found by the former ones says nothing.
    if (pending !== this.#pending) return;
    pending.delete(key);
    const before = this.#right.get(key)?.said;
    const isUnsure = found instanceof Fault && found.code === 'unavailable';
    const said = isUnsure && before !== undefined ? before : found;
    // What could not be told is asked for again soon.
    const heldMs = isUnsure ? CHECKED_MS - ASK_AGAIN_MS : 0;
    this.#remember(key, { said, atMs: this.#clock.monotonicMs() - heldMs });
  }

  /** Invariant 4. */
  #remember(key: string, outcome: Outcome): void {
    this.#right.delete(key);
    this.#refused.delete(key);
    const outcomes = outcome.said instanceof Fault ? this.#refused : this.#right;
    outcomes.set(key, outcome);
    const [oldest] = outcomes.keys();
    if (outcomes.size > KNOWN_MAX && oldest !== undefined) outcomes.delete(oldest);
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
    const keys = this.#keys.get(url) ?? this.#askedRarely(url);
    this.#keys.set(url, keys);
    return keys;
  }

  /** Invariant 5. */
  #askedRarely(url: string): JWTVerifyGetKey {
    const remote = createRemoteJWKSet(new URL(url), {
      timeoutDuration: KEYS_TIMEOUT_MS,
      [customFetch]: fetchKeySet,
    });
    let failure: { readonly error: unknown; readonly atMs: number } | undefined;
    return async (header, token) => {
      if (failure !== undefined && this.#clock.monotonicMs() - failure.atMs < ASK_AGAIN_MS)
        throw failure.error;
      try {
        return await remote(header, token);
      } catch (error) {
        const isAnswer =
          error instanceof errors.JWKSNoMatchingKey || error instanceof errors.JWKSMultipleMatchingKeys;
        if (!isAnswer) failure = { error, atMs: this.#clock.monotonicMs() };
        throw error;
      }
    };
  }
}

/** A token that names no key may be signed with any of the issuer's. */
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

/** What the caller may know: not how keys are had. */
function faultOf(error: unknown): Fault {
  if (error instanceof Fault) return error;
  if (error instanceof errors.JWTExpired) return refused('the token has expired', 'token_expired');
  if (error instanceof errors.JWTClaimValidationFailed)
    return refused(`the token is not for this: ${error.claim}`);
  const isTheirs =
    error instanceof errors.JWKSNoMatchingKey || error instanceof errors.JWSSignatureVerificationFailed;
  if (isTheirs || error instanceof errors.JWTInvalid || error instanceof errors.JWSInvalid)
    return refused('the token is not signed by its issuer');
  if (error instanceof errors.JOSEAlgNotAllowed || error instanceof errors.JOSENotSupported)
    return refused('the token is signed in a way that is not taken');
  // jose copies the header, by recursion.
  if (error instanceof RangeError) return refused('the token is nested too deeply');
  return new Fault('unavailable', 'the keys of the issuer cannot be had', {
    cause: error,
    reason: 'issuer_unavailable',
  });
}

function refused(detail: string, reason = 'token_unknown'): Fault {
  return new Fault('unauthenticated', detail, { reason });
}
