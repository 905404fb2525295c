/** Connects the PromQL evaluator to `select`. */
import { InputFilter } from '@ringwatch/alerting';
import type {
  Expression,
  Matcher,
  QueryResult,
  SelectRequest,
  Series,
  SeriesSource,
  SeriesTable,
} from '@ringwatch/promql';
import type { RangeReduction } from '@ringwatch/promql/internal';
import { HOUR_MS, SYSTEM_JOB } from '@ringwatch/samples';
import { Condenser, type RangeFunction } from '@ringwatch/top-k';
import { rollupRequestOf, type RollupRequest } from '../../model/rollup-request.ts';
import type { StoredQuery } from '../../port/fragment-batch.ts';
import { selectDistinct, type DistinctOptions } from '../../select/select.ts';
import type { SelectionObserver } from '../../select/series-joiner.ts';
import type { WarningSink } from '../../select/warnings.ts';
import { createBatch, type Batch, type SampleBatch } from '../../sources/batch.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import type { SeriesRequest } from '../../sources/source.ts';
import { describeMisuse, findMisuse, SUMMING } from './delta-misuse.ts';
import { DeltaRates, isDelta } from './delta-rates.ts';
import { FILTER_NOTICE, isFilteredWithinHours } from './filter-rollups.ts';
import { CondensedJoiner } from './join-condensed.ts';
import { reduceRollups } from './reduce-rollups.ts';
import {
  findSubqueryNeeds,
  SUBQUERY_NOTICE,
  type HourStatistic,
  type SubqueryNeed,
} from './subquery-rollups.ts';

/** Among reports, only self-reports match: a sender's own `job` becomes `exported_job`. */
const SELF_REPORTS: Matcher = { name: 'job', type: '=', value: SYSTEM_JOB };

const STATISTIC_USES = { mean: 'avg_over_time', min: 'min_over_time', max: 'max_over_time' } as const;

export interface SourceOptions
  extends SelectionObserver, Pick<StoredQuery, 'hostIds' | 'sources' | 'onlySelfReports' | 'inputPolicy'> {
  /** The whole query, which decides how rollups serve its subqueries and filters. */
  readonly expression?: Expression;
  /** Called with a host whose series exceed the quota of `inputPolicy`. */
  readonly onTruncated?: ((hostId: string) => void) | undefined;
}

export class StoredSeries implements SeriesSource {
  /** The first warning of each kind. */
  readonly #warnings = new Map<string, string>();

  /** @param scope the host id patterns that the caller may read; undefined for all hosts. */
  constructor(
    private readonly context: QueryContext,
    private readonly scope: readonly string[] | undefined,
    private readonly options: SourceOptions = {},
  ) {}

  select(request: SelectRequest): AsyncGenerator<readonly Series[]> {
    return this.#read(request, ({ series }) => series.filter(({ values }) => values.length > 0));
  }

  selectTables(request: SelectRequest): AsyncGenerator<readonly (SeriesTable | Series)[]> {
    const condenser = createCondenser(request.reduction);
    return this.#read<SeriesTable | Series>(
      request,
      (batch) => (batch.table ? [batch.table] : batch.series),
      condenser,
    );
  }

  /** Adds the warnings of all selections to those of the evaluator. */
  annotate<T extends Pick<QueryResult, 'warnings'>>(result: T): T {
    if (this.#warnings.size === 0) return result;
    return { ...result, warnings: [...new Set([...result.warnings, ...this.#warnings.values()])] };
  }

  readonly #warn: WarningSink = (kind, text) => {
    if (!this.#warnings.has(kind)) this.#warnings.set(kind, text);
  };

  async *#read<T>(
    request: SelectRequest,
    unpack: (batch: SampleBatch) => readonly T[],
    condenser?: Condenser,
  ): AsyncGenerator<(T | Series)[]> {
    const { context } = this;
    const reduction = request.reduction as RangeReduction;
    const need = this.#findNeed(request);
    const statistic = need === 'any' || need === 'none' ? undefined : need;
    const refusal = need === 'none' ? SUBQUERY_NOTICE : this.#findFilterNotice(request);
    const rollups = refusal === undefined ? requestRollups(request.reduction, statistic) : undefined;
    const joiner = condenser && new CondensedJoiner(condenser, reduction.function === 'instant');
    const stored = this.#toRequest(request, rollups);
    const isSummed = SUMMING.has(request.reduction?.function ?? '');
    const deltas = isSummed ? new DeltaRates(context, stored, reduction, this.#warn) : undefined;
    const misuse = findMisuse(request, this.options.expression);
    for await (const batches of selectDistinct(context, stored, {
      ...this.#distinctOptions(),
      condenserOf: condenser && (() => condenser),
    })) {
      const inputs: (T | Series)[] = [];
      for (const selected of batches) {
        if (misuse !== undefined) this.#warnOfDeltas(misuse, selected);
        const others = deltas?.concerns(selected) === true ? await deltas.take(selected, inputs) : selected;
        const batch = joiner === undefined ? others : joinBatch(others, joiner);
        const own =
          batch.kind === 'samples'
            ? unpack(batch)
            : await reduceRollups(context, batch.series, reduction, statistic);
        for (const input of own) inputs.push(input);
      }
      if (inputs.length > 0) yield inputs;
    }
    const rates = [...(deltas?.release() ?? [])];
    if (rates.length > 0) yield rates;
    if (refusal !== undefined && context.gaps.some(({ cause }) => cause === 'expired' || cause === 'evicted'))
      reduction.notes.addAnnotation('info', refusal);
  }

  #warnOfDeltas(use: string, batch: Batch): void {
    const delta = batch.origin === 'imported' ? batch.series.find(isDelta) : undefined;
    if (delta !== undefined) this.#warn('delta', describeMisuse(use, delta));
  }

  /** Steps or ranges of an hour are as coarse as the rollups. */
  #findNeed({ matchers, reduction }: SelectRequest): SubqueryNeed {
    const { expression } = this.options;
    if (expression === undefined || reduction === undefined) return 'any';
    const { ends, rangeMs } = reduction;
    const isCoarse = ends.stepMs === 0 || ends.stepMs >= HOUR_MS || rangeMs >= HOUR_MS;
    return isCoarse ? 'any' : (findSubqueryNeeds(expression).get(matchers) ?? 'any');
  }

  #findFilterNotice({ matchers, reduction }: SelectRequest): string | undefined {
    const { expression } = this.options;
    if (expression === undefined || reduction === undefined) return undefined;
    return isFilteredWithinHours(expression, matchers, reduction) ? FILTER_NOTICE : undefined;
  }

  #toRequest(request: SelectRequest, rollups: RollupRequest | undefined): SeriesRequest {
    const { matchers, startMs, endMs, steps, firstInstantMs } = request;
    const { hostIds, sources, onlySelfReports = false } = this.options;
    const origin = sources === 'samples' ? 'imported' : undefined;
    return {
      matchers: onlySelfReports ? [...matchers, SELF_REPORTS] : matchers,
      origin: onlySelfReports ? 'reported' : origin,
      scope: this.scope,
      rollups,
      startMs,
      endMs,
      steps,
      firstInstantMs,
      instantStepMs: request.reduction?.ends.stepMs,
      hostIds,
    };
  }

  #distinctOptions(): DistinctOptions {
    const { inputPolicy, onSelected, onSplittable, onTruncated } = this.options;
    const inputs = inputPolicy && new InputFilter(inputPolicy, (hostId) => onTruncated?.(hostId));
    return {
      filter: inputs && ((hostId, labels) => inputs.admits(hostId, labels)),
      onSelected,
      onSplittable,
      warn: this.#warn,
    };
  }
}

/** Only the kernels call `selectTables`, so its reduction is one of their functions. */
function createCondenser(reduction: RangeReduction | undefined): Condenser | undefined {
  if (reduction === undefined) return undefined;
  const { ends, rangeMs } = reduction;
  const name = reduction.function === 'instant' ? 'last_over_time' : (reduction.function as RangeFunction);
  return new Condenser({
    function: name,
    steps: ends.count,
    startMs: ends.startMs,
    stepMs: ends.stepMs,
    rangeMs,
  });
}

function joinBatch(batch: Batch, joiner: CondensedJoiner): Batch {
  if (batch.table !== undefined || !batch.series.some(({ condensed }) => condensed !== undefined))
    return batch;
  return createBatch(
    batch,
    batch.series.map((series) => joiner.join(series)),
  );
}

function requestRollups(
  reduction: RangeReduction | undefined,
  statistic: HourStatistic | undefined,
): RollupRequest | undefined {
  if (statistic === undefined || reduction?.function !== 'instant') return rollupRequestOf(reduction);
  return { use: STATISTIC_USES[statistic] };
}
