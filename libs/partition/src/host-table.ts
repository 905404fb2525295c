/** A partition's hosts, with lookup by id and iteration in the byte order of the ids. */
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

  /** Yields the hosts whose ids sort after `after` in byte order, or all hosts if `after` is empty. */
  *after(after: string): IterableIterator<HostRecord> {
    this.#sorted ??= Array.from(this.#hosts.keys(), keyOf).sort();
    for (let at = firstAfter(this.#sorted, keyOf(after)); at < this.#sorted.length; at++) {
      const host = this.#hosts.get(idOf(this.#sorted[at] as string));
      if (host !== undefined) yield host;
    }
  }

  /** Yields the hosts in insertion order. */
  values(): IterableIterator<HostRecord> {
    return this.#hosts.values();
  }
}

/** Maps the UTF-8 bytes of an id to Latin-1 characters, so that string order equals byte order. */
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
