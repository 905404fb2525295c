import { expect, test } from 'vitest';
import { conditionOf, splitThreshold, type AlertDraft } from './alert-draft.ts';
import { draftOf, editedDocument, newDocument, type RuleDocument } from './rule-document.ts';

const IMPORTED = {
  expression: 'errors  /  requests>0.50\n',
  severity: 'warning',
  forMs: 90_500,
  labels: { team: 'web', severity: 'page' },
  annotations: { description: 'Two\nlines' },
  file: 'web.yml',
  intervalMs: 5_000,
};

function edit(stored: RuleDocument, fields: Partial<AlertDraft>): RuleDocument {
  const draft = { ...draftOf('A', stored), ...fields };
  return editedDocument(stored, draft, conditionOf(draft)!);
}

test.each([
  ['a / b >= -1.5e3', 'a / b', '>=', '-1.5e3'],
  ['(a or b) == 0', '(a or b)', '==', '0'],
  ['a > 1 and b > 2', 'a > 1 and b > 2', '', ''],
  ['a > bool 1', 'a > bool 1', '', ''],
  ['a > 010', 'a > 010', '', ''],
  ['a > 5m', 'a > 5m', '', ''],
  ['a > 1 # note', 'a > 1 # note', '', ''],
  ['a > 2 * 3', 'a > 2 * 3', '', ''],
])('the expression %j has the query %j', (expression, query, operator, threshold) => {
  expect(splitThreshold(expression)).toEqual({ query, operator, threshold });
});

test.each<RuleDocument>([
  IMPORTED,
  { expression: 'up == 0', severity: 'warning', labels: { severity: '' }, annotations: { summary: 'Down' } },
  { expression: 'sum(a) > 1', severity: 'warning', record: 'a:sum', labels: { severity: 'x' } },
])('a form without edits returns the document of $expression', (stored) => {
  expect(edit(stored, {})).toEqual(stored);
});

test('an edit changes only its own fields', () => {
  expect(edit(IMPORTED, { threshold: '0.7' })).toEqual({
    ...IMPORTED,
    expression: 'errors  /  requests > 0.7',
  });
  expect(edit(IMPORTED, { duration: '2m' })).toEqual({ ...IMPORTED, forMs: 120_000 });
  expect(edit(IMPORTED, { severity: 'critical' })).toEqual({
    ...IMPORTED,
    severity: 'critical',
    labels: { team: 'web' },
  });
});

test('an empty summary states the host, the value and the threshold, and follows the threshold', () => {
  const subject = 'load1{{ with or $labels.host_name $labels.instance $labels.host }} on {{ . }}{{ end }}';
  const draft = { ...draftOf('A', { expression: 'load1 > 8', severity: 'info' }), duration: '5m' };
  const created = newDocument(draft, conditionOf(draft)!);
  expect(created.summary).toBe(`${subject} is {{ $value | printf "%.4g" }}, above the threshold of 8`);
  expect(edit(created, { operator: '<', threshold: '2e6' }).summary).toBe(
    `${subject} is {{ $value | printf "%.0f" }}, below the threshold of 2000000`,
  );
  expect(edit({ ...created, summary: 'Busy' }, { threshold: '9' }).summary).toBe('Busy');
});

test('the title and the labels of an automatic summary survive a new threshold', () => {
  const fields = { title: 'Lag (p95) {{', namedLabels: ['queue', 'shard'] };
  const draft = { ...draftOf('A', { expression: 'lag > 8', severity: 'info' }), ...fields };
  const { summary } = edit(newDocument(draft, conditionOf(draft)!), { threshold: '9' });
  expect(summary).toMatch(/^Lag \(p95\) +\(queue=\{\{ \$labels.queue }}, shard=.* threshold of 9$/);
});

test('a typed unit is stored in the summary, and the form shows it again', () => {
  const stored = edit({ expression: 'rss > 1', severity: 'info', summary: '' }, { threshold: '600MiB' });
  expect(stored.expression).toBe('rss > 629145600');
  expect(stored.summary).toContain('{{ $value | humanize1024 }}B, above the threshold of 600MiB');
  expect(draftOf('A', stored)).toMatchObject({ threshold: '600MiB', summary: '' });
});

test('a stored automatic summary without a unit stays until the threshold changes', () => {
  const summary = 'The value is {{ $value | printf "%.4g" }}, above the threshold of 600';
  const stored = { expression: 'rss_bytes > 600', severity: 'info', summary };
  expect(edit(stored, {})).toEqual(stored);
  expect(edit(stored, { threshold: '600MiB' }).summary).toContain('threshold of 600MiB');
});
