/** Lists the label sets of series from their schemas, without decoding any sample. */
import type { SeriesKey } from '@ringwatch/metrics';
import { METRIC_NAME, type Labels, type Matcher } from '@ringwatch/promql';
import { INSTANCE, seriesLabels, targetLabels } from '../port/host-labels.ts';
import type { ScannedHost, ScanRequest } from '../port/scan-batch.ts';
import { listedValues, SeriesFilter } from '../port/series-filter.ts';
import type { QueryContext } from '../query-context.ts';
import { parseStoredKey, UP_KEY } from './select-series.ts';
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

/** The matching series of one host: the host's labels, and the keys that they combine with. */
export interface IndexedHost {
  readonly target: Labels;
  readonly keys: readonly SeriesKey[];
}

export class SeriesIndex {
  readonly #keys = new Map<string, SeriesKey>([[UP, UP_KEY]]);

  constructor(
    private readonly context: QueryContext,
    private readonly query: IndexQuery,
  ) {}

  /** Yields each host that has a matching series, once per selector. */
  async *hosts(): AsyncGenerator<IndexedHost> {
    for (const matchers of this.query.selectors) yield* this.#scan(matchers, 'schemas');
  }

  /** The ids of the hosts that have a matching series. For most hosts the latest report proves that. */
  async instances(): Promise<Set<string>> {
    const found = new Set<string>();
    for (const matchers of this.query.selectors) {
      const others = new Set<string>();
      const collect = async (hosts: AsyncIterable<IndexedHost>): Promise<void> => {
        for await (const { target } of hosts) found.add(target[INSTANCE] as string);
      };
      await collect(this.#scan(matchers, 'latest', undefined, ({ hostId }) => others.add(hostId)));
      const hostIds = [...others].filter((hostId) => !found.has(hostId));
      if (hostIds.length > 0) await collect(this.#scan(matchers, 'schemas', hostIds));
    }
    return found;
  }

  async *#scan(
    matchers: readonly Matcher[],
    content: ScanRequest['content'],
    hostIds = listedValues(matchers, INSTANCE),
    onHost?: (host: ScannedHost) => void,
  ): AsyncGenerator<IndexedHost> {
    const { start, end, scope } = this.query;
    const filter = new SeriesFilter(matchers);
    const [schemas, used] = [new Map<string, readonly SeriesKey[]>(), new Set<string>()];
    for await (const batch of this.context.read(
      'scan',
      { start, end, scope, matchers, content, hostIds },
      hostIds,
    )) {
      if (batch.discardsOpenHost === true) used.clear();
      for (const { hash, keys } of batch.schemas)
        schemas.set(
          hash,
          keys.map((key) => this.#parse(key)),
        );
      for (const host of batch.hosts) {
        for (const hash of host.schemas) used.add(hash);
        if (!host.isLast) continue;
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

  /** Equal keys give the same object. */
  #parse(key: string): SeriesKey {
    let parsed = this.#keys.get(key);
    if (parsed === undefined) this.#keys.set(key, (parsed = parseStoredKey(key)));
    return parsed;
  }
}
