/** A {@link QueryBench} whose stores have real summaries and rollups, and typed queries over it. */
import type { AggregateHostsRequest, GetMetricsRequest } from '@ringwatch/contracts';
import { reportsOfResponse, toPlain, type Report, type Schema } from '@ringwatch/metrics';
import { Summaries, type SummaryKey, type SummaryValues } from '@ringwatch/metrics-store';
import { MAIN_CLUSTER } from '@ringwatch/partition';
import type { MemoryTarget } from '@ringwatch/replica/fake';
import type { SummaryStore, Target } from '@ringwatch/replica';
import type { PartitionReader } from '../../port/partition-reader.ts';
import { PARTITIONS, QueryBench, reportOf, type StoreKind } from '../../query-bench.suite.ts';
import { DEFAULT_QUERY_LIMITS, type QueryLimits } from '../../runtime/query-limits.ts';
import { Monitor } from '../../service/monitor.ts';
import type { QueryThread } from '../../thread/query-thread.ts';

export const HOUR = 3_600;
export const DAY = 86_400;

export class TypedBench extends QueryBench {
  /** The summary values that the stores have looked up. */
  valuesRead = 0;
  monitor = this.monitorOver(this.local);

  /** @param hasSummaries false for stores that keep only reports. */
  constructor(hasSummaries = true, kind: StoreKind = 'local') {
    super(kind);
    if (!hasSummaries) return;
    for (const [partition, { replica, clock }] of this.benches.entries()) {
      const target = replica.targets.targetOf(MAIN_CLUSTER);
      const store = this.stores[partition] as MemoryTarget;
      const values = this.#memoryValues();
      const summaries = new Summaries({ partition, log: 'log', values, store, windowSeconds: 600, clock });
      const write: Target['write'] = async (reports) => {
        const outcomes = await store.write(reports);
        await summaries.changed(reports);
        return outcomes;
      };
      Object.assign(target, { summaries: toSummaryStore(summaries), write });
    }
  }

  monitorOver(reader: PartitionReader, limits: Partial<QueryLimits> = {}, thread?: QueryThread): Monitor {
    return new Monitor({
      ...(thread && { thread }),
      reader,
      partitionCount: PARTITIONS,
      limits: { ...DEFAULT_QUERY_LIMITS, ...limits },
    });
  }

  /** The start of the hour `hours` before the current hour. */
  hourAgo(hours: number): number {
    return (Math.floor(this.now / HOUR) - hours) * HOUR;
  }

  /** Submits reports, and waits until they are flushed and summarised and have left the log. */
  async store(reports: readonly Report[]): Promise<void> {
    await this.submit(...reports);
    await this.advance(100);
  }

  /** Removes the stored reports before `time`, as their expiry would. */
  expire(time: number): void {
    for (const { written } of this.stores)
      written.splice(0, Infinity, ...written.filter(({ timestamp }) => timestamp >= time));
  }

  /** An aggregate, with its steps as pairs of the minutes since `origin` and the value. */
  async aggregate(origin: number, start: number, end: number, request: Partial<AggregateHostsRequest>) {
    const range = { start: origin + start, end: origin + end };
    const defaults = { metric: 'load', stepSeconds: 0, function: '', together: '', labels: {} };
    const reply = await this.monitor.aggregateHosts({ ...defaults, range, ...request });
    const values = reply.steps.map(({ timestamp, value }) => [(timestamp - origin) / 60, value]);
    return { ...reply, values, partial: reply.completeness?.partial };
  }

  /** A stepped query of the host `a`, with the steps of its first metric as in {@link aggregate}. */
  async stepped(
    origin: number,
    start: number,
    end: number,
    {
      seconds,
      function: name,
      closedAtEnd,
      ...request
    }: Partial<GetMetricsRequest> & { seconds: number; function?: string; closedAtEnd?: boolean },
  ) {
    const when = { $case: 'range', value: { start: origin + start, end: origin + end } } as const;
    const steps = {
      seconds,
      closedAtEnd,
      aggregations: name === undefined ? [] : [{ metric: '', function: name }],
    };
    const reply = await this.monitor.getMetrics({
      hostId: 'a',
      when,
      metrics: [],
      limit: 0,
      steps,
      ...request,
    });
    const plain = reportsOfResponse(reply).map((report) => toPlain(report));
    const values = plain.map(({ timestamp, metrics }) => [
      (timestamp - origin) / 60,
      Object.values(metrics)[0],
    ]);
    return { ...reply, plain, values, partial: reply.completeness?.partial };
  }

  #memoryValues(): SummaryValues {
    const stored = new Map<string, Uint8Array>();
    const schemas = new Map<string, Schema>();
    const keyOf = (place: SummaryKey): string => JSON.stringify(place, Object.keys(place).toSorted());
    return {
      read: async (requested) => {
        this.valuesRead += requested.length;
        return requested.map(({ place, span }) =>
          stored.get(keyOf(place))?.subarray(span?.at, span && span.at + span.bytes),
        );
      },
      write: async (values) => values.map(({ place, bytes }) => stored.set(keyOf(place), bytes).size > 0),
      remove: async (places) => {
        for (const place of places) stored.delete(keyOf(place));
      },
      schema: async (hash) => schemas.get(hash) as Schema,
      keepSchemas: async (kept) => {
        for (const schema of kept) schemas.set(schema.hash, schema);
      },
    };
  }
}

export function toSummaryStore(summaries: Summaries): SummaryStore {
  return Object.assign(summaries, { invalidate: summaries.changedAt.bind(summaries) });
}

/** One report for each of `count` minutes from `origin` for which `metricsOf` returns metrics. */
export function minutely(
  hostId: string,
  origin: number,
  count: number,
  metricsOf: (minute: number) => Record<string, number> | undefined,
): Report[] {
  return Array.from({ length: count }, (_, minute) => {
    const metrics = metricsOf(minute);
    return metrics ? [{ ...reportOf(hostId, origin + minute * 60, metrics), intervalMs: 60_000 }] : [];
  }).flat();
}
