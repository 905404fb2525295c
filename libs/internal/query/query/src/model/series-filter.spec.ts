import { SeededRandom } from '@ringwatch/kernel/fake';
import { formatSeriesKey, schemaOf } from '@ringwatch/metrics';
import { compileMatcher, parseSelector, type Matcher, type MatchType } from '@ringwatch/promql';
import { hostOfSeries } from '@ringwatch/samples';
import { expect, test } from 'vitest';
import { labelsOfKey } from './key-labels.ts';
import { possibleHostsOf, sampleHostsOf } from './selector-hosts.ts';
import { SeriesFilter } from './series-filter.ts';

const NAMES = ['host_name', 'instance', 'host', 'job', 'a.b', 'constructor'];
const VALUES = ['', '', '', 'a', 'a:9100', ':80', '[::1]:9', 'job:', 'x",job="a', ',job=', '\\', '\n', '{}'];
const TYPES: readonly MatchType[] = ['=', '=', '=', '!=', '=~', '!~'];

test(
  'keys give back their labels, and filters and host lists agree with the matchers',
  { timeout: 60_000 },
  () => {
    const random = new SeededRandom(1);
    const pick = <T>(items: readonly T[]): T => items[Math.floor(random.next() * items.length)] as T;
    let narrowed = 0;
    for (let round = 0; round < 2_000; round++) {
      const [name, labels] = [
        pick(['m', 'm:n', 'm.n']),
        new Map(NAMES.map((label) => [label, pick(VALUES)])),
      ];
      const key = formatSeriesKey(name, Object.fromEntries(labels));
      labels.set('__name__', name);
      expect({ ...labelsOfKey(key) }).toEqual(Object.fromEntries([...labels].filter(([, value]) => value)));
      const matchers = [...labels].flatMap(([label, own]): Matcher[] => {
        const [type, text] = [pick(TYPES), random.next() < 0.9 ? own : pick(VALUES)];
        const value = type.endsWith('~') ? `${text.replaceAll(/[\\[\]{}.]/g, '\\$&')}|b` : text;
        return random.next() < 0.5 ? [{ name: label, type, value }] : [];
      });
      const matches = matchers.every((one) => compileMatcher(one)(labels.get(one.name) ?? ''));
      const filter = new SeriesFilter(matchers);
      expect([filter.matchesFullKey(key), filter.matchingColumnsOf(schemaOf([key])).length]).toEqual([
        matches,
        +matches,
      ]);
      const hostIds = matches ? sampleHostsOf(matchers) : undefined;
      if (hostIds === undefined) continue;
      narrowed++;
      expect(hostIds).toContain(hostOfSeries((label) => labels.get(label)));
    }
    expect(narrowed).toBeGreaterThan(40);
  },
);

test.each([
  ['{host_name="a", job="node"}', ['a']],
  ['{host_name="a"}', undefined],
  ['{instance="a:9100"}', undefined],
  ['{instance="a:9100", host_name=""}', ['a:9100', 'a']],
  ['{host="a", job="node"}', undefined],
])('the hosts of %s are %j', (selector, hostIds) => {
  expect(possibleHostsOf(parseSelector(selector)).all).toEqual(hostIds);
});
