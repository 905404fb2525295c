/** Divides the lists of hosts in a request among partitions, so that a call carries only its own hosts. */
import type { HostRange } from '../report-batch.ts';

type Item = string | HostRange;
type Lists = { readonly [field in (typeof LIST_FIELDS)[number]]?: readonly Item[] | undefined };

const LIST_FIELDS = ['hostIds', 'exceptHostIds', 'ranges'] as const;

export class RequestSplitter {
  readonly #divided = new WeakMap<readonly Item[], ReadonlyMap<number, readonly Item[]>>();

  constructor(private readonly partitionOf: (hostId: string) => number) {}

  /** The number of host ids and ranges that the request has in a partition. */
  countOf(request: object, partition: number): number {
    const lists = LIST_FIELDS.flatMap((field) => [(request as Lists)[field] ?? []]);
    return lists.reduce((sum, list) => sum + (this.#divide(list).get(partition)?.length ?? 0), 0);
  }

  /** Keeps the order of the items within each partition. */
  narrow<R extends object>(request: R, partitions: readonly number[]): R {
    const narrowed = LIST_FIELDS.flatMap((field) => {
      const list = (request as Lists)[field];
      if (list === undefined) return [];
      return [[field, partitions.flatMap((partition) => this.#divide(list).get(partition) ?? [])] as const];
    });
    return { ...request, ...Object.fromEntries(narrowed) };
  }

  #divide(list: readonly Item[]): ReadonlyMap<number, readonly Item[]> {
    const known = this.#divided.get(list);
    if (known !== undefined) return known;
    const divided = new Map<number, Item[]>();
    for (const item of list) {
      const partition = typeof item === 'string' ? this.partitionOf(item) : item.partition;
      if (divided.get(partition)?.push(item) === undefined) divided.set(partition, [item]);
    }
    this.#divided.set(list, divided);
    return divided;
  }
}
