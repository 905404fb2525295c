/**
 * Logs again what a storage cluster may lack, so that the log can forget the original entries: an unreachable
 * cluster then holds up no hosts but its own.
 *
 * 1. Nothing that a place may lack is left behind: `carried` moves on when the entries are committed.
 * 2. Reports of hosts that were deleted stay behind; the target is told of the deletions when it can be
 *    reached again: `heard` keeps from where on.
 * 3. The places of a cluster, raw reports and packed history, share one copy. Where there are several, as
 *    after a change of leader, one is carried on.
 * 4. What belongs only to a place that keeps up stays behind.
 *
 * Tested by carry.spec.ts, targets.spec.ts and the simulation in libs/testing/src/replica-simulation.
 */
import type { Selection } from '@ringwatch/metrics';
import type { PartitionState } from '@ringwatch/partition';
import type { FlushMark } from '../ports.ts';
import { lossOf } from './resumption.ts';
import { countedRecords, type RetainedLog, type TakesHost } from '../log/retained-log.ts';

export interface CarrierOptions {
  readonly retained: RetainedLog;
  readonly state: Pick<PartitionState, 'appliedIndex' | 'forgottenUntil' | 'hosts'>;
  /** Where what the log has of a host at an index belongs. */
  readonly placesAt: (hostId: string, index: number) => readonly string[];
  /** Places of the cluster that take no reports just now. */
  readonly failing: () => readonly string[];
  /** Logs reports whose hosts were there at index `asOf`. */
  readonly log: (selections: readonly Selection[], asOf: number) => Promise<unknown>;
}

/** What is known of a target that has not answered yet. */
export const NEVER_REACHED: FlushMark = { identity: { server: '', data: '' }, flushed: 0, believed: 0 };

type Remember = (mark: FlushMark) => Promise<void>;

/** What is a target's own, of several. */
export interface OwnReports {
  readonly takes: TakesHost;
  /** See {@link Carrier.carry}. */
  readonly carry: (mark: FlushMark, remember: Remember) => Promise<void>;
  /** True while the log keeps much for it that others have. */
  readonly isInTheWay: () => boolean;
}

/** What `places` have in the entries after `after` up to `until`; its copy comes later than that. */
interface Span {
  readonly places: ReadonlySet<string>;
  readonly after: number;
  readonly until: number;
  /** It has its copy up to here. */
  done: number;
  /** The reports that have one, until all have. */
  readonly logged: Set<string>;
}

/** Of one cluster, for as long as this replica leads. */
export class Carrier {
  #span: Span | undefined;
  /** The places that are being carried on. */
  readonly #carried = new Set<string>();
  /** Resolves when no place reads or logs a part. */
  #turn: Promise<unknown> = Promise.resolve();

  constructor(private readonly options: CarrierOptions) {}

  /** How far a place gets from `index` by the copies that are there. */
  copiedFrom(place: string, index: number): number {
    return Math.max(index, this.#spanAt(place, index)?.done ?? index);
  }

  /**
   * Carries a place on: to the end of what is in the log now, or of what another place has begun with.
   * @param mark what is known of its target.
   */
  async carry(place: string, mark: FlushMark, remember: Remember): Promise<void> {
    this.#carried.add(place);
    await this.#carry(place, mark, remember).finally(() => this.#carried.delete(place));
  }

  async #carry(place: string, mark: FlushMark, remember: Remember): Promise<void> {
    const { retained, state } = this.options;
    let known = mark;
    for (let until = state.appliedIndex; coveredBy(known) < until;) {
      const trimmed = retained.firstIndex - 1;
      if (coveredBy(known) < trimmed) {
        // What the log has forgotten the target had, but a failover of it may cost that now; unless it was
        // replaced while a trim was on its way.
        const { flushed, carried = 0, heard = flushed } = known;
        const lost = Math.max(flushed, carried) < trimmed ? { ...lossOf(state), heard } : {};
        known = { ...known, ...lost, believed: trimmed, flushed: Math.max(flushed, trimmed) };
      }
      const covered = coveredBy(known);
      const copied = this.#turn.then(() => this.#copyBeyond(place, covered));
      this.#turn = copied.catch(() => undefined);
      const span = await copied;
      until = span.until;
      known = { ...known, carried: span.done };
      await remember(known);
    }
  }

  #spanAt(place: string, index: number): Span | undefined {
    const span = this.#span;
    return span?.places.has(place) === true && span.after <= index && index < span.until ? span : undefined;
  }

  /** @returns a span that is done further than `index`. */
  async #copyBeyond(place: string, index: number): Promise<Span> {
    const span = this.#spanAt(place, index) ?? {
      places: new Set([...this.#carried, ...this.options.failing()]),
      after: index,
      until: this.options.state.appliedIndex,
      done: index,
      logged: new Set<string>(),
    };
    this.#span = span;
    try {
      while (span.done <= index && span.done < span.until) span.done = await this.#copyPart(span);
    } catch (error) {
      // It names reports that may have no copy.
      this.#span = undefined;
      throw error;
    }
    if (span.done === span.until) span.logged.clear();
    return span;
  }

  /** @returns index of the last entry whose reports were logged again. */
  async #copyPart({ places, done, until, logged }: Span): Promise<number> {
    const { retained, state, placesAt, log } = this.options;
    // What comes later has the copies that were just made.
    const entries = (await retained.read(done + 1)).filter(({ index }) => index <= until);
    const isThere = (hostId: string, index: number): boolean =>
      placesAt(hostId, index).some((place) => places.has(place)) &&
      (state.hosts.get(hostId)?.sinceIndex ?? Infinity) <= index;
    const isFirst = ({ block }: Selection, at: number): boolean => {
      const hostId = block.hostIdAt(at);
      const report = `${state.hosts.get(hostId)?.sinceIndex} ${block.timestampAt(at)} ${hostId}`;
      if (logged.has(report)) return false;
      logged.add(report);
      return true;
    };
    const selections = entries
      .flatMap((entry) => countedRecords(entry, isThere))
      .map((all) => ({ ...all, records: all.records.filter((at) => isFirst(all, at)) }))
      .filter(({ records }) => records.length > 0);
    if (selections.length > 0) await log(selections, state.appliedIndex);
    return entries.at(-1)?.index ?? until;
  }
}

/** Up to here the target has everything even after a failover, or finds it later in the log. */
function coveredBy({ believed, carried = 0 }: FlushMark): number {
  return Math.max(believed, carried);
}
