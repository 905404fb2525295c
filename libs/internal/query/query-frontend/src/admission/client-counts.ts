import type { Identity, RoleLimits } from '@ringwatch/access';
import type { ClientUse } from '@ringwatch/contracts';

/** Counts each client's concurrent queries or viewers, for the limit of its role. */
export class ClientCounts {
  readonly #counts = new Map<string, { readonly identity: Identity; count: number }>();

  constructor(readonly limit: keyof RoleLimits & ('queries' | 'viewers')) {}

  /** True if the client has reached its limit. */
  isFull({ id, limits }: Identity): boolean {
    return (this.#counts.get(id)?.count ?? 0) >= (limits[this.limit] ?? Infinity);
  }

  /** Increments the client's count. The returned function decrements it. */
  enter(identity: Identity): () => void {
    const known = this.#counts.getOrInsertComputed(identity.id, () => ({ identity, count: 0 }));
    known.count++;
    return () => {
      known.count--;
      if (known.count === 0) this.#counts.delete(identity.id);
    };
  }

  uses(): ClientUse[] {
    return Array.from(this.#counts.values()).flatMap(({ identity: { id, name, limits }, count }) => {
      const max = limits[this.limit];
      return max === undefined ? [] : [{ client: id, name, limit: this.limit, used: count, max }];
    });
  }
}
