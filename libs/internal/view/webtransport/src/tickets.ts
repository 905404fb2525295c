/**
 * One-use tickets. A WebTransport server sees no headers, so a client authenticates over HTTP and then
 * presents a ticket in the session's URL.
 */
import { randomBytes } from 'node:crypto';
import { Fault, type Clock } from '@ringwatch/kernel';

export const TICKET_LIFETIME_MS = 10_000;
/** Limits on tickets that are neither used nor expired. */
export const TICKETS_MAX = 4_096;
export const TICKETS_PER_CLIENT_MAX = 256;

export interface Ticket {
  readonly ticket: string;
  /** Wall time. */
  readonly expiresAtMs: number;
}

interface Entry<Grant> {
  readonly grant: Grant;
  readonly client: string;
  /** Monotonic time. */
  readonly deadlineMs: number;
}

/** Maps each ticket to its grant: the data that the issuer needs when the session opens. */
export class Tickets<Grant> {
  readonly #clock: Clock;
  /** In order of expiry. */
  readonly #entries = new Map<string, Entry<Grant>>();
  readonly #countByClient = new Map<string, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** @throws {Fault} `resource_exhausted` with the reason `too_many_tickets`. */
  issue(client: string, grant: Grant): Ticket {
    this.removeExpired();
    const count = this.#countByClient.get(client) ?? 0;
    if (count >= TICKETS_PER_CLIENT_MAX) throw limitFault('this client', TICKETS_PER_CLIENT_MAX);
    if (this.#entries.size >= TICKETS_MAX) throw limitFault('the gateway', TICKETS_MAX);
    const ticket = randomBytes(32).toString('base64url');
    this.#entries.set(ticket, { grant, client, deadlineMs: this.#clock.monotonicMs() + TICKET_LIFETIME_MS });
    this.#countByClient.set(client, count + 1);
    return { ticket, expiresAtMs: this.#clock.nowMs() + TICKET_LIFETIME_MS };
  }

  /** Consumes a ticket. Returns undefined if it is unknown, used or expired. */
  redeem(ticket: string): Grant | undefined {
    this.removeExpired();
    const entry = this.#entries.get(ticket);
    if (entry !== undefined) this.#remove(ticket, entry);
    return entry?.grant;
  }

  removeExpired(): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [ticket, entry] of this.#entries) {
      if (entry.deadlineMs > nowMs) return;
      this.#remove(ticket, entry);
    }
  }

  #remove(ticket: string, { client }: Entry<Grant>): void {
    this.#entries.delete(ticket);
    const count = (this.#countByClient.get(client) ?? 0) - 1;
    if (count > 0) this.#countByClient.set(client, count);
    else this.#countByClient.delete(client);
  }
}

function limitFault(holder: string, limit: number): Fault {
  const remedy = `use them, or retry in ${TICKET_LIFETIME_MS / 1_000} s`;
  const detail = `cannot issue a ticket: ${holder} is at the limit of ${limit} unused tickets; ${remedy}`;
  return new Fault('resource_exhausted', detail, {
    reason: 'too_many_tickets',
    retryAfterMs: TICKET_LIFETIME_MS,
  });
}
