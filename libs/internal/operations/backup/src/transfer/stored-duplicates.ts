/**
 * Recognizes reports that brokers reject as conflicts although their values are stored. Brokers compare whole
 * reports, but a file omits absent series, and some formats omit labels and intervals too.
 */
import type { BrokerQueries } from '@ringwatch/broker-client';
import type { GetMetricsReply, GetMetricsRequest } from '@ringwatch/contracts';
import { toPlain, unpackResponse, type Report } from '@ringwatch/metrics';

type Queries = Pick<BrokerQueries, 'getMetrics'>;

/** Returns those of `conflicts` whose values equal the stored report's. A failed query confirms none. */
export async function findDuplicates(queries: Queries, conflicts: readonly Report[]): Promise<Set<Report>> {
  const byHost = new Map<string, Report[]>();
  for (const report of conflicts) {
    if (!byHost.has(report.hostId)) byHost.set(report.hostId, []);
    byHost.get(report.hostId)?.push(report);
  }
  const duplicates = new Set<Report>();
  for (const [hostId, reports] of byHost) {
    const stored = await readStored(queries, hostId, reports).catch(() => undefined);
    for (const report of reports) {
      const original = stored?.get(report.timestamp);
      if (original !== undefined && haveSameValues(report, original)) duplicates.add(report);
    }
  }
  return duplicates;
}

/** Returns the stored reports of a host at the timestamps of `reports`. */
export async function readStored(
  queries: Queries,
  hostId: string,
  reports: readonly Report[],
): Promise<Map<number, Report>> {
  const wanted = new Set(reports.map(({ timestamp }) => timestamp));
  const end = Math.max(...wanted) + 1;
  const stored = new Map<number, Report>();
  for (let start: number | undefined = Math.min(...wanted); start !== undefined;) {
    const when: GetMetricsRequest['when'] = { $case: 'range', value: { start, end } };
    const reply: GetMetricsReply = await queries.getMetrics({
      hostId,
      when,
      metrics: [],
      limit: 0,
      packed: true,
    });
    for (const report of unpackResponse(hostId, reply))
      if (wanted.has(report.timestamp)) stored.set(report.timestamp, report);
    start = reply.nextStart;
  }
  return stored;
}

function haveSameValues(a: Report, b: Report): boolean {
  const [ours, theirs] = [Object.entries(toPlain(a).metrics), toPlain(b).metrics];
  return ours.length === Object.keys(theirs).length && ours.every(([key, value]) => theirs[key] === value);
}
