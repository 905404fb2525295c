/**
 * Sign-ins and refusals for the log, summed by client and minute.
 *
 * 1. However many clients there are, a minute costs {@link CLIENTS_MAX} lines and one more for each kind.
 * 2. Each one is in a sum.
 *
 * Tested by access-log.spec.ts.
 */
import type { Clock, Logger } from '@ringwatch/kernel';

export const CLIENTS_MAX = 20;
const MINUTE_MS = 60_000;
const MESSAGES = {
  refusal: 'refused requests by the access rules',
  'sign-in': 'a client has signed in',
} as const;

/** By its token where that is right; else by its address alone, for a stranger may claim any name. */
export interface LoggedClient {
  readonly tokenId?: string;
  readonly name?: string;
  readonly address?: string | undefined;
}

interface Sum {
  readonly kind: keyof typeof MESSAGES;
  readonly client: LoggedClient;
  count: number;
  /** Of refusals, how often each. */
  readonly reasons: Record<string, number>;
}

export class AccessLog {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #sums = new Map<string, Sum>();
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

  /** Logs what was summed; done by itself a minute after the first one. */
  flush(): void {
    this.#cancel?.();
    this.#cancel = undefined;
    for (const { kind, client, count, reasons } of this.#sums.values()) {
      if (kind === 'refusal') this.#logger.warn({ ...client, count, reasons }, MESSAGES[kind]);
      else this.#logger.info({ ...client, count }, MESSAGES[kind]);
    }
    this.#sums.clear();
  }

  #count(kind: Sum['kind'], given: LoggedClient): Sum {
    this.#cancel ??= this.#clock.after(MINUTE_MS, () => this.flush());
    const own = `${kind} ${given.tokenId ?? given.address}`;
    const hasRoom = this.#sums.has(own) || this.#sums.size < CLIENTS_MAX;
    const [key, client] = hasRoom ? [own, given] : [kind, { name: 'all others' }];
    const sum = this.#sums.get(key) ?? { kind, client, count: 0, reasons: {} };
    this.#sums.set(key, sum);
    sum.count++;
    return sum;
  }
}
