/** Lists the series of one slice from their schemas, without decoding any sample. */
import type { SeriesKey } from '@ringwatch/metrics';
import { METRIC_NAME, type Labels } from '@ringwatch/promql';
import type { TimeRange } from '../../model/expiry.ts';
import { INSTANCE, parseStoredKey, seriesLabels, targetLabels } from '../../model/host-labels.ts';
import { labelsOfKey } from '../../model/key-labels.ts';
import { intersectionOf, reportHostsOf, type HostIds } from '../../model/selector-hosts.ts';
import { SeriesFilter } from '../../model/series-filter.ts';
import type { ImportedPart } from '../../port/imported-part.ts';
import { toScanSources, type ScannedHost, type ScanRequest } from '../../port/scan-batch.ts';
import { isListingFull } from '../listings.ts';
import type { SourceContext } from '../source-context.ts';
import type { Listing, ListRequest, Selector, Slice } from '../source.ts';
import { RegexMatchers } from '../regex-matchers.ts';

/** The work that building one label set counts as. */
const LABELS_WORK = 100;
const LABEL_SETS_PER_STEP = 256;

type Content = 'schemas' | 'latest';

export class LabelScan {
  readonly #keys = new Map<string, SeriesKey>();
  readonly #regexes: RegexMatchers;
  readonly #filter: SeriesFilter;
  readonly #range: TimeRange;
  /** By the label names of a host: the keys that were added. */
  readonly #addedKeys = new Map<string, Set<SeriesKey>>();
  readonly #reportingHosts = new Set<string>();
  readonly #excepted: ReadonlySet<string>;

  constructor(
    private readonly context: SourceContext,
    private readonly request: ListRequest & Slice,
    private readonly listing: Listing,
  ) {
    const { matchers, startMs, endMs, isActiveOnly = false } = request;
    this.#excepted = new Set(request.exceptReportsOf);
    this.#regexes = new RegexMatchers(context, matchers);
    this.#filter = new SeriesFilter(this.#regexes.plain);
    this.#range = isActiveOnly
      ? { start: 0, end: Infinity }
      : { start: startMs / 1_000, end: (endMs + 1) / 1_000 };
  }

  async run(): Promise<void> {
    const { listing } = this;
    const { origin, hostIds, matchers, isActiveOnly = false } = this.request;
    if (isActiveOnly) return this.#scan('latest', origin, hostIds);
    if (listing.of !== 'values' || listing.name !== INSTANCE || origin !== undefined)
      return this.#scan('schemas', origin, hostIds);
    // For most hosts, the latest report proves that a series matches.
    await this.#scan('latest', 'reported', intersectionOf(reportHostsOf(matchers), hostIds));
    const unproven = [...this.#reportingHosts].filter((hostId) => !listing.found.has(hostId));
    if (unproven.length > 0) await this.#scan('schemas', 'reported', unproven);
    await this.#scan('schemas', 'imported', hostIds);
  }

  async #scan(content: Content, origin: Selector['origin'], hostIds: HostIds): Promise<void> {
    const { scope, partitions, skipsBlocks } = this.request;
    const scan: ScanRequest = {
      ...this.#range,
      scope,
      skipsBlocks,
      content,
      hostIds,
      matchers: this.#regexes.plain,
      sources: toScanSources(origin),
      rollups: content === 'schemas' ? { use: 'labels' } : undefined,
    };
    const schemas = new Map<string, readonly SeriesKey[]>();
    const used = new Set<string>();
    /** Active series are counted, so they wait for their host's last part: a failover repeats the host. */
    const held: ImportedPart[] = [];
    for await (const batch of this.context.read('scan', scan, hostIds, partitions)) {
      if (batch.discardsOpenHost === true) {
        used.clear();
        held.length = 0;
      }
      for (const { hash, keys } of batch.schemas) schemas.set(hash, keys.map(this.#parse));
      for (const host of batch.hosts) {
        if (isListingFull(this.listing)) return;
        for (const hash of host.schemas) used.add(hash);
        if (host.imported !== undefined) held.push(host.imported);
        if (host.isLast || content === 'schemas')
          for (const part of held.splice(0)) await this.#addImported(host.hostId, part);
        if (!host.isLast || host.skipsReports === true) continue;
        const keyLists = Array.from(used, (hash) => schemas.get(hash) ?? []);
        used.clear();
        await this.#addReported(host, keyLists);
      }
    }
  }

  async #addImported(hostId: string, { keys, span }: ImportedPart): Promise<void> {
    const lifetime = span === undefined ? this.request : { startMs: span.firstMs, endMs: span.lastMs };
    for (let from = 0; from < keys.length; from += LABEL_SETS_PER_STEP) {
      const all = keys.slice(from, from + LABEL_SETS_PER_STEP).map(labelsOfKey);
      await this.context.checkpoint(all.length * LABELS_WORK);
      for (const labels of await this.#regexes.filter(all, (one) => one))
        this.listing.add({ hostId, origin: 'imported', labels, lifetime });
    }
  }

  /** @param keyLists the keys of each schema that the host used. */
  async #addReported(host: ScannedHost, keyLists: readonly (readonly SeriesKey[])[]): Promise<void> {
    const { hostId } = host;
    if (this.#excepted.has(hostId)) return;
    this.#reportingHosts.add(hostId);
    const candidates = new Set(keyLists.flat());
    const target = targetLabels(hostId, host.labels);
    // The scan has applied the matchers of the name and of the host's labels.
    const isDecided = this.#regexes.plain.every(({ name }) => name === METRIC_NAME || name in target);
    const plain = [...candidates].filter(
      (key) => isDecided || this.#filter.matches(seriesLabels(target, key)),
    );
    const matching = await this.#regexes.filter(plain, (key) => seriesLabels(target, key));
    const added = this.listing.of === 'series' ? matching : this.#withNewLabels(target, matching);
    for (const key of added)
      this.listing.add({
        hostId,
        origin: 'reported',
        labels: seriesLabels(target, key),
        lifetime: this.request,
      });
    await this.context.checkpoint(
      candidates.size * (isDecided ? 1 : LABELS_WORK) + added.length * LABELS_WORK,
    );
  }

  /**
   * The labels that a key contributes depend only on the names of the host's labels, so a key counts once for
   * all hosts that have the same names. The first key always counts, for the host's own labels.
   */
  #withNewLabels(target: Labels, keys: readonly SeriesKey[]): SeriesKey[] {
    const names = JSON.stringify(Object.keys(target));
    const added = this.#addedKeys.getOrInsertComputed(names, () => new Set());
    const fresh = keys.filter((key, i) => i === 0 || !added.has(key));
    for (const key of fresh) added.add(key);
    return fresh;
  }

  /** Equal keys give the same object. */
  readonly #parse = (key: string): SeriesKey => {
    const parsed = this.#keys.getOrInsertComputed(key, () => parseStoredKey(key));
    return parsed;
  };
}
