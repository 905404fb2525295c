/** Top-K: each series is reduced over the range, the series of a host are combined, and hosts are ranked. */
import type { TopHostsReply, TopHostsRequest } from '@ringwatch/contracts';
import { rank } from '@ringwatch/top-k';
import { compareHostIds } from '../../model/scan-order.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import { readMetadata } from '../listings/metadata-listing.ts';
import { completenessOf, noMatchWarning } from './replies.ts';
import { reducePromql } from './top-promql.ts';
import { topQueryOf, type TopQuery } from './top-request.ts';
import { reduceSummaries } from './top-summaries.ts';
import { ValueSet } from './value-set.ts';

/** @throws {Fault} as the rpc `MonitorService.TopHosts` describes. */
export async function topHosts(request: TopHostsRequest, context: QueryContext): Promise<TopHostsReply> {
  const query = await withDeclaredType(request, context);
  const byHost = new Map<string, ValueSet>();
  const add = (hostId: string, value: number): void => {
    if (Number.isNaN(value)) return;
    let series = byHost.get(hostId);
    if (series === undefined) byHost.set(hostId, (series = new ValueSet()));
    series.add(value);
  };
  const messages: string[] = [];
  const addImported = async (): Promise<ReadonlySet<string>> => {
    messages.push(...(await reducePromql(query, context, add, 'samples')));
    return new Set(byHost.keys());
  };
  const pruned = await reduceSummaries(query, context, { add, addImported });
  if (pruned === undefined) messages.push(...(await reducePromql(query, context, add)));
  const all = Array.from(byHost, ([hostId, series]) => ({ hostId, value: series.combine(query.together) }));
  // The heap resolves ties by index.
  const hosts = all
    .filter(({ value }) => Number.isFinite(value))
    .sort((a, b) => compareHostIds(a.hostId, b.hostId));
  if (hosts.length < all.length)
    messages.push(`hosts with an infinite value are omitted: ${all.length - hosts.length}`);
  if (all.length === 0) messages.push(noMatchWarning(request.metric || request.expr));
  const values = Float64Array.from(hosts, ({ value }) => value);
  return {
    hosts: Array.from(rank(values, query.k, query.order)).flatMap((index) => hosts[index] ?? []),
    total: hosts.length + (pruned ?? 0),
    function: query.function,
    together: query.together,
    completeness: completenessOf(context),
    warnings: messages.length === 0 ? undefined : { messages },
  };
}

/** The type that a sender has declared for a metric decides its default function, whatever its name is. */
async function withDeclaredType(request: TopHostsRequest, context: QueryContext): Promise<TopQuery> {
  const query = topQueryOf(request);
  const name = 'name' in query.source ? query.source.name : undefined;
  if (request.function !== '' || name === undefined) return query;
  const type = (await readMetadata(context, name)).get(name)?.[0]?.type;
  if (type !== 'counter' && type !== 'gauge' && type !== 'histogram') return query;
  return topQueryOf({ ...request, function: type === 'gauge' ? 'avg' : 'rate' });
}
