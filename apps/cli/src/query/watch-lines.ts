/** The filters and the output of `ringwatch watch`. */
import { jsonText } from '@ringwatch/live';
import type { Filters, LiveEvent, ReceivedReport } from '@ringwatch/live-client';
import { EXIT, Failure } from '@ringwatch/operator-client';

export interface FilterFlags {
  readonly host?: readonly string[];
  readonly label?: readonly string[];
  readonly metric?: readonly string[];
}

/** @throws {Failure} for an empty pattern, or a label that is malformed or has two values. */
export function filtersOf({ host = [], label = [], metric = [] }: FilterFlags): Filters {
  if ([...host, ...metric].includes(''))
    throw new Failure('--host and --metric must not be empty', EXIT.usage);
  const labels = new Map<string, string>();
  for (const pair of label) {
    const [, name, value = ''] = /^([^=]+)=([^]*)$/.exec(pair) ?? [];
    if (name === undefined) throw new Failure(`--label ${pair} is not name=value`, EXIT.usage);
    if ((labels.get(name) ?? value) !== value)
      throw new Failure(`--label ${name} has two values, so no host can match; give one`, EXIT.usage);
    labels.set(name, value);
  }
  const exact = metric.filter((pattern) => !pattern.includes('*'));
  return {
    hosts: {
      ...nonEmpty(
        'ids',
        host.filter((pattern) => !pattern.includes('*')),
      ),
      ...nonEmpty(
        'globs',
        host.filter((pattern) => pattern.includes('*')),
      ),
      labels: Object.fromEntries(labels),
    },
    metrics: {
      ...nonEmpty(
        'names',
        exact.filter((pattern) => !pattern.includes('{')),
      ),
      ...nonEmpty(
        'series',
        exact.filter((pattern) => pattern.includes('{')),
      ),
      ...nonEmpty(
        'globs',
        metric.filter((pattern) => pattern.includes('*')),
      ),
    },
  };
}

function nonEmpty(field: string, patterns: readonly string[]): Record<string, readonly string[]> {
  return patterns.length > 0 ? { [field]: patterns } : {};
}

/** Formats each report once, in the JSON format of the ingest API. */
export class ReportLines {
  readonly #labels = new Map<string, Readonly<Record<string, string>>>();
  /** True once the current snapshot has a report that passes the filters. */
  #hasMatch = false;

  /** @param omitsEmpty omits reports without values, which a metric filter leaves behind. */
  constructor(
    private readonly warn: (message: string) => void,
    private readonly omitsEmpty: boolean,
  ) {}

  /** Returns the lines for standard output. Gaps and deletions go to `warn`. */
  of(event: LiveEvent): string[] {
    switch (event.type) {
      case 'snapshot':
      case 'reports':
        if (event.type === 'snapshot') this.#noteSnapshot(event);
        for (const { host, labels } of event.hosts) this.#labels.set(host, labels);
        return event.reports
          .filter((report) => !report.repeated && this.#matches(report))
          .map((report) => this.#line(report));
      case 'deleted':
        for (const host of event.hosts) {
          this.#labels.delete(host);
          this.warn(`host ${JSON.stringify(host)} was deleted`);
        }
        return [];
      case 'gap':
        if (event.reason === 'slow_reader')
          this.warn(`gap: the gateway skipped ${event.skipped} reports because they were read too slowly`);
        return [];
      case 'reset':
        this.warn(
          `gap: reports may be missing (${event.reason}); continuing from the latest report of each host`,
        );
        return [];
    }
  }

  #matches({ values }: ReceivedReport): boolean {
    return !this.omitsEmpty || values.some((value) => value !== null);
  }

  #noteSnapshot({ first, last, limited, reports }: Extract<LiveEvent, { type: 'snapshot' }>): void {
    if (first) this.#labels.clear();
    this.#hasMatch = (!first && this.#hasMatch) || reports.some((report) => this.#matches(report));
    if (last && !this.#hasMatch)
      this.warn('no report matches yet; waiting for new reports (imported series need --samples)');
    if (limited !== undefined)
      this.warn(`the gateway tracks only ${limited.hosts} of ${limited.total} hosts`);
  }

  #line({ host: hostId, timestamp, keys, values }: ReceivedReport): string {
    const metrics = Object.fromEntries(
      keys.flatMap((key, i) => (values[i] === null ? [] : [[key, values[i]]])),
    );
    return `${jsonText({ hostId, timestamp, labels: this.#labels.get(hostId) ?? {}, metrics })}\n`;
  }
}
