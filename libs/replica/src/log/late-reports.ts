/**
 * Where the retained late reports lie in the log. The partition's own index leaves them out, for only the
 * history knows what was there before; but a store may lose what it had of them, and get it again.
 */
import { recordFingerprint, Timeline, ReportStatus, type Place } from '@ringwatch/partition';
import { blockIn, type RetainedEntry } from './retained-log.ts';

export class LateReports {
  readonly #byHost = new Map<string, Timeline>();

  /**
   * Takes in the late reports of an applied entry; of several for one timestamp the first stays, where it was
   * logged last.
   */
  add({ entry, index, statuses }: RetainedEntry): void {
    const block = blockIn(entry);
    if (block === undefined || !statuses.includes(ReportStatus.late)) return;
    for (let at = block.start, i = 0; at < block.end; at = block.next(at), i++) {
      if (statuses[i] !== ReportStatus.late) continue;
      const hostId = block.hostIdAt(at);
      const timestamp = block.timestampAt(at);
      const late = this.#byHost.get(hostId) ?? new Timeline();
      this.#byHost.set(hostId, late);
      const fingerprint = recordFingerprint(block, at);
      const position = late.find(timestamp);
      if (position < 0) late.insert(timestamp, index, at, fingerprint);
      else if (late.fingerprintAt(position) === fingerprint) late.move(position, index, at);
    }
  }

  /**
   * Those of a host with start <= timestamp < end, oldest first, at most `limit`. `lastIndex` is the last one
   * applied.
   */
  placesOf(hostId: string, start: number, end: number, limit: number, lastIndex: number): Place[] {
    return this.#byHost.get(hostId)?.range(start, end, limit, lastIndex) ?? [];
  }

  /** The log is retained from `firstIndex` on. */
  trim(firstIndex: number, lastIndex: number): void {
    for (const [hostId, late] of this.#byHost) {
      late.forgetBefore(firstIndex, lastIndex);
      if (late.length === 0) this.#byHost.delete(hostId);
    }
  }

  forget(hostId: string): void {
    this.#byHost.delete(hostId);
  }
}
