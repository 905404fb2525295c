import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { coversFamily, type Identity, type Need } from '@ringwatch/access';
import type { Access } from './access.ts';
import { TrustedProxies } from './client-address.ts';

/**
 * Identifies the clients of accepted requests. Without access rules, clients are anonymous and unrestricted.
 */
export class Clients {
  /** Undefined if authentication is off. */
  readonly access: Access | undefined;
  readonly #trustedProxies: TrustedProxies;

  constructor(access: Access | undefined, trustedProxies = new TrustedProxies()) {
    this.access = access;
    this.#trustedProxies = trustedProxies;
  }

  /** @throws {Fault} if the client's token or session is no longer valid. */
  identify(headers: IncomingHttpHeaders): Identity | undefined {
    return this.access?.identify(headers);
  }

  /** As {@link identify}, but undefined for every client without a token or a session. */
  authenticate(headers: IncomingHttpHeaders): Identity | undefined {
    const identity = this.identify(headers);
    return identity?.isAnonymous ? undefined : identity;
  }

  nameOf(headers: IncomingHttpHeaders): string | undefined {
    return this.authenticate(headers)?.name;
  }

  /** Returns a key for per-client limits: the token id, or the client's address without authentication. */
  keyOf(request: IncomingMessage): string {
    return this.authenticate(request.headers)?.id ?? this.addressOf(request);
  }

  /** Names the client in a log: by its token's name, or else by its address. */
  describe(request: IncomingMessage): string {
    return this.nameOf(request.headers) ?? this.addressOf(request);
  }

  addressOf(request: IncomingMessage): string {
    return this.#trustedProxies.clientOf(request);
  }

  /** Whether the client may configure `FAMILY` or `FAMILY:read`. Unlike {@link check}, it logs no refusal. */
  mayConfigure(headers: IncomingHttpHeaders, family: string): boolean {
    const families = this.identify(headers)?.configures;
    return families === undefined || coversFamily(families, family);
  }

  /** Checks a right beyond the route's own. @throws {Fault} `permission_denied` if the client lacks it. */
  check(headers: IncomingHttpHeaders, need: Need): void {
    const refusal = this.access?.refusal(headers, need);
    if (refusal !== undefined) throw refusal;
  }
}
