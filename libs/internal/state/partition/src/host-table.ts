/** A partition's hosts, with lookup by id and iteration in the byte order of the ids. */
import { hasReports, type HostRecord } from './host.ts';

const BEYOND_ASCII = /\P{ASCII}/u;

/** The width of a period in the index of hosts by their newest sample. */
const PERIOD_MS = 3_600_000;

export class HostTable {
  readonly #hosts = new Map<string, HostRecord>();
  /** The hosts by the period of their newest sample. Hosts with reports are in the period Infinity. */
  readonly #byPeriod = new Map<number, Set<HostRecord>>();
  readonly #periods = new Map<HostRecord, number>();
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
    this.reindex(host);
    this.#sorted = undefined;
    return host;
  }

  remove(hostId: string): void {
    const host = this.#hosts.get(hostId);
    if (host === undefined) return;
    this.#unindex(host);
    this.#hosts.delete(hostId);
    this.#sorted = undefined;
  }

  /** Call it after a host with samples has received data. It carries no compatibility promise. */
  reindex(host: HostRecord): void {
    const period = hasReports(host) ? Infinity : Math.floor((host.samples?.lastMs ?? 0) / PERIOD_MS);
    if (this.#periods.get(host) === period) return;
    this.#unindex(host);
    this.#byPeriod.getOrInsertComputed(period, () => new Set()).add(host);
    this.#periods.set(host, period);
  }

  /**
   * Returns the hosts that have reports, or a sample at or after `startMs`. Older hosts add no cost. It
   * carries no compatibility promise.
   */
  activeSince(startMs: number): HostRecord[] {
    if (startMs === Infinity) return [...(this.#byPeriod.get(Infinity) ?? [])];
    const hosts: HostRecord[] = [];
    for (const [period, members] of this.#byPeriod) {
      if ((period + 1) * PERIOD_MS < startMs) continue;
      for (const host of members)
        if (period === Infinity || (host.samples?.lastMs ?? 0) >= startMs) hosts.push(host);
    }
    return hosts;
  }

  #unindex(host: HostRecord): void {
    const period = this.#periods.get(host);
    if (period === undefined) return;
    const members = this.#byPeriod.get(period) as Set<HostRecord>;
    members.delete(host);
    if (members.size === 0) this.#byPeriod.delete(period);
    this.#periods.delete(host);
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
