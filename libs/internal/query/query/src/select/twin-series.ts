/**
 * An imported series can have the same labels as a series of its host's reports: its twin. PromQL needs
 * distinct label sets, so twins are merged, and the report wins a shared timestamp.
 */
import { formatLabels, METRIC_NAME } from '@ringwatch/promql';
import { REPORT_JOBS } from '@ringwatch/samples';
import { INSTANCE } from '../model/host-labels.ts';
import { bytesOfSeries, joinSeries, type KeyedSeries } from '../model/rolled-series.ts';
import { UP } from '../model/up.ts';
import type { ScannedHost } from '../port/scan-batch.ts';

export class TwinSeries {
  /** The imported series of the current host that may have a twin, by their labels. */
  readonly #ofHost = new Map<string, KeyedSeries>();
  /** `up` is computed after all other series, so its possible twins are held until the end. */
  readonly #ups = new Map<string, KeyedSeries>();
  #hostId: string | undefined;
  #hostBytes = 0;

  constructor(private readonly checkMemory: (bytes: number) => void) {}

  /** Whether the report series of the current host must pass through {@link merge}. */
  get isHolding(): boolean {
    return this.#ofHost.size > 0;
  }

  /** Moves on to a host. @returns the series of the previous host that had no twin. */
  enter(hostId: string | undefined): KeyedSeries[] {
    if (hostId === this.#hostId) return [];
    this.#hostId = hostId;
    this.#hostBytes = 0;
    if (this.#ofHost.size === 0) return [];
    const released = [...this.#ofHost.values()];
    this.#ofHost.clear();
    return released;
  }

  /** Holds the imported series that may have a twin, and returns the others. */
  hold(
    { hostId, skipsReports }: Pick<ScannedHost, 'hostId' | 'skipsReports'>,
    imported: readonly KeyedSeries[],
  ): readonly KeyedSeries[] {
    return imported.filter((series) => {
      const { labels } = series;
      if (labels[INSTANCE] !== hostId || !REPORT_JOBS.includes(labels['job'] ?? '')) return true;
      if (labels[METRIC_NAME] === UP) this.#ups.set(formatLabels(labels), series);
      else if (skipsReports === true) return true;
      else this.#ofHost.set(formatLabels(labels), series);
      this.#hostBytes += bytesOfSeries(series);
      this.checkMemory(this.#hostBytes);
      return false;
    });
  }

  /** Holds a stored `up` too, because the computed `up` continues it. */
  merge(reported: readonly KeyedSeries[]): readonly KeyedSeries[] {
    const isStored = this.#hostId !== undefined;
    const isHeld = ({ key }: KeyedSeries): boolean => isStored && key === UP;
    if (this.#ofHost.size === 0 && this.#ups.size === 0 && !reported.some(isHeld)) return reported;
    return reported.flatMap((series) => {
      const held = series.labels[METRIC_NAME] === UP ? this.#ups : this.#ofHost;
      const key = held.size === 0 && !isHeld(series) ? '' : formatLabels(series.labels);
      const twin = held.get(key);
      held.delete(key);
      const joined = twin === undefined ? series : joinSeries(series, twin);
      if (!isHeld(series)) return joined;
      held.set(key, joined);
      return [];
    });
  }

  /** The stored `up` series that had no computed twin. */
  remainingUps(): KeyedSeries[] {
    return [...this.#ups.values()];
  }
}
