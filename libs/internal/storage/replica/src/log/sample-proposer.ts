/**
 * Encodes and proposes the `samples` entries of a leader.
 *
 * 1. Series that the applied state knows are written as numbers, and all others as keys. The leader keeps no
 *    numbers of its own, so an entry that is lost in a leader change leaves nothing to undo.
 * 2. A group that a trim, a deletion or a route change has outdated is proposed again, with keys only.
 * 3. New series beyond a limit, and hosts without packed history, are refused. The other samples are stored.
 * 4. The staleness marker of a deleted series counts as accepted, and is not stored.
 * 5. All cells of a histogram sample are in one group, or in none.
 */
import { Fault, UNKNOWN_CLIENT } from '@ringwatch/kernel';
import {
  QUOTA_RETRY_MS,
  ReportStatus,
  SampleEntryWriter,
  statusFault,
  type PartitionState,
  type SampleGroup,
} from '@ringwatch/partition';
import { copyCells, findCut, listHistograms, type CellRange, type MetricMetadata } from '@ringwatch/samples';
import { isLoneMarker } from '../deletion/lone-marker.ts';
import type { ReplicaLog } from '../ports.ts';
import type { SeriesBudget } from '../quota/series-budget.ts';
import { ConflictDetector, type OnConflict } from './conflict-detector.ts';
import type { RetainedLog } from './retained-log.ts';
import type { TalliedSlice } from './sample-submissions.ts';
import { cannotAdd, type SeriesLimits } from '../quota/series-limits.ts';
import { HISTOGRAMS } from '../quota/series-owners.ts';
import { SeriesQuota } from '../quota/series-quota.ts';

export interface SampleProposerOptions {
  readonly state: PartitionState;
  readonly log: ReplicaLog;
  readonly retained: Pick<RetainedLog, 'statusesOf'>;
  readonly seriesLimits: () => SeriesLimits;
  readonly seriesBudget?: SeriesBudget | undefined;
  readonly onSampleConflict?: OnConflict | undefined;
  /** The leader's time, in Unix milliseconds. */
  readonly nowMs: () => number;
  /** True if the host's current route has a store for samples. */
  readonly storesSamples: (hostId: string) => boolean;
  /** True while the configured routes may differ from those in the log. */
  readonly areRoutesChanging: () => boolean;
}

/** A slice as it was encoded. It has a group in the entry if `count` is not 0. */
interface EncodedSlice {
  readonly slice: TalliedSlice;
  readonly count: number;
  /** For a slice of histograms: the cells of its group, and the number of their samples. */
  readonly histograms?: { readonly cells: TalliedSlice; readonly count: number };
  /** The omitted staleness markers of deleted series. */
  readonly markers: number;
  /** The series that were written as keys. */
  readonly keys: readonly string[];
  /** The reason for the first omitted sample. */
  readonly fault: Fault | undefined;
}

/** Only a route change outdates a group that has no numbers. */
const ATTEMPTS_MAX = 3;
const RETRY_AFTER_MS = 1_000;

export class SampleProposer {
  readonly #quota: SeriesQuota;
  readonly #conflicts: ConflictDetector;

  constructor(private readonly options: SampleProposerOptions) {
    this.#quota = new SeriesQuota(options.state, options.seriesLimits, options.seriesBudget);
    this.#conflicts = new ConflictDetector(options.onSampleConflict);
  }

  /** Logs the slices and fills their tallies. Resolves with an index at which they are all applied. */
  async store(
    slices: readonly TalliedSlice[],
    given: readonly MetricMetadata[],
    attempt = 1,
  ): Promise<number> {
    const { state, log, retained, nowMs } = this.options;
    const routed = slices.filter((slice) => this.#admitRoute(slice));
    const metadata = state.metadata.changesOf(given);
    const writer = new SampleEntryWriter();
    this.#quota.beginEntry();
    const encoded = routed.map((slice) => this.#encode(writer, slice, attempt === 1));
    let index = state.appliedIndex;
    try {
      if (metadata.length > 0 || encoded.some(({ count }) => count > 0))
        index = await log.propose(writer.finish({ asOf: index, timeMs: nowMs(), metadata }));
    } catch (error) {
      const halves = error instanceof Fault && error.reason === 'entry_too_large' && halve(routed, metadata);
      if (halves === false) throw error;
      return Math.max(await this.store(...halves[0], attempt), await this.store(...halves[1], attempt));
    } finally {
      for (const { slice, keys } of encoded) this.#quota.owners.settle(slice.samples.hostId, keys);
    }
    const outdated = this.#tally(encoded, retained.statusesOf(index));
    if (outdated.length === 0) return index;
    if (attempt === ATTEMPTS_MAX) throw routesChanging();
    return this.store(outdated, [], attempt + 1);
  }

  /**
   * Appends copies of groups whose hosts existed at index `asOf`. `copiedFrom` is their oldest entry.
   * @throws {Fault} `out_of_range` if that entry was trimmed first.
   */
  async carry(groups: readonly SampleGroup[], asOf: number, copiedFrom: number): Promise<void> {
    const { log, retained, nowMs } = this.options;
    const writer = new SampleEntryWriter();
    for (const group of groups) writer.copy(group);
    const index = await log.propose(writer.finish({ asOf, copiedFrom, timeMs: nowMs() }), true);
    if (retained.statusesOf(index)?.includes(ReportStatus.schemaLost) === true)
      throw new Fault('out_of_range', `entry ${copiedFrom} was trimmed while its samples were being copied`);
  }

  /** Returns false, and refuses the slice, if its host has no store for samples. */
  #admitRoute({ samples: { hostId }, from, to, tally }: TalliedSlice): boolean {
    if (this.options.storesSamples(hostId)) return true;
    if (this.options.areRoutesChanging()) throw routesChanging();
    tally.refuse(hostId, to - from, notPacked(hostId));
    return false;
  }

  #encode(writer: SampleEntryWriter, slice: TalliedSlice, usesNumbers: boolean): EncodedSlice {
    const { series, hosts } = this.options.state;
    const { hostId } = slice.samples;
    const origin = { hostId, sender: slice.sender ?? UNKNOWN_CLIENT, isDerived: slice.isDerived };
    if (!this.#quota.admitsHost(slice, origin.sender))
      return { slice, count: 0, markers: 0, keys: [], fault: hostQuotaFault(slice) };
    if (slice.areHistograms === true) return this.#encodeHistograms(writer, slice, usesNumbers);
    const keys: string[] = [];
    let fault: Fault | undefined;
    let markers = 0;
    const admits = (key: string, position: number): boolean => {
      if (this.#isLoneMarker(slice, key, position)) {
        markers++;
        return false;
      }
      const excess = this.#quota.reserve(origin, key);
      if (excess === undefined) keys.push(key);
      else fault ??= this.#quota.faultOf(excess, origin, key);
      return excess === undefined;
    };
    const table = usesNumbers ? series.tableOf(hosts.get(hostId)) : undefined;
    if (table !== undefined) this.#quota.owners.claim(table, slice, origin.sender);
    const count = writer.add(slice, { table, admits });
    if (keys.length > 0) this.#quota.chargeHost(slice, origin.sender);
    // A slice with new series is observed once they have numbers.
    if (table !== undefined && keys.length === 0)
      this.#conflicts.observe(
        table,
        slice,
        fault === undefined && markers === 0 ? writer.numbers : undefined,
      );
    return { slice, count, markers, keys, fault };
  }

  #encodeHistograms(writer: SampleEntryWriter, slice: TalliedSlice, usesNumbers: boolean): EncodedSlice {
    const { owners } = this.#quota;
    const table = owners.tableOf(slice.samples.hostId);
    if (table !== undefined) owners.claim(table, slice, HISTOGRAMS);
    const { histograms, markers, fault } = this.#admitHistograms(slice);
    const keys: string[] = [];
    const admits = (key: string): boolean => {
      keys.push(key);
      return true;
    };
    const count = writer.add(histograms.cells, { table: usesNumbers ? table : undefined, admits });
    if (keys.length > 0) this.#quota.chargeHost(slice, slice.sender ?? UNKNOWN_CLIENT);
    else if (table !== undefined) this.#conflicts.observe(table, histograms.cells, writer.numbers);
    return { slice, count, histograms, markers, keys, fault };
  }

  #admitHistograms(slice: TalliedSlice): Required<Pick<EncodedSlice, 'histograms' | 'markers' | 'fault'>> {
    const { samples } = slice;
    const quota = this.#quota.histograms;
    const all = listHistograms(samples, slice);
    const admitted: CellRange[] = [];
    let fault: Fault | undefined;
    let markers = 0;
    this.#quota.settleApplied();
    for (const range of all) {
      const anchor = samples.keys[range.to - 1] as string;
      if (this.#isLoneMarker(slice, anchor, range.to - 1)) {
        markers++;
        continue;
      }
      const excess = quota.reserveSample(samples, range);
      if (excess === undefined) admitted.push(range);
      else fault ??= quota.faultOf(excess, samples.hostId, anchor);
    }
    const copy = admitted.length === all.length ? undefined : copyCells(samples, admitted);
    const cells = copy === undefined ? slice : { ...slice, samples: copy, from: 0, to: copy.size };
    return { histograms: { cells, count: admitted.length }, markers, fault };
  }

  #isLoneMarker({ samples }: TalliedSlice, key: string, position: number): boolean {
    if (!samples.isStaleAt(position)) return false;
    const { hostId, timesMs } = samples;
    if (this.#quota.isCounted(hostId, key)) return false;
    return isLoneMarker(this.options.state, hostId, key, timesMs[position] as number);
  }

  /** Records the outcomes of an applied entry. @returns the slices that must be proposed again. */
  #tally(encoded: readonly EncodedSlice[], statuses: Uint8Array | undefined): TalliedSlice[] {
    const { series, hosts } = this.options.state;
    const outdated: TalliedSlice[] = [];
    let group = 0;
    for (const { slice, count, histograms, markers, keys, fault } of encoded) {
      const { samples, from, to, tally } = slice;
      const status = (count > 0 ? statuses?.[group++] : undefined) ?? ReportStatus.accepted;
      if (status === ReportStatus.schemaLost) outdated.push(slice);
      else if (status === ReportStatus.hostQuota)
        tally.refuse(samples.hostId, to - from, hostQuotaFault(slice));
      else if (status !== ReportStatus.accepted)
        tally.refuse(samples.hostId, to - from, statusFault(status) as Fault);
      else {
        tally.accepted += (histograms?.count ?? count) + markers;
        if (fault !== undefined) tally.refuse(samples.hostId, to - from - count - markers, fault);
        const table = keys.length > 0 ? series.tableOf(hosts.get(samples.hostId)) : undefined;
        for (const key of keys) table?.share(key);
        if (table !== undefined) this.#conflicts.observe(table, histograms?.cells ?? slice);
      }
    }
    return outdated;
  }
}

type Content = readonly [slices: readonly TalliedSlice[], metadata: readonly MetricMetadata[]];

/** Splits the content of an entry in two. Returns false for a single sample or description. */
function halve(...[slices, metadata]: Content): readonly [Content, Content] | false {
  const [only] = slices;
  if (only !== undefined && metadata.length > 0)
    return [
      [slices, []],
      [[], metadata],
    ];
  if (slices.length > 1 || metadata.length > 1) {
    const half = (slices.length + metadata.length) >> 1;
    return [
      [slices.slice(0, half), metadata.slice(0, half)],
      [slices.slice(half), metadata.slice(half)],
    ];
  }
  if (only === undefined || only.to - only.from < 2) return false;
  const late = findCut(only.samples, (only.from + only.to) >> 1);
  const middle = late < only.to ? late : findCut(only.samples, only.from + 1);
  if (middle >= only.to) return false;
  return [
    [[{ ...only, to: middle }], []],
    [[{ ...only, from: middle }], []],
  ];
}

function hostQuotaFault({ samples, from }: TalliedSlice): Fault {
  const { code, detail, reason } = statusFault(ReportStatus.hostQuota) as Fault;
  const series = cannotAdd(samples.hostId, samples.keys[from] as string);
  return new Fault(code, `${series}: ${detail}, or give the series a stable instance`, {
    reason,
    retryAfterMs: QUOTA_RETRY_MS,
  });
}

function routesChanging(): Fault {
  return new Fault('unavailable', 'cannot store samples while the storage routes change; retry in 1 s', {
    reason: 'routes_changing',
    retryAfterMs: RETRY_AFTER_MS,
  });
}

function notPacked(hostId: string): Fault {
  return new Fault(
    'failed_precondition',
    `cannot store samples of host ${JSON.stringify(hostId)}: its storage layout is raw, and samples need ` +
      'packed history; set the layout to raw+packed or packed',
    { reason: 'samples_need_packed' },
  );
}
