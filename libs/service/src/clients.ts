import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { Identity, Need } from '@ringwatch/access';
import type { Access } from './access.ts';
import { TrustedProxies } from './client-address.ts';

/** Who clients are that were let in. Without access rules they have no names, and may do everything. */
export class Clients {
  /** Undefined where there are no rules. */
  readonly access: Access | undefined;
  readonly #trustedProxies: TrustedProxies;

  constructor(access: Access | undefined, trustedProxies = new TrustedProxies()) {
    this.access = access;
    this.#trustedProxies = trustedProxies;
  }

  /** @throws {Fault} when it may not be here any more. */
  identify(headers: IncomingHttpHeaders): Identity | undefined {
    return this.access?.identify(headers);
  }

  nameOf(headers: IncomingHttpHeaders): string | undefined {
    return this.identify(headers)?.name;
  }

  /** What tells a client from the others: its token, or the address that it comes from. */
  keyOf(request: IncomingMessage): string {
    return this.identify(request.headers)?.id ?? this.addressOf(request);
  }

  addressOf(request: IncomingMessage): string {
    return this.#trustedProxies.clientOf(request);
  }

  /** @throws {Fault} `permission_denied` when it may not, for what the route's right does not settle. */
  check(headers: IncomingHttpHeaders, need: Need): void {
    const refusal = this.access?.refusal(headers, need);
    if (refusal !== undefined) throw refusal;
  }
}
