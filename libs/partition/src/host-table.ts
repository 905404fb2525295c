/** Hosts by their ids, and in the order of the bytes of those. */
import type { HostRecord } from './host.ts';

const BEYOND_ASCII = /\P{ASCII}/u;

export class HostTable {
  readonly #hosts = new Map<string, HostRecord>();
  #sorted: readonly string[] | undefined;

  get size(): number {
    return this.#hosts.size;
  }

  get(hostId: string): HostRecord | undefined {
    return this.#hosts.get(hostId);
  }

  /** Adds a host that is not in the table. */
  add(host: HostRecord): HostRecord {
    this.#hosts.set(host.hostId, host);
    this.#sorted = undefined;
    return host;
  }

  remove(hostId: string): void {
    if (this.#hosts.delete(hostId)) this.#sorted = undefined;
  }

  /** Hosts after `after` in the order of the bytes of their ids; all when it is empty. */
  *after(after: string): IterableIterator<HostRecord> {
    this.#sorted ??= Array.from(this.#hosts.keys(), keyOf).sort();
    for (let at = firstAfter(this.#sorted, keyOf(after)); at < this.#sorted.length; at++) {
      const host = this.#hosts.get(idOf(this.#sorted[at] as string));
      if (host !== undefined) yield host;
    }
  }

  /** In the order in which they were added. */
  values(): IterableIterator<HostRecord> {
    return this.#hosts.values();
  }
}

/** The bytes of an id as Latin-1 characters, whose order is that of the bytes. */
function keyOf(hostId: string): string {
  return BEYOND_ASCII.test(hostId) ? Buffer.from(hostId).toString('latin1') : hostId;
}

function idOf(key: string): string {
  return BEYOND_ASCII.test(key) ? Buffer.from(key, 'latin1').toString() : key;
}

function firstAfter(sorted: readonly string[], after: string): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((sorted[middle] as string) <= after && after !== '') low = middle + 1;
    else high = middle;
  }
  return low;
}
