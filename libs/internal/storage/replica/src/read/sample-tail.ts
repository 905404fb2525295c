/**
 * The part of a scan of samples that comes from the retained log. The groups of many hosts are read in one
 * pass over their entries, because an entry that is not cached has to be read back from disk.
 */
import { Fault } from '@ringwatch/kernel';
import { justAfter } from '@ringwatch/metrics';
import { dataIndexOf, type HostRecord, type PartitionState } from '@ringwatch/partition';
import { firstMsFrom, type PageRange, type SampleSeries } from '@ringwatch/samples';
import { gatherUndeleted, type LoggedGroup } from '../deletion/mask-log.ts';
import { gone, type RetainedEntry, type RetainedLog } from '../log/retained-log.ts';
import type { GroupLocation } from '../log/sample-index.ts';
import { mayInterleave } from './earlier-history.ts';
import { isReadable } from './history-check.ts';
import { locallyFlushed } from './log-tail.ts';
import type { History } from '../target.ts';

export interface SampleSources {
  readonly state: PartitionState;
  readonly retained: RetainedLog;
  readonly historiesOf: (hostId: string) => readonly History[];
}

interface TailRequest extends PageRange {
  readonly matchesKey?: ((key: string) => boolean) | undefined;
  readonly skipsLog?: boolean | undefined;
  readonly pause: () => Promise<void> | undefined;
}

/** How one host is read: `series` from the log, and everything before `storeEnd` from its histories. */
export interface HostSampleTail {
  readonly host: HostRecord;
  readonly histories: readonly History[];
  /** Unix seconds. The log is the only source from here on. */
  storeEnd: number;
  series: readonly SampleSeries[];
}

interface WantedGroup extends GroupLocation {
  logged?: LoggedGroup;
}

/** Hosts are added until they have this many active series or groups together, which bounds memory. */
const WEIGHT_MAX = 50_000;

export class SampleTail {
  readonly #wanted = new Map<HostSampleTail, readonly WantedGroup[]>();
  readonly #locatedIndex: number;
  readonly #startMs: number;
  readonly #endMs: number;
  #weight = 0;

  constructor(
    private readonly replica: SampleSources,
    private readonly scan: TailRequest,
  ) {
    this.#locatedIndex = replica.state.appliedIndex;
    [this.#startMs, this.#endMs] = [firstMsFrom(scan.start), firstMsFrom(scan.end)];
  }

  get hosts(): HostSampleTail[] {
    return [...this.#wanted.keys()];
  }

  get isFull(): boolean {
    return this.#weight >= WEIGHT_MAX;
  }

  /** Notes which groups of the host are needed. */
  add(host: HostRecord): void {
    const { state, retained, historiesOf } = this.replica;
    const { start, end } = this.scan;
    const all = historiesOf(host.hostId).filter(({ target }) => target.samples !== undefined);
    const histories = all.filter((history) => isReadable(host.hostId, history, state));
    const flushed = locallyFlushed(histories, start);
    const located =
      this.scan.skipsLog === true ? [] : retained.samples.locate(host, this.#startMs, this.#endMs);
    const wanted = located.filter(({ index }) => index > flushed);
    const storeEnd = wanted.length < located.length ? end : Math.min(end, earlierUntilMs(host) / 1_000);
    const tail = { host, histories, storeEnd, series: [] };
    this.#extendStoreEnd(tail);
    this.#wanted.set(tail, wanted);
    this.#weight += wanted.length === 0 ? 1 : wanted.length + state.series.countOf(host.hostId);
  }

  /** Fills the series of every host. @throws {Fault} as `RetainedLog.read`, `out_of_range` after a trim. */
  async read(): Promise<void> {
    const { state, retained } = this.replica;
    const { matchesKey = () => true, isSchemasOnly: isKeysOnly = false, pause } = this.scan;
    const filter = { startMs: this.#startMs, endMs: this.#endMs, matchesKey, isKeysOnly };
    await this.#readGroups();
    for (const [tail, wanted] of this.#wanted) {
      // Groups that were trimmed meanwhile are in the store, unless they were copied within the log.
      const kept = wanted.filter(({ index }) => index >= state.firstIndex);
      if (kept.length < wanted.length && retained.samples.lastCopyIndex > this.#locatedIndex)
        throw gone(state.firstIndex - 1);
      this.#extendStoreEnd(tail);
      const table = state.series.tableOf(tail.host);
      const groups = kept.flatMap(({ logged }) => logged ?? []);
      if (table !== undefined && groups.length > 0)
        tail.series = gatherUndeleted(state, tail.host, { table, groups }, filter);
      await pause();
    }
    if (state.firstIndex <= retained.samples.unseenIndex)
      throw new Fault('unavailable', 'the replica is still replaying its log');
  }

  /** Makes the store's range cover all trimmed samples. */
  #extendStoreEnd(tail: HostSampleTail): void {
    const { trimmedUntil } = this.replica.state.series;
    if (trimmedUntil === Number.NEGATIVE_INFINITY) return;
    tail.storeEnd = Math.min(this.scan.end, Math.max(tail.storeEnd, justAfter(trimmedUntil)));
  }

  async #readGroups(): Promise<void> {
    const { state, retained } = this.replica;
    const all = [...this.#wanted.values()].flat().sort((a, b) => a.index - b.index);
    let entries: readonly RetainedEntry[] = [];
    let [next, isCached] = [0, true];
    for (const wanted of all) {
      const { index, at } = wanted;
      while (next < entries.length && (entries[next] as RetainedEntry).index < index) next++;
      if (next === entries.length && index >= state.firstIndex) {
        await this.scan.pause();
        [next, isCached] = [0, retained.isCached(index)];
        entries = await retained.read(index, 1).catch((error: unknown) => {
          if (index >= state.firstIndex) throw error;
          return [];
        });
      }
      if (index < state.firstIndex) continue;
      const found = entries[next];
      if (found?.index !== index || found.entry.kind !== 'samples') throw gone(index);
      const group = found.entry.block.groupAt(at);
      if (group.lastMs < this.#startMs || group.firstMs >= this.#endMs) continue;
      wanted.logged = { group: isCached ? group : group.detached(), dataIndex: dataIndexOf(found) };
    }
  }
}

/** The store may have samples from before the host's record was created, up to this time. */
function earlierUntilMs({ samples, firstSeenMs }: HostRecord): number {
  const firstMs = samples?.firstMs ?? Infinity;
  return mayInterleave(firstMs, firstSeenMs) ? firstSeenMs : Math.min(firstMs, firstSeenMs);
}
