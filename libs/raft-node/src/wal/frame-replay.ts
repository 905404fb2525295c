/**
 * Replays frames in order to rebuild the state of each group.
 *
 * 1. An entry's location is the last location that any frame wrote it to. Obsolete segments may or may not be
 *    among those replayed. That is harmless, because the first frame of every later segment restates the
 *    state of all groups.
 * 2. After replay, every entry of every log must have a location.
 */
import { assert, Fault } from '@ringwatch/kernel';
import { EMPTY_HARD_STATE } from '@ringwatch/raft';
import type { GroupImage } from '../wal/group-log.ts';
import { RunList } from '../wal/run-list.ts';
import type { FrameInfo, Section } from '../wal/wal-frame.ts';
import { readDropped, readEntriesHeader, readSnapshot, readState, SECTION } from '../wal/wal-section.ts';
import type { WalSegment } from '../wal/wal-segment.ts';

/** A group, and the number of the last frame that included its state. */
type Replaying = GroupImage & { stateIn: number };

export class FrameReplay {
  readonly groups = new Map<number, Replaying>();
  /** The numbers of the segments that were declared as dropped. */
  readonly dropped = new Set<number>();

  apply(segment: WalSegment, bytes: Buffer, frame: FrameInfo): void {
    let isFirstOfSegment = false;
    for (const section of frame.sections) {
      isFirstOfSegment ||= section.kind === SECTION.segments;
      this.#applySection(segment, bytes, section, frame.number);
    }
    if (!isFirstOfSegment) return;
    // A group without state in the first frame of a segment was removed before that frame.
    for (const [id, { stateIn }] of this.groups) if (stateIn !== frame.number) this.groups.delete(id);
  }

  /** @throws {Fault} `data_loss` if an entry has no location. */
  check(): void {
    for (const [id, { runs, start, lastIndex }] of this.groups) {
      runs.compact(start.index, ignore);
      const missing =
        lastIndex > (runs.length === 0 ? start.index : runs.last)
          ? { first: Math.max(start.index, runs.length === 0 ? 0 : runs.last) + 1, last: lastIndex }
          : runs.findGap(start.index + 1);
      if (missing === undefined) continue;
      const detail = `the log lacks entries ${missing.first} to ${missing.last} of group ${id}`;
      throw new Fault('data_loss', detail, { reason: 'log_corrupt' });
    }
  }

  /** Registers with each segment the bytes that each group still needs from it. */
  hold(chain: readonly WalSegment[]): void {
    const segments = new Map(chain.map((segment) => [segment.number, segment]));
    for (const [id, { runs }] of this.groups) {
      for (let i = 0; i < runs.length; i++) {
        const { segment, sizeBytes } = runs.run(i);
        const holder = segments.get(segment);
        assert(holder !== undefined, `group ${id} needs segment ${segment}, which was dropped`);
        holder.hold(id, sizeBytes);
      }
    }
  }

  #applySection(segment: WalSegment, bytes: Buffer, section: Section, frame: number): void {
    switch (section.kind) {
      case SECTION.segments:
        // The snapshot metadata of the remaining groups follows in this frame.
        for (const group of this.groups.values()) group.snapshotMeta = undefined;
        break;
      case SECTION.dropped:
        for (const number of readDropped(bytes, section)) this.dropped.add(number);
        break;
      case SECTION.removed:
        this.groups.delete(section.group);
        break;
      case SECTION.snapshot:
        this.#group(section.group).snapshotMeta = readSnapshot(bytes, section);
        break;
      case SECTION.state:
        this.#applyState(this.#group(section.group), bytes, section, frame);
        break;
      case SECTION.moved:
      case SECTION.entries:
        this.#applyEntries(this.#group(section.group), segment, bytes, section);
        break;
      default:
        throw new Fault('unimplemented', `${segment.path} has an unknown section kind ${section.kind}`);
    }
  }

  #applyState(group: Replaying, bytes: Buffer, section: Section, frame: number): void {
    const { hardState, start, lastIndex } = readState(bytes, section);
    group.hardState = hardState;
    group.start = start;
    group.lastIndex = lastIndex;
    group.stateIn = frame;
    group.runs.truncate(lastIndex, ignore);
    group.runs.compact(start.index, ignore);
  }

  #applyEntries(group: Replaying, segment: WalSegment, bytes: Buffer, section: Section): void {
    const { first, term, count } = readEntriesHeader(bytes, section);
    const last = first + count - 1;
    if (section.kind === SECTION.entries) {
      group.runs.truncate(first - 1, ignore);
      group.lastIndex = last;
    }
    const { at, sizeBytes } = section;
    group.runs.place({ first, last, term, segment: segment.number, at, sizeBytes }, ignore);
  }

  #group(id: number): Replaying {
    const known = this.groups.get(id);
    if (known !== undefined) return known;
    const group = {
      hardState: EMPTY_HARD_STATE,
      snapshotMeta: undefined,
      start: { index: 0, term: 0 },
      lastIndex: 0,
      runs: new RunList(),
      stateIn: 0,
    };
    this.groups.set(id, group);
    return group;
  }
}

const ignore = (): void => undefined;
