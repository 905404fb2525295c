/**
 * Divides a limited resource among clients, so that no client can exhaust it for the rest.
 *
 * 1. Below the limit, every client is admitted. A single client can therefore reach the limit.
 * 2. Above the limit lies a reserve, from which the largest client gets nothing.
 * 3. The second half of the reserve admits only a client that holds less than remains. A further large client
 *    thus leaves capacity for small clients, and so does a client whose earlier holdings are unknown.
 */

/** The size of the reserve, as a fraction of the limit. */
export const RESERVE_FRACTION = 0.25;
/** The client of holdings whose owner is unknown, as after a restart. */
export const UNKNOWN_CLIENT = '(unknown)';

/** The amount that each client holds. */
export class Holdings extends Map<string, number> {
  get total(): number {
    let total = 0;
    for (const amount of this.values()) total += amount;
    return total;
  }

  /** A negative amount is released. */
  add(client: string, amount: number): void {
    const held = (this.get(client) ?? 0) + amount;
    if (held > 0) this.set(client, held);
    else this.delete(client);
  }

  addAll(holdings: Iterable<readonly [client: string, amount: number]>): this {
    for (const [client, amount] of holdings) this.add(client, amount);
    return this;
  }

  /** Assigns the part of `total` that no client holds to {@link UNKNOWN_CLIENT}. */
  fillTo(total: number): this {
    this.add(UNKNOWN_CLIENT, Math.max(0, total - this.total));
    return this;
  }
}

/** A view of a resource for one batch of decisions. It sees only its own later charges. */
export class Shares {
  readonly #limit: number;
  readonly #readHoldings: () => Holdings;
  #used: number;
  #holdings: Holdings | undefined;
  #largest = 0;

  /** @param readHoldings returns a copy that includes earlier charges. It is called only at the limit. */
  constructor(limit: number, used: number, readHoldings: () => Holdings) {
    this.#limit = limit;
    this.#used = used;
    this.#readHoldings = readHoldings;
  }

  admits(client: string): boolean {
    if (this.#used < this.#limit) return true;
    const reserve = Math.floor(this.#limit * RESERVE_FRACTION);
    const remaining = this.#limit + reserve - this.#used;
    if (remaining <= 0) return false;
    const held = this.#loadHoldings().get(client) ?? 0;
    if (held > 0 && held >= this.#largest) return false;
    return remaining > reserve / 2 || held < remaining;
  }

  charge(client: string, amount: number): void {
    this.#used += amount;
    this.#holdings?.add(client, amount);
  }

  #loadHoldings(): Holdings {
    if (this.#holdings !== undefined) return this.#holdings;
    this.#holdings = this.#readHoldings();
    for (const amount of this.#holdings.values()) this.#largest = Math.max(this.#largest, amount);
    return this.#holdings;
  }
}

/** Counts what clients hold open, such as subscriptions, under the policy of {@link Shares}. */
export class SharedSlots {
  readonly #holdings = new Holdings();
  readonly #limit: number;
  #used = 0;

  constructor(limit: number) {
    this.#limit = limit;
  }

  get used(): number {
    return this.#used;
  }

  admits(client: string): boolean {
    // The view is never charged, so it needs no copy.
    return new Shares(this.#limit, this.#used, () => this.#holdings).admits(client);
  }

  acquire(client: string): void {
    this.#used++;
    this.#holdings.add(client, 1);
  }

  release(client: string): void {
    this.#used--;
    this.#holdings.add(client, -1);
  }
}
