/**
 * Counts the series of one selector, and makes their label sets distinct by joining the series that are
 * stored under two keys or hosts. A report wins over an imported series, and both win over an alias.
 */
import type { Labels, SeriesTable } from '@ringwatch/promql';
import { mayBeReportJob } from '@ringwatch/samples';
import { mayEqualAlias } from '../model/alias-selector.ts';
import type { KeyedSeries } from '../model/rolled-series.ts';
import { mayBeSplit } from '../model/selector-hosts.ts';
import { ALIAS_SOURCE } from '../sources/aliases/alias-source.ts';
import { countSeriesIn, createBatch, SEVERAL_HOSTS, type Batch } from '../sources/batch.ts';
import type { QueryContext } from '../sources/query-context.ts';
import type { DerivedSource } from '../sources/source.ts';
import { SplitSeries } from './split-series.ts';
import { TwinSeries } from './twin-series.ts';

export interface SelectionObserver {
  /** Called with the host of each batch, and with the labels of each target of imported series. */
  readonly onSelected?: ((hostId: string, imported?: Labels) => void) | undefined;
  /** Called with each selected series that may also be stored under another host. */
  readonly onSplittable?: ((labels: Labels) => void) | undefined;
}

const JOINED = { host: SEVERAL_HOSTS, origin: 'imported', unit: 'ms' } as const;

/** Each method returns the series that are complete. */
export class SeriesJoiner {
  readonly #twins: TwinSeries;
  readonly #splits: SplitSeries;

  constructor(
    private readonly context: QueryContext,
    private readonly derived: readonly DerivedSource[],
    private readonly observer: SelectionObserver,
  ) {
    const hasAliases = derived.includes(ALIAS_SOURCE);
    this.#splits = new SplitSeries((labels) => mayBeSplit(labels) || (hasAliases && mayEqualAlias(labels)));
    this.#twins = new TwinSeries((bytes) => context.checkMemory(bytes));
  }

  addStored(batches: readonly Batch[]): Batch[] {
    const complete: Batch[] = [];
    for (const batch of batches) {
      this.#enter(batch.host.hostId, complete);
      complete.push(this.#add(batch));
    }
    return complete;
  }

  /** Call it after all stored series. */
  addDerived(batches: readonly Batch[]): Batch[] {
    const complete: Batch[] = [];
    this.#enter(undefined, complete);
    for (const batch of batches) complete.push(this.#add(batch));
    return complete;
  }

  finish(): Batch[] {
    const complete = this.addDerived([]);
    const held = [...this.#splits.hold(this.#twins.remainingUps()), ...this.#splits.release()];
    if (held.length > 0) complete.push(createBatch(JOINED, held));
    return complete;
  }

  #enter(hostId: string | undefined, complete: Batch[]): void {
    const unpaired = this.#twins.enter(hostId);
    if (unpaired.length > 0) complete.push(createBatch(JOINED, this.#splits.hold(unpaired)));
  }

  #add(batch: Batch): Batch {
    const { host, origin, table } = batch;
    const { onSelected, onSplittable } = this.observer;
    this.context.countSeries(countSeriesIn(batch));
    if (origin === 'imported') {
      const { targets = batch.series.map(({ labels }) => labels) } = batch;
      if (onSelected !== undefined) for (const labels of targets) onSelected(host.hostId, labels);
      if (!targets.some(({ job }) => mayBeReportJob(job))) return batch;
    } else {
      onSelected?.(host.hostId);
      if (table !== undefined && !this.#mayJoin(table)) return batch;
    }
    if (onSplittable !== undefined)
      for (const { labels } of batch.series) if (mayBeSplit(labels)) onSplittable(labels);
    const complete = this.#join(batch);
    return complete === batch.series ? batch : createBatch(batch, complete);
  }

  #join({ host, origin, series }: Batch): readonly KeyedSeries[] {
    switch (origin) {
      case 'imported':
        return this.#splits.hold(this.#twins.hold(host, series));
      case 'reported':
        return this.#splits.hold(this.#twins.merge(series), 'reported');
      case 'alias':
        return this.#splits.extend(series);
    }
  }

  #mayJoin(table: SeriesTable): boolean {
    if (this.derived.length > 0 || this.#twins.isHolding || mayBeSplit(table.labels(0))) return true;
    const hostName = table.label(0, 'host_name');
    for (let column = 1; column < table.size; column++)
      if (table.label(column, 'host_name') !== hostName) return true;
    return false;
  }
}
