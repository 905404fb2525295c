/** The statistics of `/status/tsdb`, computed from the keys of the active series. */
import { Fault } from '@ringwatch/kernel';
import { compareText, METRIC_NAME } from '@ringwatch/promql';
import { PART_LABEL } from '@ringwatch/samples';
import { listStored } from '../../select/select.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import type { ListedSeries, ListRequest } from '../../sources/source.ts';

/** The default and the maximum length of each list, as in Prometheus. */
const LIMIT_DEFAULT = 10;
const LIMIT_MAX = 10_000;
const PAIR_WORK = 10;
/** The estimated size of a counted label value, without its text. */
const PAIR_BYTES = 64;

interface Stat {
  readonly name: string;
  readonly value: number;
}

/**
 * @param limit 0 for the default.
 * @param withReports also counts the series of each host's latest report.
 * @returns the `data` of the response.
 */
export async function tsdbStatus(
  context: QueryContext,
  scope: readonly string[] | undefined,
  limit: number,
  withReports = false,
): Promise<object> {
  if (limit > LIMIT_MAX) {
    const detail = `the limit of the TSDB status is ${limit}, and the maximum is ${LIMIT_MAX}`;
    throw new Fault('invalid_argument', detail, { reason: 'query_invalid' });
  }
  const counts = new LabelCounts(context);
  const request: ListRequest = {
    startMs: 0,
    endMs: Infinity,
    scope,
    matchers: [],
    origin: withReports ? undefined : 'imported',
    isActiveOnly: true,
    isDurable: true,
    withParts: true,
  };
  await listStored(context, [request], {
    of: 'series',
    isFull: () => false,
    add: (series) => counts.add(series),
  });
  const status = await counts.status(limit || LIMIT_DEFAULT);
  return withReports ? { ...status, reportedSeries: counts.reportedSeries } : status;
}

class LabelCounts {
  reportedSeries = 0;
  /** The number of series, by label name and value. */
  readonly #byLabel = new Map<string, Map<string, number>>();
  readonly #byHost = new Map<string, number>();
  readonly #head = { numSeries: 0, numLabelPairs: 0, chunkCount: 0, minTime: 0, maxTime: 0 };
  #bytes = 0;

  constructor(private readonly context: QueryContext) {}

  add({ hostId, origin, labels, lifetime }: ListedSeries): void {
    if (origin === 'reported') this.reportedSeries++;
    else this.#widenTimes(lifetime);
    this.#head.numSeries++;
    this.#byHost.set(hostId, (this.#byHost.get(hostId) ?? 0) + 1);
    // A part counts as a series of its histogram, but no selector may name its label.
    for (const name in labels) if (name !== PART_LABEL) this.#count(name, labels[name] as string);
    this.context.checkMemory(this.#bytes);
  }

  async status(limit: number): Promise<object> {
    const largest = (): Largest => new Largest(limit);
    const [metrics, valueCounts, bytes, pairs, hosts] = [
      largest(),
      largest(),
      largest(),
      largest(),
      largest(),
    ];
    for (const [name, values] of this.#byLabel) {
      let size = 0;
      for (const [value, series] of values) {
        if (name === METRIC_NAME) metrics.add(value, series);
        pairs.add(`${name}=${value}`, series);
        size += (Buffer.byteLength(name) + Buffer.byteLength(value)) * series;
        const pause = this.context.checkpoint(PAIR_WORK);
        if (pause !== undefined) await pause;
      }
      valueCounts.add(name, values.size);
      bytes.add(name, size);
    }
    for (const [hostId, series] of this.#byHost) hosts.add(hostId, series);
    return {
      headStats: this.#head,
      seriesCountByMetricName: metrics.sorted(),
      labelValueCountByLabelName: valueCounts.sorted(),
      memoryInBytesByLabelName: bytes.sorted(),
      seriesCountByLabelValuePair: pairs.sorted(),
      seriesCountByHost: hosts.sorted(),
    };
  }

  /** Only an imported series has a known lifetime. */
  #widenTimes({ startMs, endMs }: ListedSeries['lifetime']): void {
    const head = this.#head;
    const isFirst = head.numSeries === this.reportedSeries;
    head.minTime = isFirst ? startMs : Math.min(head.minTime, startMs);
    head.maxTime = Math.max(head.maxTime, endMs);
  }

  #count(name: string, value: string): void {
    let values = this.#byLabel.get(name);
    if (values === undefined) this.#byLabel.set(name, (values = new Map()));
    const series = values.get(value) ?? 0;
    values.set(value, series + 1);
    if (series > 0) return;
    this.#head.numLabelPairs++;
    this.#bytes += PAIR_BYTES + value.length;
  }
}

/** Keeps the `limit` largest entries. Equal values are ordered by name. */
class Largest {
  readonly #stats: Stat[] = [];
  #threshold: Stat | undefined;

  constructor(private readonly limit: number) {}

  add(name: string, value: number): void {
    const stat = { name, value };
    if (this.#threshold !== undefined && compareStats(stat, this.#threshold) > 0) return;
    if (this.#stats.push(stat) >= 2 * this.limit) this.#threshold = this.sorted().at(-1);
  }

  sorted(): readonly Stat[] {
    this.#stats.sort(compareStats).splice(this.limit);
    return this.#stats;
  }
}

function compareStats(a: Stat, b: Stat): number {
  return b.value - a.value || compareText(a.name, b.name);
}
