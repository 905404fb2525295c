/** Connects the PromQL evaluator to `select`. */
import { InputFilter } from '@ringwatch/alerting/internal';
import type { Matcher, SelectRequest, Series, SeriesSource, SeriesTable } from '@ringwatch/promql';
import type { RangeReduction } from '@ringwatch/promql/internal';
import { SYSTEM_JOB } from '@ringwatch/samples/internal';
import { rollupRequestOf } from '../../model/rollup-request.ts';
import type { StoredQuery } from '../../port/fragment-batch.ts';
import { selectDistinct, type DistinctRequest } from '../../select/select.ts';
import type { SelectionObserver } from '../../select/series-joiner.ts';
import type { SampleBatch } from '../../sources/batch.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import { reduceRollups } from './reduce-rollups.ts';

/** Among reports, only self-reports match: a sender's own `job` becomes `exported_job`. */
const SELF_REPORTS: Matcher = { name: 'job', type: '=', value: SYSTEM_JOB };

export interface SourceOptions
  extends SelectionObserver, Pick<StoredQuery, 'hostIds' | 'sources' | 'onlySelfReports' | 'inputPolicy'> {
  /** Called with a host whose series exceed the quota of `inputPolicy`. */
  readonly onTruncated?: ((hostId: string) => void) | undefined;
}

export class StoredSeries implements SeriesSource {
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
    return this.#read<SeriesTable | Series>(request, (batch) => (batch.table ? [batch.table] : batch.series));
  }

  async *#read<T>(
    request: SelectRequest,
    unpack: (batch: SampleBatch) => readonly T[],
  ): AsyncGenerator<(T | Series)[]> {
    const { context } = this;
    for await (const batches of selectDistinct(context, this.#toRequest(request))) {
      const inputs: (T | Series)[] = [];
      for (const batch of batches) {
        const own =
          batch.kind === 'samples'
            ? unpack(batch)
            : await reduceRollups(context, batch.series, request.reduction as RangeReduction);
        for (const input of own) inputs.push(input);
      }
      if (inputs.length > 0) yield inputs;
    }
  }

  #toRequest({ matchers, startMs, endMs, steps, firstInstantMs, reduction }: SelectRequest): DistinctRequest {
    const { hostIds, sources, onlySelfReports = false, inputPolicy } = this.options;
    const { onSelected, onSplittable, onTruncated } = this.options;
    const inputs = inputPolicy && new InputFilter(inputPolicy, (hostId) => onTruncated?.(hostId));
    const origin = sources === 'samples' ? 'imported' : undefined;
    return {
      matchers: onlySelfReports ? [...matchers, SELF_REPORTS] : matchers,
      origin: onlySelfReports ? 'reported' : origin,
      scope: this.scope,
      rollups: rollupRequestOf(reduction),
      filter: inputs && ((hostId, labels) => inputs.admits(hostId, labels)),
      startMs,
      endMs,
      steps,
      firstInstantMs,
      hostIds,
      onSelected,
      onSplittable,
    };
  }
}
