/**
 * Decides for which sources a report has all series, so that brokers end the series that it lacks. A source
 * is complete if all of these hold:
 *
 * 1. Its latest reading is whole.
 * 2. The series gate chose the source's series from a whole reading, and had room for them. Otherwise a
 *    series from before a restart or a failure may still wait for its place in the schema.
 * 3. No text file has used one of its metrics. Text files may be partial.
 */
import { SOURCE_BY_METRIC, SOURCE_COMPLETE_KEYS } from '@ringwatch/metrics';
import type { Reading } from './extra-source.ts';

/** The default lookback of PromQL, after which a series is absent anyway. */
const LOOKBACK_MS = 300_000;

export class SourceCompleteness {
  /** The sources that have had a whole reading, and so have a series in the report. */
  readonly #keys = new Map<string, number>();
  readonly #sharedWithFiles = new Set<string>();
  #chosenFromWhole: ReadonlySet<string> = new Set();
  #textFiles: Reading | undefined;
  /** The time since which each mount has had no measurement. */
  #unmeasuredSinceMs = new Map<string, number>();

  /** Returns the series that the report needs for `sources`, with the value 0. */
  listSeries(sources: Iterable<string>): Reading {
    for (const source of sources) {
      const key = SOURCE_COMPLETE_KEYS.get(source);
      if (key !== undefined) this.#keys.set(key, 0);
    }
    return { values: this.#keys };
  }

  /** Whether a source has become whole since the gate's last choice, and needs another to be complete. */
  awaitsChoice(wholeSources: ReadonlySet<string>): boolean {
    return !wholeSources.isSubsetOf(this.#chosenFromWhole);
  }

  /** Call it when the gate has chosen the series. */
  recordChoice(wholeSources: ReadonlySet<string>): void {
    this.#chosenFromWhole = wholeSources;
  }

  recordTextFiles(reading: Reading | undefined): void {
    if (reading === this.#textFiles) return;
    this.#textFiles = reading;
    for (const key of reading?.values.keys() ?? []) {
      const source = SOURCE_BY_METRIC.get(key.split('{', 1)[0] as string);
      if (source !== undefined) this.#sharedWithFiles.add(source);
    }
  }

  /** Returns whether a mount without a measurement may still have a series within the lookback. */
  recordUnmeasured(mountpoints: readonly string[], nowMs: number): boolean {
    const previous = this.#unmeasuredSinceMs;
    this.#unmeasuredSinceMs = new Map(mountpoints.map((path) => [path, previous.get(path) ?? nowMs]));
    return [...this.#unmeasuredSinceMs.values()].some((sinceMs) => nowMs - sinceMs < LOOKBACK_MS);
  }

  /** Sets the series of the complete sources to 1, if the report has them. */
  markComplete(report: Map<string, number>, wholeSources: ReadonlySet<string>): void {
    for (const [source, key] of SOURCE_COMPLETE_KEYS) {
      const isComplete =
        wholeSources.has(source) && this.#chosenFromWhole.has(source) && !this.#sharedWithFiles.has(source);
      if (isComplete && report.has(key)) report.set(key, 1);
    }
  }
}
