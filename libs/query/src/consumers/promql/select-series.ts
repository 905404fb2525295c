/** The series source of PromQL: the distinct stored series, the computed `up`, and aliases. */
import { InputFilter, type InputPolicy } from '@ringwatch/alerting/internal';
import type { SeriesKey } from '@ringwatch/metrics';
import {
  METRIC_NAME,
  type Labels,
  type SelectRequest,
  type Series,
  type SeriesSource,
  type SeriesTable,
} from '@ringwatch/promql';
import type { RangeReduction } from '@ringwatch/promql/internal';
import { aliasSelectorsOf } from '../../model/alias-selector.ts';
import { INSTANCE, targetLabels } from '../../model/host-labels.ts';
import type { RolledSeries } from '../../model/rolled-series.ts';
import { rollupRequestOf } from '../../model/rollup-request.ts';
import type { HostIds } from '../../model/selector-hosts.ts';
import { listedValues, SeriesFilter } from '../../model/series-filter.ts';
import { UP } from '../../model/up-series.ts';
import { select } from '../../select/select.ts';
import { SeriesJoiner } from '../../select/series-joiner.ts';
import { selectAliases } from '../../sources/aliases/select-aliases.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import { selectUp } from '../../sources/up/select-up.ts';
import type { HostColumns } from '../../sources/windows/host-decoder.ts';
import { copiedSeries, labelledTable, seriesOf } from '../../sources/windows/host-series.ts';
import type { DecodedTable, HostSeries } from '../../sources/windows/scan-tables.ts';
import { filterInputs, SELF_REPORTS } from './isolated-inputs.ts';
import { reduceRollups } from './reduce-rollups.ts';

/** Series are yielded in batches of about this many samples. */
const BATCH_SAMPLES = 50_000;

export interface SourceOptions {
  /** Restricts all selectors to these hosts. */
  readonly hostIds?: HostIds;
  /** Default: `all`. */
  readonly sources?: 'all' | 'samples';
  /** Overrides `sources`. */
  readonly onlySelfReports?: boolean | undefined;
  readonly inputPolicy?: InputPolicy | undefined;
  /** Called with a host whose series exceed the quota of `inputPolicy`. */
  readonly onTruncated?: ((hostId: string) => void) | undefined;
  /** Called with the host of each selected series or table, and with the labels of an imported series. */
  readonly onSelected?: ((hostId: string, imported?: Labels) => void) | undefined;
  /** Called with each selected series that may also be stored under another host. */
  readonly onSplittable?: (labels: Labels) => void;
}

type Input = DecodedTable<SeriesKey> | readonly Series[];

export class StoredSeries implements SeriesSource {
  /** @param scope the host id patterns that the caller may read; undefined for all hosts. */
  constructor(
    private readonly context: QueryContext,
    private readonly scope: readonly string[] | undefined,
    private readonly options: SourceOptions = {},
  ) {}

  async *select(request: SelectRequest): AsyncGenerator<readonly Series[]> {
    let batch: Series[] = [];
    let samples = 0;
    for await (const input of this.#inputs(request)) {
      for (const series of 'table' in input
        ? copiedSeries(input)
        : hasRollups(input)
          ? await this.#reduce(input, request)
          : input) {
        if (series.timestamps.length === 0) continue;
        batch.push(series);
        samples += series.timestamps.length;
        if (samples < BATCH_SAMPLES) continue;
        yield batch;
        batch = [];
        samples = 0;
      }
    }
    if (batch.length > 0) yield batch;
  }

  async *selectTables(request: SelectRequest): AsyncGenerator<readonly (SeriesTable | Series)[]> {
    for await (const input of this.#inputs(request)) {
      if ('table' in input) yield [labelledTable(input)];
      else if (hasRollups(input)) yield await this.#reduce(input, request);
      else if (input.length > 0) yield input;
    }
  }

  #reduce(batch: readonly RolledSeries[], { reduction }: SelectRequest): Promise<Series[]> {
    return reduceRollups(this.context, batch, reduction as RangeReduction);
  }

  async *#inputs(selector: SelectRequest): AsyncGenerator<Input> {
    const { context, scope } = this;
    const { hostIds, sources = 'all', onSelected, onSplittable } = this.options;
    const { onlySelfReports, inputPolicy, onTruncated } = this.options;
    const request = onlySelfReports
      ? { ...selector, matchers: [...selector.matchers, SELF_REPORTS] }
      : selector;
    const filter = inputPolicy && new InputFilter(inputPolicy, (hostId) => onTruncated?.(hostId));
    const aliases = context.hasAliases ? aliasSelectorsOf(request.matchers) : [];
    const joiner = new SeriesJoiner((bytes) => context.checkMemory(bytes), aliases.length > 0, onSplittable);
    for await (const selected of select(context, {
      ...request,
      scope,
      hostIds,
      sources: onlySelfReports ? 'reports' : sources,
      decodes: isStored,
      rollups: rollupRequestOf(request.reduction, true),
    })) {
      if (filter !== undefined) yield this.#joinSeries(filterInputs(selected, filter, context), joiner);
      else if ('host' in selected) yield* this.#joinColumns(selected, joiner);
      else yield this.#joinSeries(selected, joiner);
    }
    const unpaired = joiner.enter(undefined);
    if (unpaired.length > 0) yield unpaired;
    if (sources === 'all' && mayMatchUp(context, request))
      for await (const batch of selectUp(context, { ...request, scope, hostIds })) {
        for (const { labels } of batch) onSelected?.(labels[INSTANCE] as string);
        yield joiner.addReported(batch);
      }
    for (const selector of aliases)
      for await (const batch of selectAliases(context, selector, {
        ...request,
        scope,
        hostIds,
        rollups: rollupRequestOf(request.reduction, false),
      })) {
        for (const { labels } of batch) onSelected?.(labels[INSTANCE] as string);
        yield joiner.addAliases(batch);
      }
    const joined = joiner.finish();
    if (joined.length > 0) yield joined;
  }

  #joinSeries(batch: readonly HostSeries[], joiner: SeriesJoiner): Series[] {
    const all: Series[] = [];
    for (const { host, isImported, series, targets = series.map(({ labels }) => labels) } of batch) {
      for (const released of joiner.enter(host.hostId)) all.push(released);
      this.#reportSelected(host.hostId, isImported ? targets : undefined);
      const complete = isImported ? joiner.addImported(host, series, targets) : joiner.addReported(series);
      for (const one of complete) all.push(one);
    }
    return all;
  }

  *#joinColumns(
    decoded: DecodedTable<SeriesKey> | HostColumns<SeriesKey>,
    joiner: SeriesJoiner,
  ): Generator<Input> {
    const released = joiner.enter(decoded.host.hostId);
    if (released.length > 0) yield released;
    this.#reportSelected(decoded.host.hostId, undefined);
    if (!('table' in decoded)) for (const series of seriesOf(decoded)) yield joiner.addReported([series]);
    else yield mayJoin(decoded, joiner) ? joiner.addReported(copiedSeries(decoded)) : decoded;
  }

  #reportSelected(hostId: string, imported: readonly Labels[] | undefined): void {
    const { onSelected } = this.options;
    if (onSelected === undefined) return;
    if (imported === undefined) onSelected(hostId);
    else for (const labels of imported) onSelected(hostId, labels);
  }
}

function hasRollups(batch: readonly RolledSeries[]): boolean {
  return batch.some(({ rolled }) => rolled !== undefined);
}

/** A reported `up` is only an input of the computed `up`. */
function isStored(_hostId: string, key: string): boolean {
  return key !== UP;
}

function mayMatchUp({ head: session }: QueryContext, { matchers }: SelectRequest): boolean {
  const names = listedValues(matchers, METRIC_NAME);
  if (names?.includes(UP) === false) return false;
  return session?.head.selections.of(matchers).mayMatchUp ?? new SeriesFilter(matchers).matchesName(UP);
}

function mayJoin({ host, tags }: DecodedTable<SeriesKey>, joiner: SeriesJoiner): boolean {
  const namesHost = tags.some(({ labels }) => labels.some(([name]) => name === 'host_name'));
  return namesHost || joiner.mayJoin(targetLabels(host.hostId, host.labels));
}
