/** Converts the fields of the form "Create alert" to a rule. */
import { parser } from '@prometheus-io/lezer-promql';

/** The fields as the user entered them. */
export interface AlertDraft {
  readonly name: string;
  readonly query: string;
  /** Empty if every series of the query raises an alert. */
  readonly operator: string;
  readonly threshold: string;
  /** The rule's `for`. */
  readonly duration: string;
  readonly severity: string;
  readonly summary: string;
}

export interface AlertCondition {
  readonly expression: string;
  readonly forMs: number;
}

export const DURATION_PATTERN = String.raw`0|(?=\d)(\d+w)?(\d+d)?(\d+h)?(\d+m)?(\d+s)?`;
const DURATION = new RegExp(`^(?:${DURATION_PATTERN})$`);
/** The units of the pattern's groups. */
const UNITS_MS = [604_800_000, 86_400_000, 3_600_000, 60_000, 1_000];
const COMPARISONS = ['Eql', 'Neq', 'Gte', 'Gtr', 'Lte', 'Lss'];

/** A query that already filters its series needs no threshold. */
export function defaultOperator(query: string): string {
  const root = parser.parse(query).topNode.getChild('BinaryExpr');
  if (root === null || root.getChild('BoolModifier') !== null) return '>';
  return [...COMPARISONS, 'And', 'Unless'].some((name) => root.getChild(name) !== null) ? '' : '>';
}

/** Returns undefined while the threshold or the duration is incomplete. */
export function conditionOf({
  query,
  operator,
  threshold,
  duration,
}: AlertDraft): AlertCondition | undefined {
  const forMs = parseDurationMs(duration);
  if (forMs === undefined) return undefined;
  if (operator === '') return { expression: query.trim(), forMs };
  if (threshold === '') return undefined;
  // PromQL would read a number with a leading zero as octal.
  return { expression: `${asOperand(query.trim())} ${operator} ${Number(threshold)}`, forMs };
}

/** Returns a Prometheus rule file. A JSON string is also a YAML string. */
export function ruleFileOf({ name, duration, severity, summary }: AlertDraft, expression: string): string {
  const quotedName = JSON.stringify(name || 'NewAlert');
  const lines = [
    'groups:',
    `  - name: ${quotedName}`,
    '    rules:',
    `      - alert: ${quotedName}`,
    `        expr: ${JSON.stringify(expression)}`,
    `        for: ${duration === '0' ? '0s' : duration}`,
    '        labels:',
    `          severity: ${severity}`,
  ];
  if (summary !== '') lines.push('        annotations:', `          summary: ${JSON.stringify(summary)}`);
  return `${lines.join('\n')}\n`;
}

function asOperand(query: string): string {
  if (query.includes('#')) return `(${query}\n)`; // The line break ends a comment.
  return parser.parse(query).topNode.getChild('BinaryExpr') === null ? query : `(${query})`;
}

function parseDurationMs(text: string): number | undefined {
  const parts = DURATION.exec(text)?.slice(1);
  if (parts === undefined) return undefined;
  return UNITS_MS.reduce((sum, unitMs, i) => sum + Number.parseInt(parts[i] ?? '0') * unitMs, 0);
}
