/**
 * Decides when a group takes a snapshot and how far it then compacts the log. A snapshot is taken after
 * `snapshotEveryBytes`, on request, and when a follower needs one and the latest snapshot is unusable.
 *
 * If the application holds part of the log, a snapshot takes effect only once it is older than that part, so
 * that a node that starts from the snapshot applies all held entries normally.
 *
 * The groups of a process often grow at the same rate. Their first snapshots are staggered over different
 * fractions of `snapshotEveryBytes`, so that later snapshots do not coincide either.
 */
import type { ConfState } from '@ringwatch/raft';
import type { ApplyQueue } from './apply-queue.ts';
import type { GroupLog } from '../wal/group-log.ts';
import { FIRST_INDEX, type GroupSettings } from './group-options.ts';
import type { GroupSnapshots } from './group-snapshots.ts';
import type { SnapshotSource } from '../peers/peer-transport.ts';
import type { LogPosition } from './proposals.ts';

/** The parts of its group that the taker uses. */
export interface TakerContext {
  readonly log: GroupLog;
  readonly snapshots: GroupSnapshots;
  readonly applies: ApplyQueue;
  readonly settings: Pick<
    GroupSettings,
    'id' | 'snapshotEveryBytes' | 'retainFrom' | 'retainEntries' | 'holds'
  >;
  /** The last applied entry, and the membership as of that entry. */
  readonly applied: () => LogPosition;
  readonly confState: () => ConfState;
  /** The lowest index that a follower still needs, or Infinity. */
  readonly needed: () => number;
  readonly wake: () => void;
  readonly afterDurable: (run: () => void) => void;
}

/** Maximum number of snapshots waiting to take effect. No further snapshot is taken at this limit. */
const WAITING_MAX = 16;
/** Beyond this many waiting snapshots, their interval grows, so that they span a long held part evenly. */
const WAITING_USUAL = 4;

/** A failed snapshot is retried after this many ticks. An idle group would otherwise never retry it. */
const RETRY_TICKS = 1_000;

/** The fractional parts of multiples of the golden ratio are well spread for any number of groups. */
const GOLDEN_RATIO_FRACTION = 0.618034;

/** A snapshot that is on disk. */
type Written = LogPosition & { readonly confState: ConfState };

export class SnapshotTaker {
  readonly #context: TakerContext;
  #wanted = false;
  #taking = false;
  #bytesSince = 0;
  #ticksSinceFailure = 0;
  /** Applied bytes after which the next snapshot is taken. */
  #dueBytes: number;
  /** First index that the application holds. */
  #heldFrom = 0;
  /** Written snapshots that are not yet older than the held index, oldest first. */
  #waiting: Written[] = [];
  /** Number of snapshots taken since startup. */
  taken = 0;

  constructor(context: TakerContext) {
    this.#context = context;
    this.#dueBytes =
      context.settings.snapshotEveryBytes * (1 - (((context.settings.id - 1) * GOLDEN_RATIO_FRACTION) % 1));
  }

  /** Requests a snapshot in the next turn. */
  want(): void {
    this.#wanted = true;
    this.#context.wake();
  }

  /** Declares that the application needs only the entries from `index` on. */
  hold(index: number): void {
    this.#heldFrom = Math.max(this.#heldFrom, index);
    const older = this.#waiting.filter((meta) => meta.index < this.#heldFrom);
    const newest = older.at(-1);
    if (newest === undefined) return;
    this.#waiting = this.#waiting.slice(older.length);
    this.#activate(newest);
    this.#context.wake();
  }

  /** Called when the log is full. Requests a snapshot if that would allow more compaction. */
  relieve(): void {
    const { log, applied, settings } = this.#context;
    const known = log.snapshotMeta?.index ?? 0;
    if (!settings.holds && applied().index > known && !this.#taking) this.want();
  }

  tick(): void {
    if (!this.#context.snapshots.isFailing || this.#taking) return;
    this.#ticksSinceFailure++;
    if (this.#ticksSinceFailure < RETRY_TICKS) return;
    this.#ticksSinceFailure = 0;
    this.want();
  }

  /** Counts applied bytes, and requests a snapshot when one is due. */
  applied(bytes: number): void {
    this.#bytesSince += bytes;
    if (this.#bytesSince >= this.#dueBytes) this.want();
  }

  /** Resets the counters after the state was replaced by the leader's snapshot. */
  restored(): void {
    this.#bytesSince = 0;
    this.#waiting = [];
  }

  /**
   * Returns whether the latest snapshot can be sent, and requests a new snapshot if not. The bootstrap
   * snapshot has no file, because it is the initial state. It is sent only if the application holds the log;
   * otherwise a new snapshot saves the joining node from replaying most of the log.
   */
  canSend(): boolean {
    const { log, snapshots, settings } = this.#context;
    const meta = log.snapshotMeta;
    if (meta !== undefined && snapshots.has(meta)) return true;
    if (settings.holds && meta?.index === FIRST_INDEX) return true;
    // This is called on every heartbeat. A snapshot that is in progress or waiting may be enough.
    if (!this.#taking && this.#waiting.length === 0) this.want();
    return false;
  }

  /** Starts a requested snapshot, and writes part of the snapshot in progress. */
  turn(): void {
    const { applies, snapshots, settings } = this.#context;
    if (this.#wanted && !this.#taking && this.#waiting.length < WAITING_MAX) {
      this.#wanted = false;
      this.#taking = true;
      this.#bytesSince = 0;
      this.#dueBytes = settings.snapshotEveryBytes * Math.max(1, this.#waiting.length / WAITING_USUAL);
      applies.snapshot((source) => this.#write(source));
    }
    snapshots.turn();
  }

  #write(source: SnapshotSource): void {
    const { snapshots, applied, confState, wake } = this.#context;
    snapshots.write({ ...applied(), confState: confState() }, source, (meta) => {
      this.#taking = false;
      if (meta !== undefined) this.#written(meta);
      wake();
    });
    wake();
  }

  #written(meta: Written): void {
    if (meta.index < (this.#context.log.snapshotMeta?.index ?? 0)) return;
    this.taken++;
    if (this.#context.settings.holds && meta.index >= this.#heldFrom) this.#waiting.push(meta);
    else this.#activate(meta);
  }

  /** Records the snapshot in the log as the current one, and compacts the entries that it covers. */
  #activate(meta: Written): void {
    const { log, snapshots, afterDurable } = this.#context;
    log.saveSnapshotMeta(meta);
    log.setHardState(log.hardState, true);
    afterDurable(() => snapshots.removeBefore(meta));
    const compacted = Math.min(this.#retainedFrom(meta.index) - 1, meta.index);
    if (compacted >= log.firstIndex) log.compact(compacted);
  }

  /**
   * Returns the first index to retain. Entries needed by active followers or after an in-flight snapshot are
   * kept, or those followers could need new snapshots forever, unless the log is already half full.
   */
  #retainedFrom(index: number): number {
    const { log, settings, needed } = this.#context;
    const { retainFrom, retainEntries } = settings;
    const compactsAll = settings.holds || log.pinsOldest;
    const byDefault = compactsAll ? index + 1 : index - retainEntries + 1;
    const wanted = retainFrom === undefined ? byDefault : retainFrom(index);
    return log.isTight ? wanted : Math.min(wanted, needed());
  }
}
