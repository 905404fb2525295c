/** Makes the label sets of one selector distinct, by merging the series that are stored more than once. */
import type { Labels, Series } from '@ringwatch/promql';
import { mayBeReportJob } from '@ringwatch/samples/internal';
import { mayEqualAlias } from '../model/alias-selector.ts';
import { mayBeSplit } from '../model/selector-hosts.ts';
import type { ScannedHost } from '../port/scan-batch.ts';
import { SplitSeries } from './split-series.ts';
import { TwinSeries } from './twin-series.ts';

/** Each method returns the series that are complete. A host's imported series must precede its reports. */
export class SeriesJoiner {
  readonly #twins: TwinSeries;
  readonly #splits: SplitSeries;

  constructor(
    checkMemory: (bytes: number) => void,
    private readonly hasAliases = false,
    private readonly onSplittable?: (labels: Labels) => void,
  ) {
    this.#splits = new SplitSeries((labels) => mayBeSplit(labels) || (hasAliases && mayEqualAlias(labels)));
    this.#twins = new TwinSeries(checkMemory);
  }

  /** Moves on to a host, or past the last host. */
  enter(hostId: string | undefined): readonly Series[] {
    return this.#splits.hold(this.#twins.enter(hostId));
  }

  /** @param targets the label sets of `series`, or one for each of their targets. */
  addImported(
    host: Pick<ScannedHost, 'hostId' | 'skipsReports'>,
    series: readonly Series[],
    targets: readonly Labels[],
  ): readonly Series[] {
    if (!targets.some(({ job }) => mayBeReportJob(job))) return series;
    this.#reportSplittable(series);
    return this.#splits.hold(this.#twins.hold(host, series));
  }

  /** False if a reported series of the current host may bypass {@link addReported}. */
  mayJoin(labels: Labels): boolean {
    return this.hasAliases || this.#twins.isHolding || mayBeSplit(labels);
  }

  addReported(series: readonly Series[]): readonly Series[] {
    this.#reportSplittable(series);
    return this.#splits.hold(this.#twins.merge(series), 'reported');
  }

  /** Call it after all stored series. */
  addAliases(series: readonly Series[]): readonly Series[] {
    this.#reportSplittable(series);
    return this.#splits.extend(series);
  }

  /** Call it after the computed `up`. */
  finish(): readonly Series[] {
    const ups = this.#splits.hold(this.#twins.remainingUps());
    return [...ups, ...this.#splits.release()];
  }

  #reportSplittable(series: readonly Series[]): void {
    if (this.onSplittable === undefined) return;
    for (const { labels } of series) if (mayBeSplit(labels)) this.onSplittable(labels);
  }
}
