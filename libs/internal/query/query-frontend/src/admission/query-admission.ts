/**
 * Admission control for queries: a client that sends many queries delays only itself.
 *
 * 1. Queries start through a fair queue with a few slots.
 * 2. A query that is still running after {@link SLOT_MS_MAX} counts as slow and frees its slot, so slow
 *    queries do not block small ones. The brokers limit how many of them make progress at once.
 * 3. Slow queries are limited per client and in total. Past the total, a slow query keeps its slot.
 *
 * Tested by apps/visualization-gateway/src/fair-turns.spec.ts.
 */
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { Identity } from '@ringwatch/access';
import { FairQueue, Fault } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { ClientCounts } from './client-counts.ts';
import { countIn } from './count-in.ts';

const QUEUE = { capacity: 32, turn: 1, waitingMax: 256 };
const SLOT_MS_MAX = 200;
const SLOW_PER_CLIENT_MAX = 256;
/** With the slots, this stays below the 1,000 concurrent streams of a connection to a broker. */
const SLOW_MAX = 900;

interface Clients {
  /** Returns the key under which a client's queries are queued. */
  keyOf(request: IncomingMessage): string;
  /** Returns undefined if authentication is off. */
  identify(headers: IncomingHttpHeaders): Identity | undefined;
}

export class QueryAdmission {
  readonly #queue = new FairQueue(QUEUE);
  readonly #slowByClient = new Map<string, number>();
  #slow = 0;
  /** The running and queued queries of each client whose role limits them. */
  readonly inFlight = new ClientCounts('queries');

  constructor(private readonly clients: Clients) {}

  /**
   * Runs one query of the client that sent `request`.
   * @throws {Fault} `resource_exhausted`, with the reason `too_many_queries` or `client_queue_full`.
   */
  async admit<T>(request: IncomingMessage, query: () => Promise<T>): Promise<T> {
    const client = this.clients.keyOf(request);
    const identity = this.clients.identify(request.headers);
    if (identity === undefined) return this.#run(client, query);
    if (this.inFlight.isFull(identity))
      throw tooMany(`the client's role allows ${identity.limits.queries} concurrent queries`);
    const leave = this.inFlight.enter(identity);
    return this.#run(client, query).finally(leave);
  }

  async #run<T>(client: string, query: () => Promise<T>): Promise<T> {
    const { result } = await this.#queue.run(client, 1, async () => {
      if ((this.#slowByClient.get(client) ?? 0) >= SLOW_PER_CLIENT_MAX)
        throw tooMany(`the client has reached the limit of ${SLOW_PER_CLIENT_MAX} concurrent slow queries`);
      const running = query();
      await this.#holdSlot(client, running);
      return { result: running };
    });
    return result;
  }

  /** Resolves when the query has ended, or has been counted as slow. */
  #holdSlot(client: string, running: Promise<unknown>): Promise<void> {
    return new Promise((freeSlot) => {
      let leaveSlow: (() => void) | undefined;
      const stopTimer = systemClock.after(SLOT_MS_MAX, () => {
        if (this.#slow >= SLOW_MAX) return;
        this.#slow++;
        leaveSlow = countIn(this.#slowByClient, client);
        freeSlot();
      });
      const onEnd = (): void => {
        stopTimer();
        if (leaveSlow !== undefined) this.#slow--;
        leaveSlow?.();
        freeSlot();
      };
      running.then(onEnd, onEnd);
    });
  }
}

function tooMany(limit: string): Fault {
  const detail = `${limit}; retry when one of them has finished`;
  return new Fault('resource_exhausted', detail, { reason: 'too_many_queries' });
}
