/** Joins the condensed runs of a series with its other samples, for one range function. */
import { withoutMarkers } from '@ringwatch/promql/internal';
import { mergeSeries } from '@ringwatch/samples';
import { allocateCells, type Condensed, type Condenser } from '@ringwatch/top-k';
import type { KeyedSeries } from '../../model/rolled-series.ts';
import { interleave, type Run } from '../../select/condensed-runs.ts';

interface JoinedClock extends Omit<Condensed, 'values'> {
  readonly runs: readonly Run[];
}

export class CondensedJoiner {
  /** The series of a host usually have the same timestamps. */
  #previous: JoinedClock | undefined;

  /** @param keepsMarkers true for an instant selector. */
  constructor(
    private readonly condenser: Condenser,
    private readonly keepsMarkers: boolean,
  ) {}

  join(series: KeyedSeries): KeyedSeries {
    const { key, labels, rolled, condensed } = series;
    if (condensed === undefined) return series;
    if (this.keepsMarkers && series.stale !== undefined) {
      const runs = interleave(series, condensed).filter(({ counts }) => counts !== undefined);
      return { ...mergeSeries([series, ...runs.map((run) => ({ ...run, key }))]), labels, rolled };
    }
    const all = interleave(withoutMarkers(series), condensed);
    // Rollups replace the samples that they cover, so these must keep their meaning.
    const runs = rolled === undefined ? all.map((run) => this.#condense(run)) : all;
    if (this.#previous === undefined || !haveSameClocks(this.#previous.runs, runs))
      this.#previous = joinClocks(runs);
    const { timestamps, counts } = this.#previous;
    return { key, labels, timestamps, counts, values: joinValues(runs, timestamps.length), rolled };
  }

  #condense(run: Run): Run {
    if (run.counts !== undefined) return run;
    return this.condenser.condenseSamples(run.timestamps, run.values) ?? run;
  }
}

function haveSameClocks(a: readonly Run[], b: readonly Run[]): boolean {
  return a.length === b.length && a.every(({ timestamps }, i) => timestamps === b[i]?.timestamps);
}

function joinClocks(runs: readonly Run[]): JoinedClock {
  const length = runs.reduce((sum, run) => sum + run.timestamps.length, 0);
  const timestamps = new Float64Array(length);
  const counts = new Float64Array(length);
  let at = 0;
  for (const run of runs) {
    const before = at === 0 ? 0 : (counts[at - 1] as number);
    timestamps.set(run.timestamps, at);
    for (let i = 0; i < run.timestamps.length; i++) counts[at++] = before + (run.counts?.[i] ?? i + 1);
  }
  return { runs, timestamps, counts };
}

function joinValues(runs: readonly Run[], length: number): Float64Array {
  const values = allocateCells(length);
  let at = 0;
  for (const run of runs) {
    values.set(run.values, at);
    at += run.values.length;
  }
  return values;
}
