/**
 * The cursor of one resuming subscription in the {@link ReplayBuffer}.
 *
 * 1. A replay never passes the position of its channel, and ends exactly there. The channel's next shared
 *    update therefore neither repeats nor omits a report.
 * 2. In a partition where the viewer is ahead of the gateway, entries are skipped up to the viewer's index.
 * 3. Reports and deletions pass the viewer's scope and the channel's filters. Reports of a host that a later
 *    entry deletes are omitted.
 * 4. A frame ends inside an entry only if the entry alone exceeds a frame or the viewer's free buffer.
 */
import { sameMetadata, wireHost, type ChannelUpdate, type LiveChannel } from '../channel.ts';
import { encodeUpdateBody, type Position, type WireHost, type WireReport } from '../frame.ts';
import { REPORTS_PER_FRAME_MAX, VALUES_PER_FRAME_MAX } from '../limits.ts';
import type { LiveReport } from '../live-report.ts';
import type { LogEntry, ReplayBuffer } from './replay-buffer.ts';

/** How long a gateway may skip entries for a viewer before the viewer's position counts as invalid. */
export const AHEAD_MS_MAX = 10_000;
/** One {@link Replay.read} starts no further entry after examining this many reports and deletions. */
const SCANNED_MAX = 4 * REPORTS_PER_FRAME_MAX;
/** Generous estimates for the JSON text of a value, and of a report without its values. */
const VALUE_BYTES = 20;
const REPORT_BYTES = 100;

/** The buffer, and the part of it that a hub's viewers may read. */
export interface ReplaySource {
  readonly buffer: ReplayBuffer;
  readonly inScope: (hostId: string) => boolean;
  /** Requests the entries after `from`. Returns false until the buffer can tell whether it covers them. */
  readonly prepare: (from: Position) => boolean;
}

interface Page {
  readonly forgotten: string[];
  readonly hosts: WireHost[];
  readonly reports: WireReport[];
  values: number;
  scanned: number;
  readonly bytesMax: number;
}

export class Replay {
  /** True if the viewer was ahead of the gateway in some partition (invariant 2). */
  readonly beganAhead: boolean;
  readonly #logId: string;
  /** The last entry read in each partition. The buffer gives some deletions fractional indexes. */
  readonly #indexes: number[];
  /** The gateway's indexes when the replay began. */
  readonly #initial: readonly number[];
  /** The last replayed report of each host, whose metadata the viewer has. */
  readonly #described = new Map<string, LiveReport>();
  /** An entry that is partly read, and the number of its items that are done. */
  #partial: { readonly entry: LogEntry; readonly offset: number } | undefined;
  #skippingSinceMs: number | undefined;

  constructor(
    private readonly source: ReplaySource,
    private readonly channel: LiveChannel,
    from: Position,
    current: Position,
  ) {
    this.#logId = from.logId;
    this.#indexes = [...from.indexes];
    this.#initial = current.indexes;
    this.beganAhead = from.indexes.some((index, partition) => index > (current.indexes[partition] ?? 0));
  }

  /** The position up to which the viewer has all entries. */
  get position(): Position {
    return { logId: this.#logId, indexes: this.#indexes.map(Math.floor) };
  }

  /** True if the buffer has evicted entries that the replay still needs. */
  get expired(): boolean {
    return !this.source.buffer.covers({ logId: this.#logId, indexes: this.#indexes });
  }

  /** True if the replay is exactly at `position` (invariant 1). */
  isAt({ indexes }: Position): boolean {
    const reached = this.#indexes.every((index, partition) => Math.floor(index) === indexes[partition]);
    return reached && this.source.buffer.next(this.#indexes, indexes) === undefined;
  }

  /**
   * True if entries have been skipped for AHEAD_MS_MAX and the viewer is still ahead. A partition without new
   * entries does not count: nothing is lost there.
   */
  isTooFarAhead({ indexes }: Position, nowMs: number): boolean {
    const skipping = indexes.some(
      (index, partition) =>
        index !== this.#initial[partition] && index + 1 <= (this.#indexes[partition] as number),
    );
    this.#skippingSinceMs = skipping ? (this.#skippingSinceMs ?? nowMs) : undefined;
    return nowMs - (this.#skippingSinceMs ?? nowMs) >= AHEAD_MS_MAX;
  }

  /**
   * Reads at most one frame of entries up to `upTo`. The update may be empty. Returns undefined if the replay
   * must wait for new entries or for the channel's matching. The frame ends at about `bytesMax`.
   */
  read(upTo: Position, serverTimeMs: number, bytesMax: number): ChannelUpdate | undefined {
    const page: Page = { forgotten: [], hosts: [], reports: [], values: 0, scanned: 0, bytesMax };
    while (!isFull(page) && page.scanned < SCANNED_MAX) {
      const entry = this.#partial?.entry ?? this.source.buffer.next(this.#indexes, upTo.indexes);
      if (entry === undefined) this.#skipEmptyEntries(upTo);
      if (entry === undefined || !this.#readEntry(entry, page)) break;
    }
    if (page.scanned === 0) return undefined;
    const { forgotten, hosts, reports } = page;
    const { position } = this;
    const lists = { ...(forgotten.length > 0 && { forgotten }), ...(hosts.length > 0 && { hosts }), reports };
    const body = encodeUpdateBody({ serverTimeMs, ...lists, position });
    const uses = new Set(reports.map(({ schema }) => schema));
    return { body, uses, schemas: [], forgotten, hosts, reports, position };
  }

  /** Returns true if the entry was read to its end. */
  #readEntry(entry: LogEntry, page: Page): boolean {
    const { reports, deleted } = entry;
    if (this.#partial === undefined && !(fits(entry, page) && this.#requestMatches(entry))) return false;
    for (let offset = this.#partial?.offset ?? 0; offset < reports.length + deleted.length; offset++) {
      const report = reports[offset];
      if (isFull(page) || (report !== undefined && !this.#addReport(report, entry, page))) {
        this.#partial = { entry, offset };
        return false;
      }
      if (report === undefined) this.#addDeletion(deleted[offset - reports.length] as string, page);
      page.scanned++;
    }
    this.#partial = undefined;
    this.#indexes[entry.partition] = entry.index;
    return true;
  }

  /** Returns true if the channel has matched all visible reports of the entry. */
  #requestMatches(entry: LogEntry): boolean {
    const visible = entry.reports.filter((report) => this.#isVisible(report, entry));
    return this.channel.requestMatches(visible);
  }

  #isVisible({ hostId }: LiveReport, entry: LogEntry): boolean {
    return this.source.inScope(hostId) && !this.source.buffer.isDeletedAfter(hostId, entry);
  }

  /** Returns false if the channel has yet to match the report. */
  #addReport(report: LiveReport, entry: LogEntry, page: Page): boolean {
    const { hostId } = report;
    if (!this.#isVisible(report, entry)) return true;
    if (!this.channel.requestMatches([report])) return false;
    const projected = this.channel.project(report);
    if (projected === undefined) return true;
    const described = this.#described.get(hostId);
    if (described === undefined || !sameMetadata(described, report)) {
      page.hosts.push(wireHost(report));
      this.#described.set(hostId, { ...report, values: [] });
    }
    page.reports.push(projected);
    page.values += projected.values.length;
    return true;
  }

  #addDeletion(hostId: string, page: Page): void {
    if (!this.source.inScope(hostId) || !this.channel.filter.matchesId(hostId)) return;
    this.#described.delete(hostId);
    page.forgotten.push(hostId);
  }

  #skipEmptyEntries(upTo: Position): void {
    for (const [partition, index] of upTo.indexes.entries()) {
      const reached = Math.min(index, this.source.buffer.head(partition));
      this.#indexes[partition] = Math.max(this.#indexes[partition] as number, reached);
    }
  }
}

/** True if the page would be full with this many more items and values. */
function isFull(page: Page, moreItems = 0, moreValues = 0): boolean {
  const items = page.reports.length + page.forgotten.length + moreItems;
  const values = page.values + moreValues;
  if (values * VALUE_BYTES + items * REPORT_BYTES >= page.bytesMax) return true;
  return items >= REPORTS_PER_FRAME_MAX || values >= VALUES_PER_FRAME_MAX;
}

/** True if the entry may start in this page (invariant 4). */
function fits({ reports, deleted }: LogEntry, page: Page): boolean {
  if (page.reports.length + page.forgotten.length === 0) return true;
  // A frame's deletions apply before its reports, so a deletion must not join earlier reports.
  if (deleted.length > 0 && page.reports.length > 0) return false;
  const values = reports.reduce((sum, report) => sum + report.values.length, 0);
  return !isFull(page, reports.length + deleted.length, values);
}
