import type { GetMetricsReply, GetMetricsRequest, Host, Missing } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { packValues, schemaOf, toWire, type Report } from '@ringwatch/metrics';
import { expect, test } from 'vitest';
import { StoredReports } from './stored-reports.ts';

const REPORTS = 5;
const PAGE = 2;
const ALL = { hosts: '*', from: 0, to: 100, metrics: [] };
const schema = schemaOf(['load1']);

/** Hosts with a few reports each, in small pages. `answer` can override the response for a host. */
function queriesOf(hostIds: readonly string[], answer?: (hostId: string) => Partial<GetMetricsReply>) {
  return {
    asked: [] as string[],
    async listHosts({ after }: { readonly after: string }) {
      const [hostId = '', ...more] = hostIds.slice(hostIds.indexOf(after) + 1);
      return { hosts: [{ hostId } as Host], nextAfter: more.length > 0 ? hostId : '', total: 0 } as never;
    },
    async getMetrics({ hostId, when }: GetMetricsRequest): Promise<GetMetricsReply> {
      const start = when?.$case === 'range' ? when.value.start : 0;
      this.asked.push(`${hostId} ${start}`);
      const reports = Array.from({ length: Math.min(PAGE, REPORTS - start) }, (_, i): Report => {
        const values = packValues([i]);
        return { hostId, timestamp: start + i, intervalMs: 0, labels: undefined, schema, values, late: true };
      });
      const nextStart = start + PAGE < REPORTS ? start + PAGE : undefined;
      return { ...toWire(reports), chunks: [], nextStart, completeness: undefined, ...answer?.(hostId) };
    },
  };
}

async function read(stored: StoredReports): Promise<string[]> {
  const read: string[] = [];
  for await (const page of stored.pages())
    read.push(...page.map(({ hostId, timestamp }) => `${hostId}${timestamp}`));
  return read;
}

test('hosts are read in sequence, each oldest report first', async () => {
  const stored = new StoredReports(queriesOf(['a', 'b', 'x', 'c']), { ...ALL, hosts: '*' }, () => undefined);
  const expected = ['a', 'b', 'x', 'c'].flatMap((hostId) =>
    [0, 1, 2, 3, 4].map((time) => `${hostId}${time}`),
  );
  expect(await read(stored)).toEqual(expected);
  expect(stored).toMatchObject({ hosts: 4, hostsDone: 4, reports: 20, gaps: { count: 0 } });
});

test('no more than a page of a few hosts is read ahead', async () => {
  const queries = queriesOf(Array.from('abcdefghij'));
  const pages = new StoredReports(queries, ALL, () => undefined).pages();
  await pages.next();
  expect(queries.asked).toEqual(['a 0', 'b 0', 'c 0', 'd 0', 'e 0']);
});

test('a gap is reported once per host, and a deleted host is skipped', async () => {
  const missing: Missing[] = [{ what: 'history', from: 0, to: 60, why: 'the disk is gone' }];
  const answer = (hostId: string): Partial<GetMetricsReply> => {
    if (hostId === 'b') throw new Fault('not_found', 'no host "b" has reported');
    return hostId === 'c' ? { completeness: { partial: true, missing, stalenessMs: 0 } } : {};
  };
  const told: string[] = [];
  const stored = new StoredReports(queriesOf(['a', 'b', 'c'], answer), ALL, (line) => told.push(line));
  expect(await read(stored)).toHaveLength(2 * REPORTS);
  expect(told).toEqual([
    'c lacks history from 1970-01-01T00:00:00.000Z up to 1970-01-01T00:01:00.000Z: the disk is gone',
  ]);
  expect([stored.gaps.count, stored.gaps.listed]).toEqual([1, told]);
});

test('a fault that is not retryable ends the read', async () => {
  const answer = (hostId: string): Partial<GetMetricsReply> => {
    if (hostId === 'c') throw new Fault('invalid_argument', 'no');
    return {};
  };
  const stored = new StoredReports(queriesOf(['a', 'b', 'c'], answer), ALL, () => undefined);
  await expect(read(stored)).rejects.toThrow('no');
  expect(stored.reports).toBe(2 * REPORTS);
});
