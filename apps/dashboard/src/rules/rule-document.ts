/** Converts between the form of a rule and its document. An edit changes only the fields that it concerns. */
import { CHART_URL, hostChartTemplate } from '../alerts/annotation-links.ts';
import { unitOfTemplates } from '../format/query-unit.ts';
import {
  formatDuration,
  splitThreshold,
  withChoice,
  type AlertCondition,
  type AlertDraft,
  type Pair,
} from './alert-draft.ts';
import { automaticSummary, readSubject, unitlessSummary } from './automatic-summary.ts';
import { findMeasureChoice } from './measure-rule.ts';
import { readThreshold, writeThreshold } from './threshold.ts';

type Texts = Readonly<Record<string, string>>;

/** The fields of an `alert-rules` document that the page reads. It keeps all others. */
export interface RuleDocument {
  readonly expression: string;
  readonly severity: string;
  readonly forMs?: number | undefined;
  readonly keepFiringForMs?: number | undefined;
  readonly summary?: string | undefined;
  /** The label `severity` and the annotation `summary` override the fields of those names. */
  readonly labels?: Texts | undefined;
  readonly annotations?: Texts | undefined;
  readonly name?: string | undefined;
  readonly record?: string | undefined;
  readonly file?: string | undefined;
  readonly disabled?: boolean | undefined;
}

const SEVERITIES = new Set(['info', 'warning', 'critical']);

export function hasSummary({ annotations, summary }: RuleDocument): boolean {
  return (annotations?.['summary'] ?? summary) !== undefined;
}

export function draftOf(key: string, document: RuleDocument): AlertDraft {
  const { expression, record } = document;
  const isRecording = record !== undefined;
  const comparison = isRecording
    ? { query: expression, operator: '', threshold: '' }
    : splitThreshold(expression);
  const { severity = document.severity, ...alertLabels } = document.labels ?? {};
  const { summary = document.summary ?? '', ...annotations } = document.annotations ?? {};
  const choice = comparison.operator === '' ? undefined : findMeasureChoice(comparison.query);
  const subject = {
    ...(choice ? withChoice(choice) : { query: comparison.query }),
    unit: unitOfTemplates([summary, ...Object.values(annotations)]),
  };
  const link = choice && hostChartTemplate(choice.measure.chart);
  const draft = {
    ...subject,
    ...readSubject(summary, comparison.query),
    operator: comparison.operator,
    threshold: writeThreshold(comparison.threshold, subject),
    name: record ?? document.name ?? key,
    duration: formatDuration(document.forMs ?? 0),
    severity,
    summary,
    labels: toPairs(isRecording ? (document.labels ?? {}) : alertLabels),
    // The link follows a new measure.
    annotations: toPairs(annotations).filter(({ name, value }) => name !== CHART_URL || value !== link),
  };
  // The automatic summary follows a new threshold.
  const isAutomatic = summary === automaticSummary(draft) || summary === unitlessSummary(comparison);
  return isAutomatic ? { ...draft, summary: '' } : draft;
}

/** Turns the choice of a measure into its query. The threshold, the unit and the link to the chart stay. */
export function asTypedQuery(draft: AlertDraft): AlertDraft {
  const { unit, value } = readThreshold(draft);
  const typed = { ...draft, choice: undefined, unit, annotations: toPairs(annotationsOf(draft) ?? {}) };
  return { ...typed, threshold: writeThreshold(String(value ?? ''), typed) };
}

export function newDocument(draft: AlertDraft, condition: AlertCondition): RuleDocument {
  return {
    ...condition,
    ...labelFields(draft, 'warning'),
    summary: draft.summary || automaticSummary(draft),
    annotations: annotationsOf(draft),
  };
}

export function editedDocument(
  stored: RuleDocument,
  draft: AlertDraft,
  { expression, forMs }: AlertCondition,
): RuleDocument {
  const before = draftOf(draft.name, stored);
  const differs = (...fields: (keyof AlertDraft)[]): boolean =>
    fields.some((field) => JSON.stringify(draft[field]) !== JSON.stringify(before[field]));
  const hasNewCondition = differs('query', 'operator', 'threshold');
  const edited = { ...stored, ...(hasNewCondition && { expression }) };
  if (stored.record !== undefined) return { ...edited, labels: toTexts(draft.labels) };
  // A rule without a summary keeps none, because its description may take that place.
  const hadSummary = hasSummary(stored);
  const summary = draft.summary || (hadSummary ? automaticSummary(draft) : undefined);
  const followsCondition = (hadSummary && draft.summary === '') || draft.choice !== undefined;
  const hasNewTexts = differs('summary', 'annotations') || (hasNewCondition && followsCondition);
  return {
    ...edited,
    ...(differs('duration') && { forMs }),
    ...(differs('severity', 'labels') && labelFields(draft, stored.severity)),
    ...(hasNewTexts && { summary, annotations: annotationsOf(draft) }),
  };
}

/** Returns a Prometheus rule file. A JSON string is also a YAML string. */
export function ruleFileOf(name: string, document: RuleDocument): string {
  const { expression, forMs = 0, severity, summary = '' } = document;
  const quotedName = JSON.stringify(name || 'NewAlert');
  const entries = (texts: Texts): string[] =>
    Object.entries(texts).map(([key, text]) => `          ${JSON.stringify(key)}: ${JSON.stringify(text)}`);
  const lines = [
    'groups:',
    `  - name: ${quotedName}`,
    '    rules:',
    `      - alert: ${quotedName}`,
    `        expr: ${JSON.stringify(expression)}`,
    `        for: ${formatDuration(forMs)}`,
    '        labels:',
    ...entries({ severity, ...document.labels }),
    '        annotations:',
    ...entries({ summary, ...document.annotations }),
  ];
  return `${lines.join('\n')}\n`;
}

/** Any other severity, such as `page` or none, is stored as a label. */
function labelFields(
  { severity, labels = [] }: AlertDraft,
  fallback: string,
): Pick<RuleDocument, 'severity' | 'labels'> {
  if (SEVERITIES.has(severity)) return { severity, labels: toTexts(labels) };
  return { severity: fallback, labels: toTexts([...labels, { name: 'severity', value: severity }]) };
}

function annotationsOf({ choice, annotations = [] }: AlertDraft): Texts | undefined {
  if (choice === undefined) return toTexts(annotations);
  return toTexts([{ name: CHART_URL, value: hostChartTemplate(choice.measure.chart) }, ...annotations]);
}

function toPairs(texts: Texts): Pair[] {
  return Object.entries(texts).map(([name, value]) => ({ name, value }));
}

function toTexts(pairs: readonly Pair[] = []): Texts | undefined {
  return pairs.length === 0 ? undefined : Object.fromEntries(pairs.map(({ name, value }) => [name, value]));
}
