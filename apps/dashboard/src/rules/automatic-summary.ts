/** The summary of a rule whose author wrote none. A notification would otherwise have no host or value. */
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

export function automaticSummary(draft: AlertDraft): string {
  const { choice, operator } = draft;
  const threshold = readThreshold(operator === '' ? { ...draft, threshold: '' } : draft);
  const mount = choice?.measure.isPerMount ? ' of {{ $labels.mountpoint }}' : '';
  const subject = choice
    ? `${choice.measure.title}${mount} on {{ $labels.instance }}`
    : `The value${ANY_HOST}`;
  const limit = writeValue(threshold.value ?? 0, threshold.unit);
  return `${subject} is ${valueTemplate(threshold)}${thresholdClause(operator, limit)}`;
}

/** Returns the template that prints `$value` with its unit. */
export function valueTemplate({ unit = 'number', value = 0 }: Threshold): string {
  return VALUE_TEMPLATES[unit] ?? numberTemplate(value);
}

/** The automatic summary of rules that release 0.4.0 has stored. */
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
