/** Builds the parts that the replies of typed queries share. */
import { crc32 } from 'node:zlib';
import type { Completeness, GetMetricsReply, GetMetricsRequest, Warnings } from '@ringwatch/contracts';
import {
  encodeBlock,
  metricName,
  packResponse,
  SeriesSelector,
  toWire,
  upgradeReport,
  wirePages,
  type Report,
} from '@ringwatch/metrics';
import type { QueryContext } from '../../sources/query-context.ts';

/** The limits of the warnings in one reply: their number, and the characters of a quoted selector. */
const WARNINGS_MAX = 20;
const SELECTOR_CHARS_MAX = 200;

export function completenessOf({ gaps, stalenessMs }: QueryContext): Completeness {
  return { partial: gaps.length > 0, missing: gaps, stalenessMs };
}

/** A warning for each of `metrics` that matches none of the series keys in a result. */
export function warningsOf(metrics: readonly string[], keys: Iterable<string>): Warnings | undefined {
  if (metrics.length === 0) return undefined;
  const byName = new Map<string, string[]>();
  for (const key of keys) {
    const name = metricName(key);
    if (byName.get(name)?.push(key) === undefined) byName.set(name, [key]);
  }
  const unmatched = [...new Set(metrics)].filter((metric) => {
    const selector = new SeriesSelector(metric);
    return selector.select(byName.get(selector.name) ?? []).length === 0;
  });
  const messages = unmatched.slice(0, WARNINGS_MAX).map(noMatchWarning);
  return messages.length === 0 ? undefined : { messages };
}

export function noMatchWarning(metric: string): string {
  const selector = metric.slice(0, SELECTOR_CHARS_MAX).toWellFormed();
  return `no series matches ${selector} for the queried hosts and time; check the name and its labels`;
}

/** The series keys of the reports, once for each schema. */
export function keysOf(reports: readonly Report[]): string[] {
  return [...new Map(reports.map(({ schema }) => [schema.hash, schema.keys])).values()].flat();
}

/** The first reports that fit into one message, with canonical keys; at least one, if there is any. */
export function firstPage(reports: readonly Report[]): readonly Report[] {
  const first = wirePages(reports.map(upgradeReport)).next();
  return first.done === true ? [] : first.value;
}

/** @param nextStart the timestamp of the report that follows `reports`, if there is one. */
export function metricsReply(
  context: QueryContext,
  { packed, checksum, metrics }: GetMetricsRequest,
  reports: readonly Report[],
  nextStart: number | undefined,
): GetMetricsReply {
  const page = firstPage(reports);
  return {
    ...(packed === true ? { reports: [], ...packResponse(page) } : { chunks: [], ...toWire(page) }),
    nextStart: reports[page.length]?.timestamp ?? nextStart,
    completeness: completenessOf(context),
    // Each chunk has its own checksum.
    checksum: checksum === true && packed !== true ? crc32(encodeBlock(page)) : undefined,
    warnings: warningsOf(metrics, keysOf(reports)),
  };
}
