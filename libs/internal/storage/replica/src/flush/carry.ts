/**
 * Carries reports forward: appends a copy of the reports that a storage cluster may lack, so that the
 * original entries can be trimmed. An unreachable cluster then blocks only its own hosts.
 *
 * 1. No report that a tier may lack is dropped: `carried` advances only after the copies are committed.
 * 2. Reports of deleted hosts are not copied. The target receives the deletions when it is reachable again,
 * starting after `heard`.
 * 3. The tiers of a cluster share one copy. If several copies exist, as after a leader change, only one is
 * carried forward.
 * 4. Reports that belong only to a tier that keeps up are not copied.
 * 5. Samples are copied like reports, in whole groups.
 * 6. A copy is not masked. Its `asOf` precedes the series deletions of its original, so they cover it.
 *
 * Tested by carry.spec.ts, targets.spec.ts and the simulation in
 * libs/internal/testing/src/replica-simulation.
 */
import type { Selection } from '@ringwatch/metrics';
import { dataIndexOf, fingerprintOf, type PartitionState, type SampleGroup } from '@ringwatch/partition';
import { splitByDeletions, type DeletionState } from '../deletion/mask-log.ts';
import { acceptedGroups } from '../log/sample-index.ts';
import type { FlushMark } from '../ports.ts';
import { lossOf } from './resumption.ts';
import { countedRecords, type RetainedEntry, type RetainedLog, type TakesHost } from '../log/retained-log.ts';

export interface CarrierOptions {
  readonly retained: RetainedLog;
  readonly state: Pick<PartitionState, 'appliedIndex' | 'forgottenUntil' | 'hosts' | 'routes'> &
    DeletionState;
  /** Returns the tiers to which a host's reports at a log index are routed. */
  readonly tiersAt: (hostId: string, index: number) => readonly string[];
  /** Returns the tiers of the cluster that are currently failing. */
  readonly failing: () => readonly string[];
  /** Appends copies of reports whose hosts existed at index `asOf`. */
  readonly log: (selections: readonly Selection[], asOf: number) => Promise<unknown>;
  /** Likewise for groups of samples, the oldest of which is in entry `copiedFrom`. */
  readonly logSamples: (groups: readonly SampleGroup[], asOf: number, copiedFrom: number) => Promise<void>;
}

/** The mark of a target that has not responded yet. */
export const NEVER_REACHED: FlushMark = { identity: { server: '', data: '' }, flushed: 0, believed: 0 };

type Remember = (mark: FlushMark) => Promise<void>;

/** One target's share of the reports, when there are several targets. */
export interface OwnReports {
  readonly takes: TakesHost;
  /** See {@link Carrier.carry}. */
  readonly carry: (mark: FlushMark, remember: Remember) => Promise<void>;
  /** True while this target alone keeps the log from trimming a large part that other targets have. */
  readonly isInTheWay: () => boolean;
}

/** The reports of `tiers` in the entries (`after`, `until`]. Their copies are appended after `until`. */
interface Span {
  readonly tiers: ReadonlySet<string>;
  readonly after: number;
  readonly until: number;
  /** Entries up to this index have been copied. */
  done: number;
  /** Keys of the reports and groups copied so far, for deduplication. Cleared when the span is complete. */
  readonly logged: Set<string>;
}

/** Carries the reports of one cluster forward. It lives for one leadership term of this replica. */
export class Carrier {
  #span: Span | undefined;
  /** The tiers that are currently being carried forward. */
  readonly #carried = new Set<string>();
  /** Serialises copying: resolves when no tier is reading or appending a part. */
  #turn: Promise<unknown> = Promise.resolve();

  constructor(private readonly options: CarrierOptions) {}

  /** Returns the index up to which existing copies cover a tier, starting from `index`. */
  copiedFrom(tier: string, index: number): number {
    return Math.max(index, this.#spanAt(tier, index)?.done ?? index);
  }

  /**
   * Carries a tier forward to the current end of the log, or to the end of a span that another tier started.
   * @param mark the flush progress of its target.
   */
  async carry(tier: string, mark: FlushMark, remember: Remember): Promise<void> {
    this.#carried.add(tier);
    await this.#carry(tier, mark, remember).finally(() => this.#carried.delete(tier));
  }

  async #carry(tier: string, mark: FlushMark, remember: Remember): Promise<void> {
    const { retained, state } = this.options;
    let known = mark;
    for (let until = state.appliedIndex; coveredBy(known) < until;) {
      const trimmed = retained.firstIndex - 1;
      if (coveredBy(known) < trimmed) {
        // The target had the trimmed entries, though a failover could now lose them. The exception is a
        // target that was replaced while a trim was in flight: it has lost them already.
        const { flushed, carried = 0, heard = flushed } = known;
        const lost = Math.max(flushed, carried) < trimmed ? { ...lossOf(state, 'shared'), heard } : {};
        known = { ...known, ...lost, believed: trimmed, flushed: Math.max(flushed, trimmed) };
      }
      const covered = coveredBy(known);
      const copied = this.#turn.then(() => this.#copyBeyond(tier, covered));
      this.#turn = copied.catch(() => undefined);
      const span = await copied;
      until = span.until;
      known = { ...known, carried: span.done };
      await remember(known);
    }
  }

  #spanAt(tier: string, index: number): Span | undefined {
    const span = this.#span;
    return span?.tiers.has(tier) === true && span.after <= index && index < span.until ? span : undefined;
  }

  /** @returns a span that has been copied beyond `index`. */
  async #copyBeyond(tier: string, index: number): Promise<Span> {
    const span = this.#spanAt(tier, index) ?? {
      tiers: new Set([...this.#carried, ...this.options.failing()]),
      after: index,
      until: this.options.state.appliedIndex,
      done: index,
      logged: new Set<string>(),
    };
    this.#span = span;
    try {
      while (span.done <= index && span.done < span.until) span.done = await this.#copyPart(span);
    } catch (error) {
      // Discard the span, because `logged` may list reports whose copy failed.
      this.#span = undefined;
      throw error;
    }
    if (span.done === span.until) span.logged.clear();
    return span;
  }

  /** @returns the index of the last entry that was copied. */
  async #copyPart(span: Span): Promise<number> {
    const { done, until } = span;
    const { retained, state } = this.options;
    // Later entries include the copies that were just appended.
    const entries = (await retained.read(done + 1)).filter(({ index }) => index <= until);
    for (const run of splitByDeletions(state.seriesDeletions, entries, dataIndexOf)) {
      await this.#copyReports(run, span);
      await this.#copySamples(run, span);
    }
    return entries.at(-1)?.index ?? until;
  }

  /** Invariant 6. Equal data on both sides of a deletion is copied twice, so `era` is a part of its key. */
  #rankOf([first]: readonly RetainedEntry[]): { readonly era: number; readonly asOf: number } {
    const { seriesDeletions, appliedIndex } = this.options.state;
    const { previous = 0, next = Infinity } =
      seriesDeletions?.neighboursOf(dataIndexOf(first as RetainedEntry)) ?? {};
    return { era: previous, asOf: Math.min(next - 1, appliedIndex) };
  }

  async #copyReports(entries: readonly RetainedEntry[], { tiers, logged }: Span): Promise<void> {
    const { state, tiersAt, log } = this.options;
    const { era, asOf } = this.#rankOf(entries);
    const isThere = (hostId: string, index: number): boolean =>
      tiersAt(hostId, index).some((tier) => tiers.has(tier)) &&
      (state.hosts.get(hostId)?.sinceIndex ?? Infinity) <= index;
    const isFirst = ({ block }: Selection, at: number): boolean => {
      const hostId = block.hostIdAt(at);
      const report = `${era} ${state.hosts.get(hostId)?.sinceIndex} ${block.timestampAt(at)} ${hostId}`;
      if (logged.has(report)) return false;
      logged.add(report);
      return true;
    };
    const selections = entries
      .flatMap((entry) => countedRecords(entry, isThere))
      .map((all) => ({ ...all, records: all.records.filter((at) => isFirst(all, at)) }))
      .filter(({ records }) => records.length > 0);
    if (selections.length > 0) await log(selections, asOf);
  }

  /** Equal groups of a host hold equal samples, because series numbers are stable in the retained log. */
  async #copySamples(entries: readonly RetainedEntry[], { tiers, logged }: Span): Promise<void> {
    const { state, logSamples } = this.options;
    const { era, asOf } = this.#rankOf(entries);
    const groups: SampleGroup[] = [];
    let copiedFrom = Number.POSITIVE_INFINITY;
    for (const entry of entries) {
      for (const group of acceptedGroups(entry)) {
        const { hostId, view, at, byteLength } = group;
        const sinceIndex = state.hosts.get(hostId)?.sinceIndex ?? Infinity;
        if (sinceIndex > entry.index || !tiers.has(state.routes.sampleTierAt(hostId, entry.index) ?? ''))
          continue;
        const key = `samples ${era} ${sinceIndex} ${fingerprintOf(view, at, at + byteLength, 0)} ${hostId}`;
        if (logged.has(key)) continue;
        logged.add(key);
        groups.push(group);
        copiedFrom = Math.min(copiedFrom, entry.index);
      }
    }
    if (groups.length > 0) await logSamples(groups, asOf, copiedFrom);
  }
}

/** Up to this index, every report either survives a failover of the target or has a later copy in the log. */
function coveredBy({ believed, carried = 0 }: FlushMark): number {
  return Math.max(believed, carried);
}
