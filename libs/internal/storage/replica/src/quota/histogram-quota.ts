/**
 * Admits histogram samples on the leader, each with all its cells or not at all. Floats come first: their
 * admission ignores histograms, whereas histograms get only the capacity that floats leave.
 *
 * 1. A new histogram must fit below each limit, together with all other series.
 * 2. An active histogram may use the reserve for its new buckets.
 * 3. If floats grow until all series exceed a limit and its reserve, active histograms are refused too. Their
 *    series are freed when they leave the retained log, and histograms then return as far as they fit.
 * 4. Until then, the memory exceeds the budget. Histograms may therefore take only a part of it.
 */
import { Fault, RESERVE_FRACTION } from '@ringwatch/kernel';
import type { PartitionState } from '@ringwatch/partition';
import type { CellRange, HostSamples } from '@ringwatch/samples';
import { estimateSeriesBytes, type SeriesBudget } from './series-budget.ts';
import { cannotAdd, explainLimit, KEYS_LENGTH_MAX, type SeriesLimits } from './series-limits.ts';
import { HISTOGRAMS, type SeriesOwners } from './series-owners.ts';

/** The part of the memory budget that new histograms may fill. */
const HISTOGRAM_FRACTION = 0.5;

export type HistogramExcess = keyof SeriesLimits | 'keys' | 'budget';

/** The bytes that remain on the fullest broker. They are negative beyond the limit. */
interface FreeBytes {
  readonly belowLimit: number;
  readonly inReserve: number;
  /** As `inReserve`, without the limit on histograms alone. */
  readonly ofAllSeries: number;
}

export class HistogramQuota {
  /** Measured for the first histogram of each entry. */
  #free: FreeBytes | undefined;
  #chargedBytes = 0;
  /** The likely number of the next series. */
  #guess = 0;

  constructor(
    private readonly state: PartitionState,
    private readonly limits: () => SeriesLimits,
    private readonly owners: SeriesOwners,
    private readonly budget: SeriesBudget | undefined,
  ) {}

  beginEntry(): void {
    this.#free = undefined;
    this.#chargedBytes = 0;
  }

  /** Counts the new series of a sample until the owners settle them. Returns the limit that refuses it. */
  reserveSample(samples: HostSamples, cells: CellRange): HistogramExcess | undefined {
    const added = this.#findNewKeys(samples, cells);
    const isMarker = cells.to - cells.from === 1;
    if (isMarker && added.length === 0) return undefined;
    const isActive = !isMarker && !added.includes(samples.keys[cells.to - 2] as string);
    return this.#reserve(samples.hostId, added, isActive);
  }

  /** As {@link reserveSample}, for a new part that a restore sends apart from its sample. */
  reservePart(hostId: string, key: string): HistogramExcess | undefined {
    return this.#reserve(hostId, [key], true);
  }

  faultOf(excess: HistogramExcess, hostId: string, key: string): Fault {
    const series = `${cannotAdd(hostId, key)}, which needs one series per bucket`;
    if (excess !== 'budget')
      return new Fault('resource_exhausted', `${series}: ${explainLimit(excess, this.limits())}`, {
        reason: 'series_limit',
      });
    const why =
      `histograms may use only the memory that floats leave, up to ${HISTOGRAM_FRACTION * 100}% of a ` +
      "broker's series budget; lower the setting histogramSchemaMax, drop series, or give the brokers more " +
      'memory with --memory-bytes (RINGWATCH_MEMORY_BYTES)';
    return new Fault('resource_exhausted', `${series}: ${why}`, { reason: 'series_budget' });
  }

  #findNewKeys({ hostId, keys }: HostSamples, { from, to }: CellRange): string[] {
    const table = this.owners.tableOf(hostId);
    const pending = this.owners.pendingOf(hostId);
    const added: string[] = [];
    for (let i = from; i < to; i++) {
      const key = keys[i] as string;
      const number = table?.numberOf(key, this.#guess);
      if (number !== undefined) this.#guess = number + 1;
      else if (!(pending?.has(key) ?? false)) added.push(key);
    }
    return added;
  }

  #reserve(hostId: string, keys: readonly string[], isActive: boolean): HistogramExcess | undefined {
    const { owners } = this;
    const { series } = this.state;
    const { seriesPerHostMax, seriesPerPartitionMax } = this.limits();
    const keyLength = keys.reduce((sum, key) => sum + key.length, 0);
    const factor = isActive ? 1 + RESERVE_FRACTION : 1;
    const ofHost = series.countOf(hostId) + (owners.pendingOf(hostId)?.size ?? 0);
    if (ofHost + keys.length > seriesPerHostMax * factor) return 'seriesPerHostMax';
    if (series.size + owners.pendingCount + keys.length > seriesPerPartitionMax * factor)
      return 'seriesPerPartitionMax';
    if (series.keyLength + owners.pendingKeyLength + keyLength > KEYS_LENGTH_MAX * factor) return 'keys';
    const bytes = estimateSeriesBytes(keys.length, keyLength);
    if (!this.#fitsBudget(bytes, isActive)) return 'budget';
    this.#chargedBytes += bytes;
    for (const key of keys) owners.propose(hostId, key, HISTOGRAMS);
    return undefined;
  }

  #fitsBudget(bytes: number, isActive: boolean): boolean {
    this.#free ??= this.#measureFree();
    if (bytes === 0) return this.#free.ofAllSeries >= 0;
    return this.#chargedBytes + bytes <= (isActive ? this.#free.inReserve : this.#free.belowLimit);
  }

  #measureFree(): FreeBytes {
    const free = { belowLimit: Infinity, inReserve: Infinity, ofAllSeries: Infinity };
    for (const { budgetBytes, usedBytes, histogramBytes = 0 } of this.budget?.brokers ?? []) {
      const freeOf = (limitBytes: number): number =>
        Math.min(limitBytes - usedBytes, limitBytes * HISTOGRAM_FRACTION - histogramBytes);
      const withReserve = budgetBytes * (1 + RESERVE_FRACTION);
      free.belowLimit = Math.min(free.belowLimit, freeOf(budgetBytes));
      free.inReserve = Math.min(free.inReserve, freeOf(withReserve));
      free.ofAllSeries = Math.min(free.ofAllSeries, withReserve - usedBytes);
    }
    return free;
  }
}
