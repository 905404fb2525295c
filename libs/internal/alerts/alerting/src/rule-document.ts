/** Turns the documents of the family `alert-rules` into rules, and checks their expressions and templates. */
import { Fault } from '@ringwatch/kernel';
import { METRIC_NAME, ParseError, selectorsOf, typeOf, type Position } from '@ringwatch/promql';
import { listSelectors, parseBounded } from '@ringwatch/promql/internal';
import { hasPartMatcher, PART_LABEL_PROBLEM } from '@ringwatch/samples';
import { isUnreservedKey } from './built-in-rules.ts';
import type { AlertLabels, Rule } from './rule.ts';
import { compileTemplate, TemplateError } from './template/template.ts';

/** The value of a document. The configuration API's reference describes the fields. */
export interface RuleDocument {
  readonly expression: string;
  readonly severity: 'info' | 'warning' | 'critical';
  readonly forMs?: number | undefined;
  /** The label `severity` overrides the field of that name. If it is empty, the rule sets no severity. */
  readonly labels?: AlertLabels | undefined;
  /** The annotation `summary`. */
  readonly summary?: string | undefined;
  readonly name?: string | undefined;
  readonly group?: string | undefined;
  readonly intervalMs?: number | undefined;
  readonly keepFiringForMs?: number | undefined;
  readonly annotations?: AlertLabels | undefined;
  readonly limit?: number | undefined;
  readonly disabled?: boolean | undefined;
  /** The metric name of a recording rule. Such a rule ignores the field `severity`. */
  readonly record?: string | undefined;
  readonly order?: number | undefined;
  readonly file?: string | undefined;
  readonly queryOffsetMs?: number | undefined;
}

/** A document as a configuration reader lists it. A deleted document has no value. */
export interface KeyedRuleDocument {
  readonly key: string;
  readonly value: RuleDocument | undefined;
}

export interface RuleDefaults {
  readonly builtIn: readonly Rule[];
  /** The interval of a rule whose document sets none. Default: 15 s. */
  readonly intervalMs?: number;
  /** The limit of an alerting rule whose document sets none. Default: 10,000 alerts. */
  readonly limit?: number;
}

/** An error in the expression or in a template of a document. */
export interface RuleProblem {
  /** The path of the field, such as `['labels', 'team']`. */
  readonly path: readonly string[];
  /** The position within the field's text. The detail of a syntax error starts with it. */
  readonly position: Position;
  readonly detail: string;
  readonly reason: string;
}

const DEFAULT_GROUP = 'default';
const DEFAULT_INTERVAL_MS = 15_000;
export const DEFAULT_LIMIT = 10_000;
const DEFAULT_RECORDING_LIMIT = 100_000;
const ALERTING_FIELDS = ['name', 'forMs', 'keepFiringForMs', 'summary', 'annotations'] as const;
const SOURCE_LABELS = [METRIC_NAME, 'job', 'alertname'];
const START: Position = { line: 1, column: 1 };
const SEVERITIES = ['info', 'warning', 'critical'] as const;

/** The problems of each document, so that a change of one rule does not parse all rules again. */
const checked = new WeakMap<RuleDocument, string>();

function checkExpression(text: string): void {
  const expression = parseBounded(text);
  const ofParts = selectorsOf(expression).find(({ matchers }) => hasPartMatcher(matchers));
  if (ofParts !== undefined) throw new ParseError(ofParts.position, PART_LABEL_PROBLEM);
  const type = typeOf(expression);
  if (type === 'vector' || type === 'scalar') return;
  const name = type === 'string' ? 'string' : 'range vector';
  throw new ParseError(START, `a rule needs an instant vector or a scalar, not a ${name}`);
}

function alertingFieldsIn(document: RuleDocument): RuleProblem[] {
  const detail = 'only an alerting rule has this field; remove it from the recording rule';
  return ALERTING_FIELDS.filter((field) => document[field] !== undefined).map((field) => {
    return { path: [field], position: START, detail, reason: 'invalid_recording_rule' };
  });
}

/** Returns the first error of the expression and of each template, and each field that does not apply. */
export function problemsOf(document: RuleDocument): RuleProblem[] {
  const problems: RuleProblem[] = [];
  const check = (path: readonly string[], text: string, compile: (text: string) => unknown): void => {
    try {
      compile(text);
    } catch (error) {
      if (!(error instanceof ParseError || error instanceof TemplateError)) throw error;
      problems.push({ path, position: error.position, detail: error.detail, reason: error.reason });
    }
  };
  check(['expression'], document.expression, checkExpression);
  if (document.record !== undefined) return [...problems, ...alertingFieldsIn(document)];
  check(['summary'], document.summary ?? '', compileTemplate);
  for (const field of ['labels', 'annotations'] as const) {
    for (const [name, text] of Object.entries(document[field] ?? {}))
      check([field, name], text, compileTemplate);
  }
  return problems;
}

const describe = (problems: readonly RuleProblem[]): string =>
  problems.map(({ path, detail }) => `${path.join('.')}: ${detail}`).join('; ');

/** Returns '' for a valid document. The result is cached. */
export function describeProblems(document: RuleDocument): string {
  const text = checked.getOrInsertComputed(document, () => describe(problemsOf(document)));
  return text;
}

/** Checks a document before it is written. @throws {Fault} `invalid_argument`, with fields and positions. */
export function checkRuleDocument(document: RuleDocument): void {
  const problems = problemsOf(document);
  if (problems[0] === undefined) return;
  throw new Fault('invalid_argument', describe(problems), { reason: problems[0].reason });
}

/** A document keeps the isolation of its built-in rule, unless it selects another metric, job or alert. */
function inheritIsolation(expression: string, replaced: Rule | undefined): Rule['isolation'] {
  if (replaced === undefined) return undefined;
  const builtIn = new Set(listSources(replaced.expression));
  return listSources(expression).every((source) => builtIn.has(source)) ? replaced.isolation : undefined;
}

function listSources(expression: string): string[] {
  return listSelectors(expression).map(({ matchers }) =>
    JSON.stringify(matchers.filter(({ name }) => SOURCE_LABELS.includes(name))),
  );
}

/** An edit of a built-in rule has its group. A user's rule that merely shares a new name inherits nothing. */
function findEditedRule(key: string, { group }: RuleDocument, builtIn: readonly Rule[]): Rule | undefined {
  const namesake = builtIn.find((rule) => rule.key === key);
  return isUnreservedKey(key) && group !== namesake?.group ? undefined : namesake;
}

/** Returns the rule of one document, even if it is disabled. */
export function ruleOf(key: string, document: RuleDocument, defaults: RuleDefaults): Rule {
  const { summary, annotations, record, order, file, queryOffsetMs } = document;
  const isRecording = record !== undefined;
  const replaced = isRecording ? undefined : findEditedRule(key, document, defaults.builtIn);
  const { severity = document.severity, ...labels } = document.labels ?? {};
  const broken = describeProblems(document);
  const isolation = broken === '' ? inheritIsolation(document.expression, replaced) : undefined;
  return {
    key,
    name: document.name ?? key,
    group: document.group ?? replaced?.group ?? DEFAULT_GROUP,
    intervalMs: document.intervalMs ?? replaced?.intervalMs ?? defaults.intervalMs ?? DEFAULT_INTERVAL_MS,
    expression: document.expression,
    forMs: document.forMs ?? 0,
    keepFiringForMs: document.keepFiringForMs ?? 0,
    labels: { ...labels, ...(severity !== '' && { severity }) },
    annotations: { ...(summary !== undefined && { summary }), ...annotations },
    limit: document.limit ?? replaced?.limit ?? defaults.limit ?? DEFAULT_LIMIT,
    isBuiltIn: false,
    ...(isolation !== undefined && { isolation }),
    ...(isRecording && {
      isRecording,
      name: record,
      labels: document.labels ?? {},
      limit: document.limit ?? DEFAULT_RECORDING_LIMIT,
    }),
    ...(order !== undefined && { order }),
    ...(file !== undefined && { file }),
    ...(queryOffsetMs !== undefined && { queryOffsetMs }),
    ...(!isRecording && document.limit === undefined && { isCapped: true }),
    ...(broken !== '' && { broken }),
  };
}

/**
 * Returns the rules to evaluate: the built-in rules, then the stored ones. A document replaces the built-in
 * rule of the same key. Broken rules are included, and disabled rules are not.
 */
export function rulesOf(documents: Iterable<KeyedRuleDocument>, defaults: RuleDefaults): Rule[] {
  const rules = new Map(defaults.builtIn.map((rule) => [rule.key, rule]));
  for (const { key, value } of documents) {
    if (value?.disabled === true) rules.delete(key);
    else if (value !== undefined) rules.set(key, ruleOf(key, value, defaults));
  }
  return [...rules.values()];
}

/** Builds the smallest document for a rule, which omits defaults. */
export function documentOf(
  rule: Omit<Rule, 'intervalMs' | 'limit' | 'isBuiltIn'> & Pick<RuleDocument, 'intervalMs' | 'limit'>,
): RuleDocument {
  const { severity: given = '', ...others } = rule.labels;
  const severity = SEVERITIES.find((known) => known === given);
  const alertLabels = severity === undefined ? { ...others, severity: given } : others;
  const labels = rule.isRecording ? rule.labels : alertLabels;
  const { summary, ...annotations } = rule.annotations;
  return {
    expression: rule.expression,
    severity: severity ?? 'warning',
    ...(rule.forMs > 0 && { forMs: rule.forMs }),
    ...(Object.keys(labels).length > 0 && { labels }),
    ...(summary !== undefined && { summary }),
    ...(rule.isRecording ? { record: rule.name } : rule.name !== rule.key && { name: rule.name }),
    ...(rule.order !== undefined && { order: rule.order }),
    ...((rule.queryOffsetMs ?? 0) > 0 && { queryOffsetMs: rule.queryOffsetMs }),
    ...(rule.group !== DEFAULT_GROUP && { group: rule.group }),
    ...(rule.intervalMs !== undefined && { intervalMs: rule.intervalMs }),
    ...(rule.keepFiringForMs > 0 && { keepFiringForMs: rule.keepFiringForMs }),
    ...(Object.keys(annotations).length > 0 && { annotations }),
    ...(rule.limit !== undefined && { limit: rule.limit }),
  };
}
