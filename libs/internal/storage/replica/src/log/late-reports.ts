/**
 * Indexes the late reports in the retained log. The partition's own index omits them, because only the store
 * knows whether an earlier report has the same key. They are still needed if the store loses them.
 */
import {
  Mask,
  recordFingerprint,
  ReportStatus,
  Timeline,
  type ReportLocation,
  type Tombstone,
} from '@ringwatch/partition';
import { blockIn, type RetainedEntry } from './retained-log.ts';

export class LateReports {
  readonly #byHost = new Map<string, Timeline>();

  /**
   * Indexes the late reports of an applied entry. For each timestamp the first content wins, at its most
   * recent log position.
   */
  add({ entry, index, statuses }: RetainedEntry): void {
    const block = blockIn(entry);
    if (block === undefined || !statuses.includes(ReportStatus.late)) return;
    for (let at = block.start, i = 0; at < block.end; at = block.next(at), i++) {
      if (statuses[i] !== ReportStatus.late) continue;
      const hostId = block.hostIdAt(at);
      const timestamp = block.timestampAt(at);
      const late = this.#byHost.getOrInsertComputed(hostId, () => new Timeline());
      const fingerprint = recordFingerprint(block, at);
      const position = late.find(timestamp);
      if (position < 0) late.insert(timestamp, index, at, fingerprint);
      else if (late.fingerprintAt(position) === fingerprint) late.move(position, index, at);
    }
  }

  /**
   * Returns the log positions of up to `limit` late reports of a host in [start, end), oldest first.
   * `lastIndex` is the last applied index.
   */
  locationsOf(
    hostId: string,
    start: number,
    end: number,
    limit: number,
    lastIndex: number,
  ): ReportLocation[] {
    return this.#byHost.get(hostId)?.range(start, end, limit, lastIndex) ?? [];
  }

  /** Drops the reports before `firstIndex`, the first retained index. */
  trim(firstIndex: number, lastIndex: number): void {
    for (const [hostId, late] of this.#byHost) {
      late.forgetBefore(firstIndex, lastIndex);
      if (late.length === 0) this.#byHost.delete(hostId);
    }
  }

  /** Drops the reports that are deleted as a whole, so that a new report can take their timestamp. */
  delete(tombstones: readonly Tombstone[]): void {
    for (const [hostId, late] of this.#byHost) {
      const mask = Mask.of(tombstones, hostId, 'reported');
      if (mask !== undefined) late.remove((timestamp) => mask.deletesReport(timestamp));
    }
  }

  forget(hostId: string): void {
    this.#byHost.delete(hostId);
  }
}
