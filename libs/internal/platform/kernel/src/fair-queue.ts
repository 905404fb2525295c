/**
 * A fair scheduler: a client that submits a lot of work delays only itself.
 *
 * 1. While there is capacity, work starts immediately. Otherwise the waiting clients are served by deficit
 *    round robin (Shreedhar and Varghese, SIGCOMM 1995), so each receives about the same share.
 * 2. The jobs of one client start in FIFO order.
 * 3. Each client's queue is bounded, and excess work is rejected immediately.
 *
 * Tested by fair-queue.spec.ts.
 */
import { checkIntegers } from './check-number.ts';
import { Fault } from './fault.ts';

export interface FairQueueOptions {
  /** Maximum total cost in flight. A single job may exceed it. */
  readonly capacity: number;
  /** The quantum: the cost that a client may start per round. It should be a fraction of `capacity`. */
  readonly turn: number;
  /** Maximum queued cost per client. */
  readonly waitingMax: number;
}

interface Job {
  readonly cost: number;
  readonly begin: () => void;
}

interface ClientQueue {
  readonly jobs: Job[];
  waiting: number;
  /** The deficit counter: the cost that the client may still start. */
  credit: number;
}

/** The fault reason when a client's queue is full. */
export const CLIENT_QUEUE_FULL = 'client_queue_full';
const RETRY_AFTER_MS = 1_000;

export class FairQueue {
  readonly #options: FairQueueOptions;
  /** The queues of the waiting clients, in round-robin order. */
  readonly #queues = new Map<string, ClientQueue>();
  #inFlight = 0;

  /** @throws {Fault} `invalid_argument` if an option is not an integer within its range. */
  constructor(options: FairQueueOptions) {
    checkIntegers(options, { capacity: { min: 1 }, turn: { min: 1 }, waitingMax: {} });
    this.#options = options;
  }

  /** Number of clients with queued work. */
  get waiting(): number {
    return this.#queues.size;
  }

  /** @throws {Fault} `resource_exhausted` / `client_queue_full`. Errors from `work` are passed on. */
  async run<T>(client: string, cost: number, work: () => Promise<T>): Promise<T> {
    if (this.#queues.size > 0 || this.#inFlight >= this.#options.capacity) await this.#wait(client, cost);
    else this.#inFlight += cost;
    try {
      return await work();
    } finally {
      this.#inFlight -= cost;
      this.#dispatch();
    }
  }

  #wait(client: string, cost: number): Promise<void> {
    const queue = this.#queues.get(client) ?? { jobs: [], waiting: 0, credit: this.#options.turn };
    if (queue.waiting + cost > this.#options.waitingMax && queue.jobs.length > 0) {
      const detail = `the client's queue is full (limit ${this.#options.waitingMax}); retry later`;
      const options = { reason: CLIENT_QUEUE_FULL, retryAfterMs: RETRY_AFTER_MS };
      return Promise.reject(new Fault('resource_exhausted', detail, options));
    }
    this.#queues.set(client, queue);
    queue.waiting += cost;
    return new Promise((begin) => {
      queue.jobs.push({ cost, begin });
      this.#dispatch();
    });
  }

  #dispatch(): void {
    const { capacity, turn } = this.#options;
    while (this.#inFlight < capacity) {
      const [first] = this.#queues;
      if (first === undefined) return;
      const [client, queue] = first;
      const { cost, begin } = queue.jobs[0] as Job;
      if (cost > queue.credit) {
        // The client's turn is over. Add a quantum and move it to the back.
        queue.credit += turn;
        this.#queues.delete(client);
        this.#queues.set(client, queue);
        continue;
      }
      queue.jobs.shift();
      queue.credit -= cost;
      queue.waiting -= cost;
      this.#inFlight += cost;
      if (queue.jobs.length === 0) this.#queues.delete(client);
      begin();
    }
  }
}
