/** What the embedded store keeps in memory of each host, and how it is saved. */
import { encodeColumns, type Labels, type Report } from '@ringwatch/metrics';

/** As it is saved. */
export interface HostDocument {
  readonly firstSeen: number;
  readonly lastSeen: number;
  readonly labels?: Labels;
  /** Base64 of the newest report in columns. */
  readonly latest: string;
}

/** A host of which reports are stored. */
export interface KnownHost {
  readonly firstSeen: number;
  readonly lastSeen: number;
  readonly labels: Labels | undefined;
  /** The newest report in columns. */
  readonly latest: Buffer;
}

export interface HostEntry {
  /** Timestamp of the newest report that was ever tried, whether its commit succeeded or not. */
  newestTried: number;
  /** Undefined until a report of it was committed. */
  known: KnownHost | undefined;
  /** The window that was marked last as one to merge. */
  unmergedWindow?: number;
}

export class HostMemory {
  readonly #hosts = new Map<string, HostEntry>();

  get(hostId: string): HostEntry | undefined {
    return this.#hosts.get(hostId);
  }

  /** The host's entry, made when it is missing: then nothing is stored of it. */
  of(hostId: string): HostEntry {
    const known = this.#hosts.get(hostId);
    if (known !== undefined) return known;
    const host = { newestTried: Number.NEGATIVE_INFINITY, known: undefined };
    this.#hosts.set(hostId, host);
    return host;
  }

  /** Takes in what was saved. */
  restore(hostId: string, known: KnownHost): void {
    this.#hosts.set(hostId, { newestTried: known.lastSeen, known });
  }

  forget(hostId: string): void {
    this.#hosts.delete(hostId);
  }

  /** Ids of the hosts with reports, the one that reported last first. */
  newestFirst(): string[] {
    const seen: [hostId: string, lastSeen: number][] = [];
    for (const [hostId, { known }] of this.#hosts)
      if (known !== undefined) seen.push([hostId, known.lastSeen]);
    return seen.sort(([, a], [, b]) => b - a).map(([hostId]) => hostId);
  }
}

type Finder = (timestamp: number) => Report | undefined;

/** What is stored of a host at a timestamp. For one that is newer than all before, `open` is not called. */
export function finderOf(host: HostEntry, open: () => Finder): Finder {
  let find: Finder | undefined;
  return (timestamp) => {
    if (timestamp <= host.newestTried) return (find ??= open())(timestamp);
    host.newestTried = timestamp;
    return undefined;
  };
}

/** What is known of a host after more of its reports were stored: at least one, in any order. */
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
