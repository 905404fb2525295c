import { metricName } from '@ringwatch/metrics';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { LatestTable, type IncomingReport } from './index.ts';

function report(hostId: string, timestamp: number, keys: readonly string[], labels = {}): IncomingReport {
  const values = keys.map(() => timestamp);
  return { hostId, timestamp, intervalMs: 1_000, labels, schema: { hash: keys.join(), keys }, values };
}

const all = { limit: 1_000 };

test('a metric that only one of 1,000 hosts has is listed, with its number of hosts', () => {
  const table = new LatestTable();
  for (let host = 0; host < 1_000; host++) {
    const keys = host === 900 ? ['load1', 'queue_depth{queue="a"}', 'queue_depth{queue="b"}'] : ['load1'];
    table.offer(report(`h${host}`, 1, keys, { rack: `r${host % 7}` }));
  }
  expect(table.names.metrics(all).items).toEqual([
    { name: 'load1', hosts: 1_000 },
    { name: 'queue_depth', hosts: 1 },
  ]);
  expect(table.names.labels(all).items).toEqual([{ name: 'rack', values: 7, hosts: 1_000 }]);
});

test('a quoted name is listed without its quotes', () => {
  const table = new LatestTable();
  table.offer(report('a', 1, ['{"disk.used.percent",mount="/"}']));
  expect(table.names.metrics(all).items).toEqual([{ name: 'disk.used.percent', hosts: 1 }]);
});

test('pages are sorted by name and can be filtered by prefix', () => {
  const table = new LatestTable();
  table.offer(report('a', 1, ['b2', 'a', 'b10', 'b1', 'c']));
  const page = (query: object) => {
    const { items, nextAfter } = table.names.metrics({ limit: 2, ...query });
    return [items.map(({ name }) => name), nextAfter];
  };
  expect(page({})).toEqual([['a', 'b1'], 'b1']);
  expect(page({ after: 'b1' })).toEqual([['b10', 'b2'], 'b2']);
  expect(page({ after: 'b2' })).toEqual([['c'], undefined]);
  expect(page({ prefix: 'b' })).toEqual([['b1', 'b10'], 'b10']);
  expect(page({ prefix: 'b', after: 'b10' })).toEqual([['b2'], undefined]);
  expect(page({ prefix: 'd' })).toEqual([[], undefined]);
});

test('the index always matches the reports in the table', async () => {
  const keys = fc.uniqueArray(fc.constantFrom('a', 'a{x="1"}', 'a{x="2"}', 'b', '{"c.d"}'), { maxLength: 4 });
  const name = fc.constantFrom('rack', 'os', '__proto__', 'constructor');
  const labels = fc.option(fc.dictionary(name, fc.constantFrom('1', '2')), { nil: undefined });
  const step = fc.record({ hostId: fc.constantFrom('h1', 'h2', 'h3', 'h4'), keys, labels });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
      const table = new LatestTable(3);
      for (const [index, { hostId, keys: some, labels: said }] of steps.entries()) {
        table.offer({ ...report(hostId, index, some), labels: said });
      }
      const hostsOf = (namesOf: (kept: { keys: readonly string[]; labels: object }) => string[]) => {
        const counts = new Map<string, number>();
        for (const { schema, labels: has } of table.values()) {
          const names = new Set(namesOf({ keys: schema.keys, labels: has }));
          for (const each of names) counts.set(each, (counts.get(each) ?? 0) + 1);
        }
        return [...counts].sort(([a], [b]) => (a < b ? -1 : 1));
      };
      const metrics = table.names.metrics(all).items.map((each) => [each.name, each.hosts]);
      expect(metrics).toEqual(hostsOf((kept) => kept.keys.map(metricName)));
      const listed = table.names.labels(all).items;
      expect(listed.map((each) => [each.name, each.hosts])).toEqual(
        hostsOf((kept) => Object.keys(kept.labels)),
      );
      for (const { name: label, values } of listed) {
        const reports = [...table.values()].filter((kept) => Object.hasOwn(kept.labels, label));
        expect(new Set(reports.map((kept) => kept.labels[label])).size).toBe(values);
      }
    }),
  );
});
