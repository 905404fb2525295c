/**
 * Removes the series that match the setting `dropSeries` from requests, before they are proposed. A sender's
 * request succeeds as if they were stored. Without rules, a request costs one comparison.
 */
import { Fault, type Logger } from '@ringwatch/kernel';
import { Block, encodeBlock, type Labels, type Report, type Schema } from '@ringwatch/metrics';
import { coversKey, Mask, toKeySelectors, type KeySelectors } from '@ringwatch/partition';
import { parseSelector } from '@ringwatch/promql';
import { HostSamples, parsePartKey, refusePartMatchers } from '@ringwatch/samples';
import { LRUCache } from 'lru-cache';
import type { Checked } from './request-writer.ts';

export interface DropRulesOptions {
  /** Returns the current selectors. The array is replaced when they change. */
  readonly selectors: () => readonly string[] | undefined;
  /** Returns the labels that all series of a report have in queries. */
  readonly targetLabels: (hostId: string, labels: Labels) => Labels;
  /** Called with the number of dropped samples, or of dropped values of reports. */
  readonly onDropped: (origin: 'imported' | 'reported', count: number) => void;
  readonly logger: Logger;
}

/** The limits of the cached verdicts. A full cache is cleared. */
const CACHED_MAX = { keyLength: 32 * 1024 * 1024, hosts: 100_000, masks: 1_000 };

export class DropRules {
  #texts: readonly string[] | undefined;
  #selectors: KeySelectors = [];
  readonly #verdicts = new Map<string, boolean>();
  #keyLength = 0;
  /** By host id and labels. */
  readonly #hosts = new Map<string, Mask | undefined>();
  /** By the JSON of their selectors, so that similar hosts share the masked schemas. */
  readonly #masks = new LRUCache<string, Mask>({ max: CACHED_MAX.masks });

  constructor(private readonly options: DropRulesOptions) {}

  /**
   * Returns the samples to store, or undefined if none remains. A part shares the verdict of its histogram.
   * @param count returns the number of samples for `onDropped`.
   */
  filterSamples(host: HostSamples, count = ({ size }: HostSamples): number => size): HostSamples | undefined {
    if (!this.#hasRules() || !host.keys.some((key) => this.#isDropped(key))) return host;
    const kept = new HostSamples(host.hostId);
    for (const [i, key] of host.keys.entries())
      if (!this.#isDropped(key))
        kept.add(key, host.timesMs[i] as number, host.values[i] as number, host.isStaleAt(i));
    this.options.onDropped('imported', count(host) - count(kept));
    return kept.size > 0 ? kept : undefined;
  }

  /** If a rule changes a report, the result has only the valid reports that are not dropped whole. */
  filterReports(request: Checked): Checked {
    if (!this.#hasRules()) return request;
    const { block, outcomes } = request;
    const reports: Report[] = [];
    const positions: number[] = [];
    let [dropped, hasChanged] = [0, false];
    for (let at = block.start, i = 0; at < block.end; at = block.next(at), i++) {
      const position = request.positions?.[i] ?? i;
      if (outcomes[position] !== undefined) continue;
      const report = block.reportAt(at, request.schemas as readonly Schema[]);
      const masked = this.filterReport(report);
      hasChanged ||= masked !== report;
      dropped += report.schema.keys.length - (masked?.schema.keys.length ?? 0);
      if (masked === undefined) continue;
      reports.push(masked);
      positions.push(position);
    }
    if (!hasChanged) return request;
    this.options.onDropped('reported', dropped);
    const schemas = [...new Map(reports.map(({ schema }) => [schema.hash, schema])).values()];
    return { ...request, block: new Block(encodeBlock(reports, () => true)), schemas, positions };
  }

  /** Returns the part of a report to store, or undefined if it is dropped whole. It counts nothing. */
  filterReport(report: Report): Report | undefined {
    const mask = this.#hasRules() ? this.#maskOf(report) : undefined;
    return mask === undefined ? report : mask.report(report);
  }

  #hasRules(): boolean {
    const texts = this.options.selectors();
    if (texts !== this.#texts) this.#load(texts);
    return this.#selectors.length > 0;
  }

  /** config-sync refuses an invalid selector, but a document can be written to Consul directly. */
  #load(texts: readonly string[] | undefined): void {
    this.#texts = texts;
    this.#selectors = (texts ?? []).flatMap(
      (text) => this.#unlessInvalid(text, () => [refusePartMatchers(parseSelector(text))]) ?? [],
    );
    this.#verdicts.clear();
    this.#keyLength = 0;
    this.#hosts.clear();
    this.#masks.clear();
  }

  #isDropped(key: string): boolean {
    const known = this.#verdicts.get(key);
    if (known !== undefined) return known;
    if (this.#keyLength > CACHED_MAX.keyLength) {
      this.#verdicts.clear();
      this.#keyLength = 0;
    }
    const isDropped = coversKey({ selectors: this.#selectors }, parsePartKey(key)?.anchor ?? key);
    this.#verdicts.set(key, isDropped);
    this.#keyLength += key.length;
    return isDropped;
  }

  #maskOf({ hostId, labels = {} }: Report): Mask | undefined {
    const id = JSON.stringify([hostId, labels]);
    if (this.#hosts.has(id)) return this.#hosts.get(id);
    if (this.#hosts.size >= CACHED_MAX.hosts) this.#hosts.clear();
    const target = this.options.targetLabels(hostId, labels);
    const own = this.#selectors.map(
      (matchers) => this.#unlessInvalid(hostId, () => toKeySelectors([matchers], target)) ?? [],
    );
    const selectors = own.includes('all') ? undefined : (own as KeySelectors[]).flat();
    const mask = selectors?.length === 0 ? undefined : this.#internMask(selectors);
    this.#hosts.set(id, mask);
    return mask;
  }

  #internMask(selectors: KeySelectors | undefined): Mask | undefined {
    const id = JSON.stringify(selectors ?? 'all');
    const mask =
      this.#masks.get(id) ?? Mask.of([selectors === undefined ? {} : { selectors }], '', 'reported');
    this.#masks.set(id, mask);
    return mask;
  }

  #unlessInvalid<T>(subject: string, translate: () => T): T | undefined {
    try {
      return translate();
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      this.options.logger.warn({ subject, problem: error.detail }, 'a selector of dropSeries is ignored');
      return undefined;
    }
  }
}
