import type { Metrics } from './metrics.ts';

/** A client's usage of one of its limits. */
export interface LimitUse {
  readonly client: string;
  readonly name: string;
  readonly limit: string;
  readonly used: number;
  readonly max: number;
}

/** Bounds the metric's cardinality, because each client and limit is a separate series. */
const SHOWN_MAX = 100;

/** Sorts by utilization, highest first. */
export function sortByUtilization<T extends LimitUse>(uses: readonly T[]): T[] {
  return uses.toSorted((a, b) => b.used / b.max - a.used / a.max);
}

/** Exports the highest limit utilizations of this process's clients as a metric. */
export function publishLimitUses(metrics: Metrics, read: () => readonly LimitUse[]): void {
  const help = 'Fraction of a client limit in use on this process, for the 100 highest';
  metrics.gauges('ringwatch_client_limit_used_ratio', help, ['client', 'name', 'limit'], () =>
    sortByUtilization(read())
      .slice(0, SHOWN_MAX)
      .map(({ client, name, limit, used, max }) => [{ client, name, limit }, used / max] as const),
  );
}
