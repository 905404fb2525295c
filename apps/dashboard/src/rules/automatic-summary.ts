/** The summary of a rule whose author wrote none. A notification would otherwise have no host or value. */
import { parser } from '@prometheus-io/lezer-promql';
import { describeCalls } from '../chart/query-titles.ts';
import { writeValue } from '../format/typed-value.ts';
import type { Unit } from '../format/units.ts';
import { RELATIONS, type AlertDraft, type Comparison } from './alert-draft.ts';
import { readThreshold, type Threshold } from './threshold.ts';

/** Four significant digits would print a larger number with an exponent. */
const WHOLE_NUMBERS_FROM = 1_000;
/** `unitOfTemplates` reads the unit back from these templates. */
const VALUE_TEMPLATES: Partial<Record<Unit, string>> = {
  percent: '{{ $value | humanizePercentage }}',
  bytes: '{{ $value | humanize1024 }}B',
  'bytes-per-second': '{{ $value | humanize1024 }}B/s',
  seconds: '{{ $value | humanizeDuration }}',
  'per-second': '{{ $value | humanize }}/s',
  celsius: '{{ $value | humanize }}°C',
};
const ANY_HOST = '{{ with or $labels.host_name $labels.instance $labels.host }} on {{ . }}{{ end }}';
const NAMED_LABELS = / \((?:\w+=\{\{ \$labels\.\w+ \}\}(?:, )?)+\)$/;

export function automaticSummary(draft: AlertDraft): string {
  const { operator } = draft;
  const threshold = readThreshold(operator === '' ? { ...draft, threshold: '' } : draft);
  const limit = writeValue(threshold.value ?? 0, threshold.unit);
  return `${subjectOf(draft)} is ${valueTemplate(threshold)}${thresholdClause(operator, limit)}`;
}

function subjectOf({ choice, query, title, namedLabels = [] }: AlertDraft): string {
  if (choice !== undefined) {
    const [label] = choice.measure.by;
    const part = label === undefined ? '' : ` of {{ $labels.${label} }}`;
    return `${choice.measure.title}${part} on {{ $labels.instance }}`;
  }
  const pairs = namedLabels.map((name) => `${name}={{ $labels.${name} }}`);
  const series = pairs.length === 0 ? '' : ` (${pairs.join(', ')})`;
  // Braces in a title could start an action of the template.
  const name = title?.replaceAll(/[{}]/g, '') || nameOfQuery(query);
  return `${name}${series}${ANY_HOST}`;
}

/** Reads the title and the labels back from the automatic summary of a typed query. */
export function readSubject(summary: string, query: string): Pick<AlertDraft, 'title' | 'namedLabels'> {
  const end = summary.indexOf(ANY_HOST);
  if (end < 0) return {};
  const subject = summary.slice(0, end);
  const series = NAMED_LABELS.exec(subject)?.[0] ?? '';
  const name = subject.slice(0, subject.length - series.length);
  // The name of a query follows an edit of the query.
  return {
    title: name === nameOfQuery(query) ? undefined : name,
    namedLabels: series.match(/\w+(?==)/g) ?? [],
  };
}

function nameOfQuery(query: string): string {
  const metric = parser.parse(query).topNode.getChild('VectorSelector')?.getChild('Identifier');
  return metric ? query.slice(metric.from, metric.to) : (describeCalls(query) ?? 'The value');
}

/** Returns the template that prints `$value` with its unit. */
export function valueTemplate({ unit = 'number', value = 0 }: Threshold): string {
  return VALUE_TEMPLATES[unit] ?? numberTemplate(value);
}

/** The automatic summary without a name and a unit, which stored rules may have. */
export function unitlessSummary({ operator, threshold }: Comparison): string {
  const limit = Number(threshold);
  return `The value is ${numberTemplate(limit)}${thresholdClause(operator, String(limit))}`;
}

function numberTemplate(limit: number): string {
  return `{{ $value | printf "${Math.abs(limit) >= WHOLE_NUMBERS_FROM ? '%.0f' : '%.4g'}" }}`;
}

function thresholdClause(operator: string, limit: string): string {
  return operator === '' ? '' : `, ${RELATIONS.get(operator)} the threshold of ${limit}`;
}
