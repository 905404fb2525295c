import { expect, test } from 'vitest';
import { conditionOf, withChoice, type AlertDraft } from './alert-draft.ts';
import { describeMeasureRule } from './describe-rule.ts';
import { ALERT_MEASURES, type AlertMeasure, type HostChoice } from './measure-rule.ts';
import { asTypedQuery, draftOf, editedDocument, newDocument, type RuleDocument } from './rule-document.ts';

const HOSTS: readonly HostChoice[] = [
  { kind: 'all' },
  { kind: 'names', names: 'db-1.example.com, web-*, a|b, "}\\.*, 数据库' },
  { kind: 'label', name: 'role', value: 'db' },
  { kind: 'label', name: 'rack.row', value: '7", x="}' },
];
const FIELDS = { name: 'A', operator: '>', duration: '5m', severity: 'warning', summary: '' };

const measureOf = (id: string): AlertMeasure => ALERT_MEASURES.find((measure) => measure.id === id)!;

function create(id: string, threshold: string, hosts: HostChoice = { kind: 'all' }): RuleDocument {
  const draft = { ...FIELDS, ...withChoice({ measure: measureOf(id), hosts }), threshold };
  return newDocument(draft, conditionOf(draft)!);
}

function save(stored: RuleDocument, draft: AlertDraft): RuleDocument {
  return editedDocument(stored, draft, conditionOf(draft)!);
}

test.each(ALERT_MEASURES)(
  'a rule of $title opens with its measure and hosts, and is saved unchanged',
  (measure) => {
    for (const hosts of HOSTS) {
      const stored = create(measure.id, '5', hosts);
      const draft = draftOf('A', stored);
      expect(draft).toMatchObject({ choice: { measure, hosts }, summary: '', annotations: [] });
      expect(save(stored, draft)).toEqual(stored);
    }
  },
);

test.each(['90', '90%'])('the threshold %s of a share is a percentage', (threshold) => {
  const stored = create('cpu', threshold, { kind: 'label', name: 'role', value: 'db' });
  expect(stored.expression).toMatch(/ > 0\.9$/);
  expect(draftOf('A', stored).threshold).toBe('90%');
  expect(describeMeasureRule(stored.expression)).toBe('CPU busy of the hosts with role=db above 90%');
});

test('the summary and the chart follow a new measure', () => {
  const stored = create('cpu', '90%');
  const choice = withChoice({ measure: measureOf('space-available'), hosts: { kind: 'all' } });
  expect(
    save(stored, { ...draftOf('A', stored), ...choice, operator: '<', threshold: '2 GiB' }),
  ).toMatchObject({
    summary:
      'Disk space available of {{ $labels.mountpoint }} on {{ $labels.instance }} is ' +
      '{{ $value | humanize1024 }}B, below the threshold of 2GiB',
    annotations: { chart_url: expect.stringContaining('&chart=space&') },
  });
});

test('an edited expression opens as PromQL', () => {
  const stored = create('cpu', '90%');
  const edited = { ...stored, expression: stored.expression.replace('[180s]', '[1h]') };
  expect(draftOf('A', edited).choice).toBeUndefined();
});

test('a measure keeps its condition and its chart as PromQL', () => {
  const stored = create('cpu', '90%');
  const typed = asTypedQuery({ ...draftOf('A', stored), threshold: '90' });
  expect(save(stored, typed)).toMatchObject({
    expression: stored.expression,
    annotations: { chart_url: expect.stringContaining('&chart=cpu&') },
  });
});
