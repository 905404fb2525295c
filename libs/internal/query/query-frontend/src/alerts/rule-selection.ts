/** The filters and the pagination of Prometheus' `/rules`. */
import { createHash } from 'node:crypto';
import { toFault } from '@ringwatch/kernel';
import { compileMatcher, type Labels, type Matcher } from '@ringwatch/promql';
import { parseBoundedSelectors } from '@ringwatch/promql/internal';
import { invalidParameter, type Parameters } from '../parameters.ts';

export interface Group {
  readonly name: string;
  readonly file: string;
  readonly rules: readonly Rule[];
}

interface Rule {
  readonly name: string;
  readonly labels?: Labels;
  /** Absent in a recording rule. */
  readonly alerts?: readonly object[];
}

interface Page {
  readonly groups: readonly Group[];
  readonly groupNextToken?: string;
}

/** The gateway's main thread tests each rule against each matcher. */
const MATCHERS_MAX = 1_000;

/** @throws {Fault} `invalid_argument`. The returned function throws it for an unknown token. */
export function createRuleSelection(parameters: Parameters): (groups: readonly Group[]) => Page {
  const filter = createFilter(parameters);
  const token = parameters.text('group_next_token');
  if (token === '' && parameters.text('group_limit') === '') return (groups) => ({ groups: filter(groups) });
  const limit = parameters.limit(false, 'group_limit');
  if (limit === 0) throw invalidParameter('group_limit', 'pagination needs a limit of at least 1');
  return (groups) => {
    const first = token === '' ? 0 : groups.findIndex((group) => createToken(group) === token);
    if (first < 0)
      throw invalidParameter('group_next_token', 'no listed group has this token; request the first page');
    const remaining = filter(groups.slice(first));
    const next = remaining[limit];
    return { groups: remaining.slice(0, limit), ...(next && { groupNextToken: createToken(next) }) };
  };
}

function createToken({ file, name }: Group): string {
  return createHash('sha256')
    .update(JSON.stringify([file, name]))
    .digest('hex');
}

function createFilter(parameters: Parameters): (groups: readonly Group[]) => Group[] {
  const type = parameters.text('type').toLowerCase();
  if (!['', 'alert', 'record'].includes(type))
    throw invalidParameter('type', `the type is ${JSON.stringify(type)}; use alert or record`);
  const accepts = (name: string): ((value: string) => boolean) => {
    const wanted = new Set(parameters.all(name));
    return (value) => wanted.size === 0 || wanted.has(value);
  };
  const [isRule, isGroup, isFile] = [accepts('rule_name[]'), accepts('rule_group[]'), accepts('file[]')];
  const hasLabels = createLabelTest(parameters.all('match[]'));
  const withoutAlerts = parameters.flag('exclude_alerts');
  const hasType = ({ alerts }: Rule): boolean => type !== (alerts === undefined ? 'alert' : 'record');
  return (groups) =>
    groups.flatMap((group) => {
      if (!isGroup(group.name) || !isFile(group.file)) return [];
      const named = group.rules.filter((rule) => hasType(rule) && isRule(rule.name) && hasLabels(rule));
      const rules = withoutAlerts
        ? named.map((rule) => ({ ...rule, ...(rule.alerts && { alerts: [] }) }))
        : named;
      return rules.length === 0 ? [] : [{ ...group, rules }];
    });
}

/** Tests the configured labels of a rule, whose templates are not expanded. */
function createLabelTest(texts: readonly string[]): (rule: Rule) => boolean {
  if (texts.length === 0) return () => true;
  const selectors = parseSelectors(texts);
  const count = selectors.flat().length;
  if (count > MATCHERS_MAX)
    throw invalidParameter('match[]', `the selectors have ${count} matchers; use at most ${MATCHERS_MAX}`);
  const compiled = selectors.map((matchers) =>
    matchers.map((matcher) => ({ name: matcher.name, accepts: compileMatcher(matcher) })),
  );
  return ({ labels = {} }) => {
    const values = new Map(Object.entries(labels));
    return compiled.some((tests) => tests.every(({ name, accepts }) => accepts(values.get(name) ?? '')));
  };
}

function parseSelectors(texts: readonly string[]): (readonly Matcher[])[] {
  try {
    return parseBoundedSelectors(texts);
  } catch (error) {
    throw invalidParameter('match[]', toFault(error).detail);
  }
}
