/**
 * The series deletions of a partition, as a part of its replicated state (decision 0056).
 *
 * 1. A deletion covers the data of the entries before its own. Readers of the log mask those entries.
 * 2. Stores apply a deletion in steps of a few hosts. A step at index `i` runs after the entries before `i`
 *    are written, and before entry `i`. Until then, readers mask the store.
 * 3. An entry with data in a range that still waits for its step starts that step. So no step and no mask
 *    covers data that was logged after the deletion.
 * 4. A deletion is kept while the log or a shared store needs it. Older ones are kept up to a limit, because
 *    a store may come back with an older copy of its data.
 * 5. A claim ends with any entry that may change the reports in its range (refill.ts).
 */
import {
  coversHost,
  touchesSpan,
  type KeySelectors,
  type SeriesOrigin,
  type SpanMs,
  type Tombstone,
} from './tombstone.ts';

/** Series of some hosts. */
export interface DeletedSeries {
  readonly hostIds: readonly string[];
  readonly origin: SeriesOrigin;
  /** See {@link Tombstone.selectors}. */
  readonly selectors?: KeySelectors;
  /** See {@link Tombstone.isRefill}. */
  readonly isRefill?: boolean;
}

/** The body of the entry `refill-claim`. Times are Unix milliseconds, both inclusive. */
export interface RefillRange {
  readonly hostId: string;
  readonly startMs: number;
  readonly endMs: number;
}

interface RefillClaim extends RefillRange {
  readonly index: number;
}

/** The body of the entry `delete-series`. Times are Unix milliseconds, both inclusive. */
export interface DeleteSeries {
  /** Names the client's request in all partitions. An entry with a known id has no effect. */
  readonly id: string;
  readonly by: string;
  /** The request in the client's terms, for the audit log. */
  readonly description: string;
  readonly startMs: number;
  readonly endMs: number;
  readonly series: readonly DeletedSeries[];
}

/** The audit record of a deletion. `timeMs` is the leader's time. */
export interface SeriesDeletionRecord extends Pick<DeleteSeries, 'id' | 'by' | 'description'> {
  readonly timeMs: number;
}

interface Step {
  readonly index: number;
  readonly hostIds: string[];
  readonly startMs: number;
  readonly endMs: number;
}

interface Deletion extends Pick<DeleteSeries, 'startMs' | 'endMs' | 'series'> {
  readonly index: number;
  /** In log order. */
  readonly steps: Step[];
  /** By host: the end of the range that has no step yet. */
  readonly waiting: Map<string, number>;
  /** The newest entry that needs the deletion: its own, a step, or a copy of earlier data. */
  neededIndex: number;
}

interface LoadedDeletion extends Deletion {
  readonly bytes: number;
  readonly tombstones: readonly Tombstone[];
}

/** The form in a snapshot. */
export interface SavedSeriesDeletions {
  readonly deletions: readonly (Omit<Deletion, 'waiting'> & {
    readonly waiting: readonly (readonly [hostId: string, endMs: number])[];
  })[];
  readonly records: readonly SeriesDeletionRecord[];
  readonly lastIndex: number;
  readonly lastStepIndex: number;
  readonly droppedIndex: number;
  readonly claim?: RefillClaim;
}

/** The limits of the deletions that a partition keeps, and of one deletion. Bytes are those of their JSON. */
export const SERIES_DELETIONS_MAX = { count: 1_000, bytes: 8 * 1024 * 1024, entryBytes: 1024 * 1024 };
/** The first step that data starts reaches this far back, so that delayed samples need no second step. */
const RECENT_STEP_MS = 600_000;
const NONE: readonly Tombstone[] = [];

export class SeriesDeletions {
  /** The newest audit records, oldest first. */
  records: readonly SeriesDeletionRecord[] = [];
  /** The indexes of the newest deletion and of the newest step, or 0. */
  lastIndex = 0;
  lastStepIndex = 0;
  /** A store that has not applied the steps up to this index can no longer receive all of them. */
  droppedIndex = 0;
  /** The latest claim, while the reports in its range are unchanged. */
  claim: RefillClaim | undefined;
  /** In log order. */
  #all: LoadedDeletion[] = [];
  /** The deletions that have waiting hosts. */
  #unfinished: LoadedDeletion[] = [];

  get hasWaiting(): boolean {
    return this.#unfinished.length > 0;
  }

  /** The number of hosts that wait for a step, summed over the deletions. */
  get waitingCount(): number {
    return this.#unfinished.reduce((sum, { waiting }) => sum + waiting.size, 0);
  }

  has(id: string): boolean {
    return this.records.some((record) => record.id === id);
  }

  /** Whether another deletion fits beside those that the entries from `neededFrom` on need. */
  hasCapacity(neededFrom: number): boolean {
    return isWithinLimits(this.#all.filter((deletion) => isNeeded(deletion, neededFrom)));
  }

  record(record: SeriesDeletionRecord): void {
    this.records = [...this.records.slice(1 - SERIES_DELETIONS_MAX.count), record];
  }

  /** Adds a deletion whose hosts all wait. @returns its tombstones. */
  add(index: number, deleted: Pick<DeleteSeries, 'startMs' | 'endMs' | 'series'>): readonly Tombstone[] {
    const { startMs, endMs, series } = deleted;
    const waiting = new Map(series.flatMap(({ hostIds }) => hostIds.map((id) => [id, endMs] as const)));
    this.lastIndex = index;
    this.claim = undefined;
    return this.#load({ index, startMs, endMs, series, steps: [], waiting, neededIndex: index }).tombstones;
  }

  /** Starts the step of the first `count` waiting hosts. It covers all deletions that they wait for. */
  startStep(index: number, count: number): void {
    const hostIds = new Set<string>();
    for (const { waiting } of this.#unfinished) {
      for (const hostId of waiting.keys()) {
        if (hostIds.size >= count) break;
        hostIds.add(hostId);
      }
    }
    for (const deletion of this.#unfinished)
      for (const hostId of hostIds) this.#addStep(deletion, index, hostId, deletion.startMs);
    this.#dropFinished();
  }

  /** Invariant 3. A host gets at most two steps per deletion: one for recent data, and one for the rest. */
  beforeData(index: number, hostId: string, { firstMs, lastMs }: SpanMs): void {
    for (const deletion of this.#unfinished) {
      const endMs = deletion.waiting.get(hostId);
      if (endMs === undefined || firstMs > endMs || lastMs < deletion.startMs) continue;
      const startMs = endMs === deletion.endMs ? firstMs - RECENT_STEP_MS : deletion.startMs;
      this.#addStep(deletion, index, hostId, Math.max(startMs, deletion.startMs));
    }
    this.#dropFinished();
  }

  /** Invariant 5. */
  endClaimAt(hostId: string, instant: SpanMs): void {
    if (this.claim?.hostId === hostId && touchesSpan(this.claim, instant)) this.claim = undefined;
  }

  /** Records that entry `index` has copies of data that was logged at or before `dataIndex`. */
  copied(index: number, dataIndex: number): void {
    for (const deletion of this.#after(dataIndex)) deletion.neededIndex = index;
  }

  /** The deletion of a host removes all its data, so the host needs no further step. */
  removeHost(hostId: string): void {
    if (this.claim?.hostId === hostId) this.claim = undefined;
    for (const { waiting } of this.#unfinished) waiting.delete(hostId);
    this.#dropFinished();
  }

  /** Invariant 4. The log and all shared stores are past the entries before `neededFrom`. */
  trim(neededFrom: number): void {
    while (!isWithinLimits(this.#all)) {
      const unneeded = this.#all.filter((deletion) => !isNeeded(deletion, neededFrom));
      // A restore has many refills, which must not displace the deletions of clients.
      const oldest = unneeded.find(({ series }) => series[0]?.isRefill) ?? unneeded[0];
      if (oldest === undefined) return;
      this.#all = this.#all.filter((deletion) => deletion !== oldest);
      this.droppedIndex = Math.max(this.droppedIndex, oldest.steps.at(-1)?.index ?? 0);
    }
  }

  /** Returns the tombstones that cover data which was logged at `dataIndex`. */
  tombstonesAfter(dataIndex: number): readonly Tombstone[] {
    return dataIndex >= this.lastIndex
      ? NONE
      : this.#after(dataIndex).flatMap(({ tombstones }) => tombstones);
  }

  /** Returns the indexes of the deletions around `dataIndex`. All data between them is covered alike. */
  neighboursOf(dataIndex: number): { readonly previous: number; readonly next: number } {
    const previous = this.#all.findLast(({ index }) => index <= dataIndex)?.index ?? 0;
    return { previous, next: this.#after(dataIndex)[0]?.index ?? Infinity };
  }

  /** Whether a store that has applied the steps up to `appliedIndex` may still have deleted data. */
  isPending(appliedIndex: number): boolean {
    return this.hasWaiting || this.lastStepIndex > appliedIndex;
  }

  /** Returns the tombstones that such a store has yet to apply. With `hostId`, only those of that host. */
  pendingTombstones(appliedIndex: number, hostId?: string): Tombstone[] {
    const tombstones: Tombstone[] = [];
    for (const deletion of this.isPending(appliedIndex) ? this.#all : []) {
      for (const step of stepsAfter(deletion, appliedIndex))
        if (hostId === undefined || step.hostIds.includes(hostId)) tombstones.push(...narrow(deletion, step));
      if (hostId === undefined) {
        if (deletion.waiting.size > 0) tombstones.push(...deletion.tombstones);
        continue;
      }
      const endMs = deletion.waiting.get(hostId);
      if (endMs === undefined) continue;
      tombstones.push(...narrow(deletion, { hostIds: [hostId], startMs: deletion.startMs, endMs }));
    }
    return tombstones;
  }

  /** Returns the tombstones of the steps with `after` < index <= `until`, by index in ascending order. */
  stepsBetween(after: number, until: number): ReadonlyMap<number, readonly Tombstone[]> {
    const steps = new Map<number, Tombstone[]>();
    for (const deletion of this.lastStepIndex > after ? this.#all : []) {
      for (const step of stepsAfter(deletion, after)) {
        if (step.index > until) break;
        steps.set(step.index, [...(steps.get(step.index) ?? []), ...narrow(deletion, step)]);
      }
    }
    return new Map([...steps].sort(([a], [b]) => a - b));
  }

  /** Whether the host has a step after `index`. */
  hasStepAfter(index: number, hostId: string): boolean {
    if (this.lastStepIndex <= index) return false;
    return this.#all.some((deletion) =>
      stepsAfter(deletion, index).some(({ hostIds }) => hostIds.includes(hostId)),
    );
  }

  /** Returns undefined if the partition has never had a deletion. The result must be serialized at once. */
  save(): SavedSeriesDeletions | undefined {
    const { records, lastIndex, lastStepIndex, droppedIndex, claim } = this;
    if (records.length === 0 && lastIndex === 0 && claim === undefined) return undefined;
    const deletions = this.#all.map(({ index, startMs, endMs, series, steps, neededIndex, waiting }) => ({
      index,
      startMs,
      endMs,
      series,
      steps,
      neededIndex,
      waiting: [...waiting],
    }));
    return { deletions, records, lastIndex, lastStepIndex, droppedIndex, ...(claim && { claim }) };
  }

  restore({ deletions, ...fields }: SavedSeriesDeletions): void {
    Object.assign(this, fields);
    for (const deletion of deletions) this.#load({ ...deletion, waiting: new Map(deletion.waiting) });
  }

  #load(deletion: Deletion): LoadedDeletion {
    const { series, startMs, endMs } = deletion;
    const loaded = {
      ...deletion,
      bytes: Buffer.byteLength(JSON.stringify(series)),
      tombstones: series.map((some) => ({ ...some, startMs, endMs })),
    };
    this.#all.push(loaded);
    if (loaded.waiting.size > 0) this.#unfinished.push(loaded);
    return loaded;
  }

  #after(dataIndex: number): readonly LoadedDeletion[] {
    return this.#all.slice(this.#all.findLastIndex(({ index }) => index <= dataIndex) + 1);
  }

  /** Moves a host's waiting range from `startMs` on into a step. */
  #addStep(deletion: Deletion, index: number, hostId: string, startMs: number): void {
    const { waiting, steps } = deletion;
    const endMs = waiting.get(hostId);
    if (endMs === undefined) return;
    const last = steps.at(-1);
    if (last?.index === index && last.startMs === startMs && last.endMs === endMs) last.hostIds.push(hostId);
    else steps.push({ index, hostIds: [hostId], startMs, endMs });
    if (startMs > deletion.startMs) waiting.set(hostId, startMs - 1);
    else waiting.delete(hostId);
    deletion.neededIndex = index;
    this.lastStepIndex = index;
  }

  #dropFinished(): void {
    if (this.#unfinished.some(({ waiting }) => waiting.size === 0))
      this.#unfinished = this.#unfinished.filter(({ waiting }) => waiting.size > 0);
  }
}

function isNeeded({ waiting, neededIndex }: Deletion, neededFrom: number): boolean {
  return waiting.size > 0 || neededIndex >= neededFrom;
}

function isWithinLimits(deletions: readonly LoadedDeletion[]): boolean {
  const bytes = deletions.reduce((sum, deletion) => sum + deletion.bytes, 0);
  return deletions.length < SERIES_DELETIONS_MAX.count && bytes < SERIES_DELETIONS_MAX.bytes;
}

function stepsAfter({ steps }: Deletion, after: number): readonly Step[] {
  return steps.slice(steps.findLastIndex(({ index }) => index <= after) + 1);
}

/** Returns the tombstones of a deletion for the hosts and the range of a step. */
function narrow({ series }: Deletion, step: Omit<Step, 'index'>): Tombstone[] {
  const { startMs, endMs } = step;
  return series.flatMap((some) => {
    const hostIds = step.hostIds.filter((hostId) => coversHost(some, hostId, some.origin));
    return hostIds.length === 0 ? [] : [{ ...some, hostIds, startMs, endMs }];
  });
}
