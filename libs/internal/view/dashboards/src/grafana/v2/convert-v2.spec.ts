import { expect, test } from 'vitest';
import { importJson, SAMPLE, SAMPLE_V2 } from '../../samples.suite.ts';

const edited = (from: string, to: string) =>
  importJson(JSON.parse(JSON.stringify(SAMPLE_V2).replace(from, to)));

test('tabs and nested rows become rows, and panels convert as in the classic schema', () => {
  const classic = importJson(SAMPLE).dashboard;
  const { style, overrides, queries, legendSort } = classic.rows[0]!.panels[0]!;
  const { dashboard, notes } = importJson(SAMPLE_V2);
  expect(notes).toEqual([]);
  expect(dashboard).toMatchObject({
    uid: 'shop-2',
    range: '6h',
    refresh: '1m',
    variables: [classic.variables![0], { options: [{ value: '0' }, { value: '1' }], default: ['1'] }],
    rows: [
      { title: 'Overview', panels: [{ x: 6, w: 12, h: 8, style, overrides, queries, legendSort }] },
      {
        title: 'Jobs / $job',
        collapsed: true,
        repeat: 'job',
        panels: [
          { type: 'stat', x: 0, w: 12, h: 5, shift: '1d' },
          { type: 'gauge', x: 12, transforms: [{ type: 'limit', rows: 9 }] },
        ],
      },
    ],
  });
});

test('v2alpha1, which names plugins in kind, gives the same dashboard', () => {
  const alpha = JSON.stringify(SAMPLE_V2).replaceAll(/"kind":"\w+","group":/g, '"kind":');
  expect(importJson(JSON.parse(alpha))).toEqual(importJson(SAMPLE_V2));
});

test.each([
  ['"hidden":false', '"hidden":true', 'no PromQL query'],
  ['"prometheus"', '"loki"', 'data source "loki"'],
  ['"name":"b"', '"name":"a"', 'the element "b" has no place'],
  ['"AutoGridLayout"', '"Canvas"', 'the layout "Canvas"'],
  ['"title":"Jobs"', '"conditionalRendering":{"spec":{"items":[{}]}}', 'show or hide'],
  ['"title":"Jobs"', '"repeat":{"value":"on"}', 'the nested repeat by $job'],
])('%s changed to %s is reported', (from, to, cause) => {
  expect(edited(from, to).notes.map(({ message }) => message)).toContainEqual(expect.stringContaining(cause));
});
