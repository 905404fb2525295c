/** `select`: the matching series of reports, the imported series and the computed `up`, from all tiers. */
import type { SeriesKey } from '@ringwatch/metrics';
import type { Labels, SelectRequest, Series, SeriesSource, SeriesTable } from '@ringwatch/promql';
import type { HostColumns } from '../columns/scan-columns.ts';
import { scanTables, type DecodedTable } from '../columns/scan-tables.ts';
import { HeadCursor, type HeadSeries } from '../head/head-cursor.ts';
import { ReadPlan } from '../head/read-plan.ts';
import { ImportedDecoder, type ImportedHost } from '../imported/imported-decoder.ts';
import { INSTANCE, parseStoredKey, targetLabels } from '../port/host-labels.ts';
import { scanRangeOf, type ScannedHost, type ScanTarget } from '../port/scan-batch.ts';
import type { HostIds } from '../port/selector-hosts.ts';
import { SeriesFilter } from '../port/series-filter.ts';
import type { QueryContext } from '../query-context.ts';
import { CostlyMatchers } from './costly-matchers.ts';
import { copiedSeries, labelledTable, seriesOf } from './host-series.ts';
import { selectUp } from './select-up.ts';
import { SeriesJoiner } from './series-joiner.ts';
import { UP } from './up-series.ts';

/** Series are yielded in batches of about this many samples. */
const BATCH_SAMPLES = 50_000;

export interface SourceOptions {
  /** Restricts all selectors to these hosts. */
  readonly hostIds?: HostIds;
  /** Default: `all`. */
  readonly sources?: 'all' | 'samples';
  /** Called with the host of each selected series or table, and with the labels of an imported series. */
  readonly onSelected?: (hostId: string, imported?: Labels) => void;
}

type Scanned = DecodedTable<SeriesKey> | HostColumns<SeriesKey> | ImportedHost;
type Input = DecodedTable<SeriesKey> | readonly Series[];

export class StoredSeries implements SeriesSource {
  readonly #keys = new Map<string, SeriesKey>();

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
      for (const series of 'table' in input ? copiedSeries(input) : input) {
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
      else if (input.length > 0) yield input;
    }
  }

  async *#inputs(request: SelectRequest): AsyncGenerator<Input> {
    const { context, scope } = this;
    const { hostIds, sources = 'all', onSelected } = this.options;
    const { matchers, startMs, endMs } = request;
    const plan = await ReadPlan.of(context, {
      matchers,
      startMs,
      endMs,
      scope,
      hostIds,
      sources,
      needs: 'samples',
    });
    const cursor = new HeadCursor(context, plan, request.firstInstantMs);
    const joiner = new SeriesJoiner((bytes) => context.checkMemory(bytes));
    if (plan.targets.length > 0) {
      const costly = new CostlyMatchers(context, matchers);
      const cheap = { ...request, matchers: costly.others };
      for await (const scanned of plan.scan((target) => this.#scan(cheap, target))) {
        for await (const batch of cursor.batches(scanned.host.hostId)) yield this.#joinHead(batch, joiner);
        yield* this.#joinScanned(scanned, request, joiner, costly);
      }
    }
    for await (const batch of cursor.batches()) yield this.#joinHead(batch, joiner);
    const unpaired = joiner.enter(undefined);
    if (unpaired.length > 0) yield unpaired;
    const mayMatchUp = plan.selection?.mayMatchUp ?? new SeriesFilter(matchers).matchesName(UP);
    if (mayMatchUp && sources === 'all')
      for await (const batch of selectUp(context, { ...request, scope, hostIds })) {
        for (const { labels } of batch) onSelected?.(labels[INSTANCE] as string);
        yield joiner.addReported(batch);
      }
    const joined = joiner.finish();
    if (joined.length > 0) yield joined;
  }

  #joinHead(batch: readonly HeadSeries[], joiner: SeriesJoiner): Series[] {
    const all: Series[] = [];
    for (const { origin, series } of batch) {
      for (const released of joiner.enter(origin.hostId)) all.push(released);
      const isImported = origin.target === undefined;
      this.#reportSelected(origin.hostId, isImported ? series : undefined);
      const complete = isImported ? joiner.addImported(origin, series) : joiner.addReported(series);
      for (const one of complete) all.push(one);
    }
    return all;
  }

  async *#joinScanned(
    scanned: Scanned,
    request: SelectRequest,
    joiner: SeriesJoiner,
    costly: CostlyMatchers,
  ): AsyncGenerator<Input> {
    const { host } = scanned;
    const released = joiner.enter(host.hostId);
    if (released.length > 0) yield released;
    if ('imported' in scanned) {
      for await (const group of new ImportedDecoder(this.context, scanned, request).groups()) {
        const series = await costly.filterSeries(group);
        this.#reportSelected(host.hostId, series);
        yield joiner.addImported(host, series);
      }
      return;
    }
    this.#reportSelected(host.hostId, undefined);
    if (!('table' in scanned))
      for (const series of seriesOf(scanned)) yield joiner.addReported(await costly.filterSeries([series]));
    else if (costly.isEmpty && !mayJoin(scanned, joiner)) yield scanned;
    else yield joiner.addReported(await costly.filterSeries(copiedSeries(scanned)));
  }

  #reportSelected(hostId: string, imported: readonly Series[] | undefined): void {
    const { onSelected } = this.options;
    if (onSelected === undefined) return;
    if (imported === undefined) onSelected(hostId);
    else for (const { labels } of imported) onSelected(hostId, labels);
  }

  #scan(request: SelectRequest, target: ScanTarget): AsyncGenerator<Scanned> {
    const { matchers, steps, endMs } = request;
    const filter = new SeriesFilter(matchers);
    const selectorOf = ({ hostId, labels }: ScannedHost) => {
      const hostLabels = filter.hasLabelMatchers ? targetLabels(hostId, labels) : undefined;
      return (key: string): SeriesKey | undefined => {
        const parsed = key === UP ? undefined : this.#parse(key);
        if (parsed === undefined || hostLabels === undefined) return parsed;
        return filter.matchesKey(hostLabels, parsed) ? parsed : undefined;
      };
    };
    const hint = steps && { last: endMs / 1_000, every: steps.everyMs / 1_000, width: steps.widthMs / 1_000 };
    return scanTables(this.context, {
      ...scanRangeOf(request),
      ...target,
      matchers,
      scope: this.scope,
      sources: this.options.sources ?? 'all',
      steps: hint,
      content: 'samples',
      sortsHosts: true,
      selectorOf,
    });
  }

  #parse(key: string): SeriesKey {
    const known = this.#keys.get(key);
    if (known !== undefined) return known;
    const parsed = parseStoredKey(key);
    this.#keys.set(key, parsed);
    return parsed;
  }
}

function mayJoin({ host, tags }: DecodedTable<SeriesKey>, joiner: SeriesJoiner): boolean {
  const namesHost = tags.some(({ labels }) => labels.some(([name]) => name === 'host_name'));
  return namesHost || joiner.mayJoin(targetLabels(host.hostId, host.labels));
}
