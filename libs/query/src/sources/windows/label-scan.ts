/** Lists the label sets of series from their schemas, without decoding any sample. */
import type { SeriesKey } from '@ringwatch/metrics';
import { METRIC_NAME, type Labels } from '@ringwatch/promql';
import { INSTANCE, parseStoredKey, seriesLabels, targetLabels } from '../../model/host-labels.ts';
import { labelsOfKey } from '../../model/key-labels.ts';
import { intersectionOf, reportHostsOf, type HostIds } from '../../model/selector-hosts.ts';
import { SeriesFilter } from '../../model/series-filter.ts';
import { UP, UP_KEY, upReachMs } from '../../model/up-series.ts';
import type { ScannedHost, ScanRequest, ScanTarget } from '../../port/scan-batch.ts';
import type { PlanRequest, Sources } from '../head/read-plan.ts';
import type { QueryContext } from '../query-context.ts';
import { RegexMatchers } from './regex-matchers.ts';

/** The work that building one label set counts as. */
const LABELS_WORK = 100;

/** The matching series of one host's reports: the host's labels, and the keys that they combine with. */
export interface IndexedHost {
  readonly target: Labels;
  readonly keys: readonly SeriesKey[];
}

/** The label sets of some matching imported series. A series may occur again. */
export interface IndexedImports {
  readonly imported: readonly Labels[];
}

type Indexed = IndexedHost | IndexedImports;

const LABEL_SETS_PER_STEP = 256;

export class LabelScan {
  readonly #keys = new Map<string, SeriesKey>([[UP, UP_KEY]]);
  readonly #regexes: RegexMatchers;

  constructor(
    private readonly context: QueryContext,
    private readonly query: PlanRequest,
    private readonly target: ScanTarget,
  ) {
    this.#regexes = new RegexMatchers(context, query.matchers);
  }

  /** Yields each host that has a matching series. */
  hosts(): AsyncGenerator<Indexed> {
    return this.#scan('schemas', this.query.sources, this.target.hostIds);
  }

  /**
   * Visits enough series to see every label of every series. The labels that a key contributes depend only on
   * the names of the host's labels, so a key is visited once for all hosts that have the same names.
   */
  async forEachDistinct(content: 'schemas' | 'latest', visit: (labels: Labels) => void): Promise<void> {
    const seenByNames = new Map<string, Set<SeriesKey>>();
    for await (const host of this.#scan(content, this.query.sources, this.target.hostIds)) {
      if ('imported' in host) {
        for (const labels of host.imported) visit(labels);
        continue;
      }
      const { target, keys } = host;
      const names = JSON.stringify(Object.keys(target));
      const seen = seenByNames.get(names) ?? new Set();
      seenByNames.set(names, seen);
      visit(target);
      for (const key of keys) {
        if (seen.has(key)) continue;
        seen.add(key);
        visit(seriesLabels(target, key));
      }
    }
  }

  /** Adds the values of `instance`. For most hosts, the latest report proves that a series matches. */
  async addInstances(found: Set<string>): Promise<void> {
    const others = new Set<string>();
    const collect = async (hosts: AsyncIterable<Indexed>): Promise<void> => {
      for await (const host of hosts)
        for (const labels of 'imported' in host ? host.imported : [host.target])
          found.add(labels[INSTANCE] ?? '');
    };
    const reporting = intersectionOf(reportHostsOf(this.query.matchers), this.target.hostIds);
    await collect(this.#scan('latest', 'reports', reporting, ({ hostId }) => others.add(hostId)));
    const hostIds = [...others].filter((hostId) => !found.has(hostId));
    if (hostIds.length > 0) await collect(this.#scan('schemas', 'reports', hostIds));
    await collect(this.#scan('schemas', 'samples', this.target.hostIds));
  }

  async *#scan(
    content: ScanRequest['content'],
    sources: Sources,
    hostIds: HostIds,
    onHost?: (host: ScannedHost) => void,
  ): AsyncGenerator<Indexed> {
    const { startMs, endMs, scope } = this.query;
    const start = startMs / 1_000;
    const end = (endMs + 1) / 1_000;
    const matchers = this.#regexes.plain;
    const filter = new SeriesFilter(matchers);
    const schemas = new Map<string, readonly SeriesKey[]>();
    const used = new Set<string>();
    const request = {
      start,
      end,
      scope,
      matchers,
      content,
      hostIds,
      rollups: { use: 'labels' } as const,
      ...(sources !== 'reports' && { sources }),
    };
    for await (const batch of this.context.read('scan', request, hostIds, this.target.partitions)) {
      if (batch.discardsOpenHost === true) used.clear();
      for (const { hash, keys } of batch.schemas)
        schemas.set(
          hash,
          keys.map((key) => this.#parse(key)),
        );
      for (const host of batch.hosts) {
        for (const hash of host.schemas) used.add(hash);
        if (host.imported !== undefined) yield* this.#labelSetsOf(host.imported.keys);
        if (!host.isLast || host.skipsReports === true) continue;
        onHost?.(host);
        const lists = [...used].map((hash) => schemas.get(hash) ?? []);
        const isUp =
          used.size > 0 || (host.newest < end && host.newest + upReachMs(host.intervalMs) / 1_000 > start);
        used.clear();
        const candidates = [
          ...new Set([...lists.flat(), ...(isUp && filter.matchesName(UP) ? [UP_KEY] : [])]),
        ];
        const target = targetLabels(host.hostId, host.labels);
        // The scan has applied the matchers of the name and of the host's labels.
        const isDecided = matchers.every(({ name }) => name === METRIC_NAME || name in target);
        const matching = isDecided
          ? candidates
          : candidates.filter((key) => filter.matches(seriesLabels(target, key)));
        await this.context.checkpoint(candidates.length * (isDecided ? 1 : LABELS_WORK));
        const keys = await this.#regexes.filter(matching, (key) => seriesLabels(target, key));
        if (keys.length > 0) yield { target, keys };
      }
    }
  }

  async *#labelSetsOf(keys: readonly string[]): AsyncGenerator<IndexedImports> {
    for (let from = 0; from < keys.length; from += LABEL_SETS_PER_STEP) {
      const imported = keys.slice(from, from + LABEL_SETS_PER_STEP).map(labelsOfKey);
      await this.context.checkpoint(imported.length * LABELS_WORK);
      yield { imported: await this.#regexes.filter(imported, (labels) => labels) };
    }
  }

  /** Equal keys give the same object. */
  #parse(key: string): SeriesKey {
    let parsed = this.#keys.get(key);
    if (parsed === undefined) this.#keys.set(key, (parsed = parseStoredKey(key)));
    return parsed;
  }
}
