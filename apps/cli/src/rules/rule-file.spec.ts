import { expect, test } from 'vitest';
import { parseRuleFile } from './rule-file.ts';

const FILE = `groups:
  - name: node
    interval: 30s
    limit: 50
    labels: { team: infra, severity: critical }
    rules:
      - record: job:load1:max
        expr: max(load1)
      - &load
        alert: Load
        expr: |
          load1 > 8
        for: 1h30m
        keep_firing_for: 5m
        labels: { version: 1.10, paged: true, severity: page }
        annotations: { summary: '{{ $value }}', runbook_url: ~ }
      - <<: *load
        expr: 1
        labels:
`;

const errorsOf = (text: string): string[] =>
  parseRuleFile('a.yml', text).errors.map(({ line, message }) => `${line}: ${message}`);

test.each(['\n', '\r\n', '\r'])('group fields, merge keys and unquoted scalars are read (%j)', (newline) => {
  const { rules, errors } = parseRuleFile('a.yml', FILE.replaceAll('\n', newline));
  expect(errors).toEqual([]);
  const common = { group: 'node', intervalMs: 30_000, limit: 50, forMs: 5_400_000, keepFiringForMs: 300_000 };
  const texts = { summary: '{{ $value }}', annotations: { runbook_url: '' } };
  const labels = { team: 'infra', version: '1.10', paged: 'true', severity: 'page' };
  expect(rules.map(({ document }) => document)).toEqual([
    {
      group: 'node',
      intervalMs: 30_000,
      limit: 50,
      order: 0,
      record: 'job:load1:max',
      expression: 'max(load1)',
      severity: 'critical',
      labels: { team: 'infra', severity: 'critical' },
    },
    { ...common, ...texts, order: 1, expression: 'load1 > 8', severity: 'warning', labels },
    { ...common, ...texts, order: 2, expression: '1', severity: 'critical', labels: { team: 'infra' } },
  ]);
});

test.each([
  ['record: "a{b}", expr: up', /^1: record a\{b\}: record: expected a metric name/],
  ['record: a, expr: up, for: 1m', /^1: record a: for: only an alerting rule/],
  ['record: a, expr: up, annotations: { summary: x }', /^1: record a: annotations.summary: only an alerting/],
  ['record: a, expr: "up[1m]"', /^1: record a: expr: .*range vector/],
])('the recording rule { %s } is refused', (rule, pattern) => {
  expect(errorsOf(`groups: [{ name: g, rules: [{ ${rule} }] }]`)).toEqual([expect.stringMatching(pattern)]);
});

test('all errors are reported at once, with their lines', () => {
  const text = `groups:
  - name: a
    interval: 10ms
    rules:
      - alert: A
        expr: |
          load1
            > > 8
        for: 5
        lables: {}
      - alert: B
        labels:
          '': x
          host: {{ $labels.instance }}
        annotations:
          summary: '{{ fetch "up" }}'
      - expr: up
        expr: up
  - name: a
    query_offset: 1
`;
  expect(errorsOf(text)).toEqual(
    [
      /^3: alert A: interval: .*1000 milliseconds/,
      /^3: alert B: interval/,
      /^8: alert A: expr: 2:5: parse error/,
      /^9: for "5" is not a duration/,
      /^10: unknown field "lables"/,
      /^11: alert B: expr: .*no expression/,
      /^13: alert B: labels.: a name/,
      /^14: label host must be text; put .* in quotes/,
      /^16: alert B: annotations.summary: 1:4: .*"fetch"/,
      /^17: a rule needs either/,
      /^18: .*"expr" twice/,
      /^19: the group name "a" is repeated/,
      /^20: query_offset "1" is not a duration/,
    ].map((pattern) => expect.stringMatching(pattern)),
  );
});

test.each([
  ['groups:\n\t- name: a', /^2: invalid YAML/],
  ['groups:\u00A0[]', /^1: .*no-break space/],
  ['groups: []\n---\ngroups: []', /^3: a second YAML document/],
  ['kind: Service\nspec: {}', /^1: the resource is a Service/],
  ['- alert: A', /^1: a rule file must be a mapping/],
  ['groups: *absent', /^1: alias \*absent has no anchor/],
  ['&a { <<: *a }', /^1: merge keys are nested deeper/],
  [`groups: ${'['.repeat(100_000)}`, /^1: .*limit of 100 levels/],
  [`groups:\n${'- '.repeat(100_000)}`, /^2: .*limit of 100 levels/],
])('a file that is no rule file is refused (%#)', (text, pattern) => {
  expect(errorsOf(text)[0]).toMatch(pattern);
});

test('aliases cannot multiply a small file beyond the limit', () => {
  const group = `&g { name: a, rules: [&r { expr: a }${', *r'.repeat(500)}] }`;
  const text = `groups: [${group}${', *g'.repeat(500)}]`;
  expect(errorsOf(text).join()).toContain('limit of 250000 values');
});

test('PrometheusRule resources are read from several documents and from a list', () => {
  const resource = (alert: string) =>
    `{ kind: PrometheusRule, spec: { groups: [{ name: g, rules: [{ alert: ${alert}, expr: up }] }] } }`;
  const text = `---\n${resource('A')}\n---\nkind: List\nitems: [${resource('B')}, ${resource('C')}]\n---\n`;
  expect(parseRuleFile('a.yml', text)).toMatchObject({
    errors: [],
    rules: [{ name: 'A' }, { name: 'B' }, { name: 'C' }],
  });
});

test('an offset, UTF-8 names, long values and long expressions are read', () => {
  const labels = { 'k8s.team': 'a', _team: 'b'.repeat(300), größe: 'c' };
  const expr = Array.from({ length: 150 }, (_, i) => `absent(up{job="service-${i}"})`).join(' or ');
  const groups = [
    {
      name: 'g',
      query_offset: '1m',
      rules: [
        { alert: 'A', expr, labels },
        { alert: 'B', expr: 'ALERTS' },
      ],
    },
  ];
  expect(parseRuleFile('a.yml', JSON.stringify({ groups }))).toMatchObject({
    errors: [],
    rules: [{ document: { labels, queryOffsetMs: 60_000 } }, { document: { order: 1 } }],
  });
});
