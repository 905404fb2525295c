/**
 * Logs sign-ins and refusals, aggregated per client and minute.
 *
 * 1. A minute produces at most {@link CLIENTS_MAX} lines, plus one overflow line per kind.
 * 2. Every event is counted in exactly one line.
 *
 * Tested by access-log.spec.ts.
 */
import type { Clock, Logger } from '@ringwatch/kernel';

export const CLIENTS_MAX = 20;
const MINUTE_MS = 60_000;
const MESSAGES = {
  refusal: 'access rules refused requests',
  'sign-in': 'client signed in',
} as const;

/** Identifies a client by its token if the secret was correct, otherwise only by its address. */
export interface LoggedClient {
  readonly tokenId?: string;
  readonly name?: string;
  readonly address?: string | undefined;
}

interface Aggregate {
  readonly kind: keyof typeof MESSAGES;
  readonly client: LoggedClient;
  count: number;
  /** The number of refusals by reason. */
  readonly reasons: Record<string, number>;
}

export class AccessLog {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #aggregates = new Map<string, Aggregate>();
  #cancel: (() => void) | undefined;

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  refused(client: LoggedClient, reason: string): void {
    const { reasons } = this.#count('refusal', client);
    reasons[reason] = (reasons[reason] ?? 0) + 1;
  }

  signedIn(client: LoggedClient): void {
    this.#count('sign-in', client);
  }

  /** Logs the aggregates. Runs automatically one minute after the first event. */
  flush(): void {
    this.#cancel?.();
    this.#cancel = undefined;
    for (const { kind, client, count, reasons } of this.#aggregates.values()) {
      if (kind === 'refusal') this.#logger.warn({ ...client, count, reasons }, MESSAGES[kind]);
      else this.#logger.info({ ...client, count }, MESSAGES[kind]);
    }
    this.#aggregates.clear();
  }

  #count(kind: Aggregate['kind'], given: LoggedClient): Aggregate {
    this.#cancel ??= this.#clock.after(MINUTE_MS, () => this.flush());
    const clientKey = `${kind} ${given.tokenId ?? given.address}`;
    const hasCapacity = this.#aggregates.has(clientKey) || this.#aggregates.size < CLIENTS_MAX;
    const [key, client] = hasCapacity ? [clientKey, given] : [kind, { name: 'all others' }];
    const aggregate = this.#aggregates.get(key) ?? { kind, client, count: 0, reasons: {} };
    this.#aggregates.set(key, aggregate);
    aggregate.count++;
    return aggregate;
  }
}
