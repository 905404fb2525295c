/** Lists the label sets of series from their schemas, without decoding any sample. */
import type { SeriesKey } from '@ringwatch/metrics';
import { METRIC_NAME, type Labels, type Matcher } from '@ringwatch/promql';
import { labelsOfKey } from '../imported/key-labels.ts';
import { INSTANCE, parseStoredKey, seriesLabels, targetLabels } from '../port/host-labels.ts';
import type { ScannedHost, ScanRequest } from '../port/scan-batch.ts';
import { hostsOfSelector, reportHostsOf, sampleHostsOf, type HostIds } from '../port/selector-hosts.ts';
import { SeriesFilter } from '../port/series-filter.ts';
import type { QueryContext } from '../query-context.ts';
import { UP_KEY } from './select-series.ts';
import { UP, upReachMs } from './up-series.ts';

/** The work that building one label set counts as. */
const LABELS_WORK = 100;

export interface IndexQuery {
  /** A series matches if it matches any selector. */
  readonly selectors: readonly (readonly Matcher[])[];
  /** Unix seconds. */
  readonly start: number;
  readonly end: number;
  readonly scope: readonly string[] | undefined;
}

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
export type Sources = 'all' | 'reports' | 'samples';

const HOSTS_OF = { all: hostsOfSelector, reports: reportHostsOf, samples: sampleHostsOf };
const LABEL_SETS_PER_STEP = 256;

export class SeriesIndex {
  readonly #keys = new Map<string, SeriesKey>([[UP, UP_KEY]]);

  constructor(
    private readonly context: QueryContext,
    private readonly query: IndexQuery,
  ) {}

  /** Yields each host that has a matching series, once per selector. */
  async *hosts(sources: Sources = 'all'): AsyncGenerator<Indexed> {
    for (const matchers of this.query.selectors) yield* this.#scan(matchers, 'schemas', sources);
  }

  /** The values of the label `instance`. For most hosts, the latest report proves that a series matches. */
  async instances(): Promise<Set<string>> {
    const found = new Set<string>();
    for (const matchers of this.query.selectors) {
      const others = new Set<string>();
      const collect = async (hosts: AsyncIterable<Indexed>): Promise<void> => {
        for await (const host of hosts)
          for (const labels of 'imported' in host ? host.imported : [host.target])
            found.add(labels[INSTANCE] ?? '');
      };
      await collect(this.#scan(matchers, 'latest', 'reports', undefined, ({ hostId }) => others.add(hostId)));
      const hostIds = [...others].filter((hostId) => !found.has(hostId));
      if (hostIds.length > 0) await collect(this.#scan(matchers, 'schemas', 'reports', hostIds));
      await collect(this.#scan(matchers, 'schemas', 'samples'));
    }
    found.delete('');
    return found;
  }

  async *#scan(
    matchers: readonly Matcher[],
    content: ScanRequest['content'],
    sources: Sources,
    hostIds: HostIds = HOSTS_OF[sources](matchers),
    onHost?: (host: ScannedHost) => void,
  ): AsyncGenerator<Indexed> {
    const { start, end, scope } = this.query;
    const filter = new SeriesFilter(matchers);
    const [schemas, used] = [new Map<string, readonly SeriesKey[]>(), new Set<string>()];
    const request = {
      start,
      end,
      scope,
      matchers,
      content,
      hostIds,
      ...(sources !== 'reports' && { sources }),
    };
    for await (const batch of this.context.read('scan', request, hostIds)) {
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
        const keys = isDecided
          ? candidates
          : candidates.filter((key) => filter.matches(seriesLabels(target, key)));
        await this.context.checkpoint(candidates.length * (isDecided ? 1 : LABELS_WORK));
        if (keys.length > 0) yield { target, keys };
      }
    }
  }

  async *#labelSetsOf(keys: readonly string[]): AsyncGenerator<IndexedImports> {
    for (let from = 0; from < keys.length; from += LABEL_SETS_PER_STEP) {
      const imported = keys.slice(from, from + LABEL_SETS_PER_STEP).map(labelsOfKey);
      await this.context.checkpoint(imported.length * LABELS_WORK);
      yield { imported };
    }
  }

  /** Equal keys give the same object. */
  #parse(key: string): SeriesKey {
    let parsed = this.#keys.get(key);
    if (parsed === undefined) this.#keys.set(key, (parsed = parseStoredKey(key)));
    return parsed;
  }
}
