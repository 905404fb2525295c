/** The fields of a rule's form, and the condition that they state. */
import { parser } from '@prometheus-io/lezer-promql';
import { measureQuery, type AlertMeasure, type MeasureChoice } from './measure-rule.ts';
import { readThreshold, type ThresholdFields } from './threshold.ts';

export interface Pair {
  readonly name: string;
  readonly value: string;
}

/** The fields as the user entered them. */
export interface AlertDraft extends ThresholdFields {
  readonly name: string;
  /** Empty if every series of the query raises an alert. */
  readonly operator: string;
  /** The rule's `for`. */
  readonly duration: string;
  readonly severity: string;
  /** Empty for the automatic summary. */
  readonly summary: string;
  /** The title of the query's panel, for the automatic summary. */
  readonly title?: string | undefined;
  /** The labels that the automatic summary of a typed query names. */
  readonly namedLabels?: readonly string[];
  /** Without `severity`. */
  readonly labels?: readonly Pair[];
  /** Without `summary`. */
  readonly annotations?: readonly Pair[];
}

export interface AlertCondition {
  readonly expression: string;
  readonly forMs: number;
}

export type Comparison = Pick<AlertDraft, 'query' | 'operator' | 'threshold'>;

export const RELATIONS: ReadonlyMap<string, string> = new Map([
  ['>', 'above'],
  ['>=', 'at or above'],
  ['<', 'below'],
  ['<=', 'at or below'],
  ['==', 'equal to'],
  ['!=', 'not equal to'],
]);
const DURATION = /^(?:0|(?=\d)(\d+w)?(\d+d)?(\d+h)?(\d+m(?:in)?)?(\d+s)?(\d+ms)?)$/;
/** The units of the pattern's groups. */
const UNITS_MS = Object.entries({ w: 604_800_000, d: 86_400_000, h: 3_600_000, m: 60_000, s: 1_000, ms: 1 });
const FOR_DAYS_MAX = 30;
const COMPARISONS = ['Eql', 'Neq', 'Gte', 'Gtr', 'Lte', 'Lss'];
/** The operators that bind no more tightly than a comparison. */
const LOOSE_OPERATORS = [...COMPARISONS, 'And', 'Unless', 'Or'];
/** An operator and a decimal number. PromQL reads a number with a leading zero as octal. */
const THRESHOLD = /^\s*([<>]=?|[!=]=)\s*(-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[+-]?\d+)?)\s*$/i;

export function withChoice(choice: MeasureChoice): Pick<AlertDraft, 'choice' | 'query'> {
  return { choice, query: measureQuery(choice) };
}

/** The condition follows the measure only while the user has chosen neither a condition nor a threshold. */
export function withMeasure(
  draft: AlertDraft,
  choice: MeasureChoice,
  next: AlertMeasure,
): Partial<AlertDraft> {
  const { measure, hosts } = choice;
  const isUntouched = draft.threshold === '' && draft.operator === (measure.operator ?? '>');
  return {
    ...withChoice({ measure: next, hosts }),
    operator: isUntouched ? (next.operator ?? '>') : draft.operator,
    threshold: next.unit === measure.unit ? draft.threshold : '',
  };
}

/** As {@link withMeasure}, for a query, which may have its own comparison. */
export function withQuery(draft: AlertDraft, query: string): Pick<AlertDraft, 'query' | 'operator'> {
  const isUntouched = draft.threshold === '' && draft.operator === defaultOperator(draft.query);
  return { query, operator: isUntouched ? defaultOperator(query) : draft.operator };
}

/** Explains why the field For is not accepted. An empty field is left to the browser. */
export function refuseDuration(text: string): string | undefined {
  if (text === '') return undefined;
  const durationMs = parseDurationMs(text);
  if (durationMs === undefined) return `"${text}" is not a duration. Enter one such as 0s, 5m or 1h30m.`;
  if (durationMs <= FOR_DAYS_MAX * 86_400_000) return undefined;
  return `For is ${text.trim()}, and the limit is ${FOR_DAYS_MAX} days. Enter at most ${FOR_DAYS_MAX}d.`;
}

/** A query that already filters its series needs no threshold. */
export function defaultOperator(query: string): string {
  const root = parser.parse(query).topNode.getChild('BinaryExpr');
  if (root === null || root.getChild('BoolModifier') !== null) return '>';
  return [...COMPARISONS, 'And', 'Unless'].some((name) => root.getChild(name) !== null) ? '' : '>';
}

/** An expression that does not end in a comparison with a number stays whole, without an operator. */
export function splitThreshold(expression: string): Comparison {
  const left = parser.parse(expression).topNode.getChild('BinaryExpr')?.firstChild;
  const [, operator, threshold] = (left && THRESHOLD.exec(expression.slice(left.to))) ?? [];
  if (!left || operator === undefined || threshold === undefined)
    return { query: expression, operator: '', threshold: '' };
  return { query: expression.slice(0, left.to), operator, threshold };
}

/** Returns undefined while the query, the threshold or the duration is incomplete. */
export function conditionOf(draft: AlertDraft): AlertCondition | undefined {
  const query = draft.query.trim();
  const forMs = parseDurationMs(draft.duration);
  if (forMs === undefined || refuseDuration(draft.duration) || query === '') return undefined;
  if (draft.operator === '') return { expression: query, forMs };
  const { value } = readThreshold(draft);
  if (value === undefined) return undefined;
  return { expression: `${asOperand(query)} ${draft.operator} ${value}`, forMs };
}

export function formatDuration(durationMs: number): string {
  let restMs = durationMs;
  let text = '';
  for (const [unit, unitMs] of UNITS_MS) {
    if (restMs >= unitMs) text += `${Math.floor(restMs / unitMs)}${unit}`;
    restMs %= unitMs;
  }
  return text || '0s';
}

function asOperand(query: string): string {
  if (query.includes('#')) return `(${query}\n)`; // The line break ends a comment.
  const root = parser.parse(query).topNode.getChild('BinaryExpr');
  return LOOSE_OPERATORS.some((name) => root?.getChild(name)) ? `(${query})` : query;
}

export function parseDurationMs(text: string): number | undefined {
  const parts = DURATION.exec(text.trim().replaceAll(/(?<=\d) (?=[a-z])|(?<=[a-z]) (?=\d)/g, ''))?.slice(1);
  if (parts === undefined) return undefined;
  return UNITS_MS.reduce((sum, [, unitMs], i) => sum + Number.parseInt(parts[i] ?? '0') * unitMs, 0);
}
