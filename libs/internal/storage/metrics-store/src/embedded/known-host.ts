/** The per-host state that the embedded store keeps in memory, and its persisted form. */
import { encodeColumns, type Labels, type Report } from '@ringwatch/metrics';

/** The persisted form of a host. */
export interface HostDocument {
  readonly firstSeen: number;
  readonly lastSeen: number;
  readonly labels?: Labels;
  /** The newest report in the `columns` codec, as Base64. */
  readonly latest: string;
}

/** A host that has stored reports. */
export interface KnownHost {
  readonly firstSeen: number;
  readonly lastSeen: number;
  readonly labels: Labels | undefined;
  /** The newest report in the `columns` codec. */
  readonly latest: Buffer;
}

export interface HostEntry {
  /** The timestamp of the newest report whose write was attempted, whether or not it committed. */
  newestTried: number;
  /** Undefined until a report of the host has been committed. */
  known: KnownHost | undefined;
  /** The window that was most recently marked for merging. */
  unmergedWindow?: number;
}

export class HostMemory {
  readonly #hosts = new Map<string, HostEntry>();

  get(hostId: string): HostEntry | undefined {
    return this.#hosts.get(hostId);
  }

  /** Returns the host's entry, and creates it if the host has no stored reports yet. */
  of(hostId: string): HostEntry {
    const known = this.#hosts.get(hostId);
    if (known !== undefined) return known;
    const host = { newestTried: Number.NEGATIVE_INFINITY, known: undefined };
    this.#hosts.set(hostId, host);
    return host;
  }

  /** Loads a persisted host. */
  restore(hostId: string, known: KnownHost): void {
    this.#hosts.set(hostId, { newestTried: known.lastSeen, known });
  }

  ids(): IterableIterator<string> {
    return this.#hosts.keys();
  }

  forget(hostId: string): void {
    this.#hosts.delete(hostId);
  }

  /** Returns the IDs of the hosts that have reports, most recently seen first. */
  newestFirst(): string[] {
    const seen: [hostId: string, lastSeen: number][] = [];
    for (const [hostId, { known }] of this.#hosts)
      if (known !== undefined) seen.push([hostId, known.lastSeen]);
    return seen.sort(([, a], [, b]) => b - a).map(([hostId]) => hostId);
  }
}

type Finder = (timestamp: number) => Report | undefined;

/** Returns a lookup of a host's stored report by timestamp. It skips `open` for a new latest timestamp. */
export function finderOf(host: HostEntry, open: () => Finder): Finder {
  let find: Finder | undefined;
  return (timestamp) => {
    if (timestamp <= host.newestTried) return (find ??= open())(timestamp);
    host.newestTried = timestamp;
    return undefined;
  };
}

/** Returns a host's state after storing `reports`, which must be non-empty and may be in any order. */
export function afterReports(known: KnownHost | undefined, reports: readonly Report[]): KnownHost {
  let [oldest, newest] = [reports[0] as Report, reports[0] as Report];
  for (const report of reports) {
    if (report.timestamp < oldest.timestamp) oldest = report;
    if (report.timestamp >= newest.timestamp) newest = report;
  }
  const firstSeen = Math.min(known?.firstSeen ?? Infinity, oldest.timestamp);
  if (known !== undefined && newest.timestamp < known.lastSeen) return { ...known, firstSeen };
  const { timestamp: lastSeen, labels = known?.labels } = newest;
  return { firstSeen, lastSeen, labels, latest: encodeColumns(newest) };
}

export function encodeHost({ firstSeen, lastSeen, labels, latest }: KnownHost): HostDocument {
  return { firstSeen, lastSeen, ...(labels && { labels }), latest: latest.toString('base64') };
}

export function decodeHost({ firstSeen, lastSeen, labels, latest }: HostDocument): KnownHost {
  return { firstSeen, lastSeen, labels, latest: Buffer.from(latest, 'base64') };
}
