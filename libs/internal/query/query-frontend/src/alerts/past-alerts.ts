/** Reconstructs the rule and the text of a past alert, which the series `ALERTS` lacks. */
import {
  BUILT_IN_RULES,
  builtInRule,
  compileTemplate,
  expandTemplates,
  LabelFilter,
  ruleOf,
  type AlertLabels,
  type RuleDocument,
  type RuleSample,
} from '@ringwatch/alerting';
import { toFault } from '@ringwatch/kernel';
import { freeRuleKey, listSamples, seriesOfResult } from '@ringwatch/kernel/text';
import { METRIC_NAME, parseSampleValue } from '@ringwatch/promql';
import { toSelector } from './alert-history.ts';
import type { AlertingRule, PastAlertQuery, PastAlertResponse } from './alert-schemas.ts';
import type { QueryRange } from './preview-alert.ts';
import type { Caller, RulesApi } from './rules-api.ts';

export interface RuleVersion {
  readonly atMs?: number | undefined;
  /** Absent after a deletion. */
  readonly value?: RuleDocument | undefined;
}

export interface RuleDocuments {
  list(): Promise<readonly { readonly key: string; readonly value: RuleDocument }[]>;
  /** Newest first. */
  readVersions(key: string): Promise<readonly RuleVersion[]>;
}

export interface PastAlertRequest extends Caller {
  readonly queryRange: QueryRange;
  /** Absent if the caller may not read them. */
  readonly documents: RuleDocuments | undefined;
}

interface External {
  readonly externalUrl?: string | undefined;
  readonly externalLabels?: AlertLabels | undefined;
}

/** The rules of one name whose versions are read. */
const NAMESAKES_MAX = 10;
const USES_VALUE = /\$value|\.Value/;

export class PastAlerts {
  constructor(
    private readonly rules: Pick<RulesApi, 'listAlertingRules'>,
    private readonly external: External,
  ) {}

  /** @throws {Fault} `invalid_argument` for invalid matchers; and query errors. */
  async read(query: PastAlertQuery, request: PastAlertRequest): Promise<PastAlertResponse> {
    const { matchers } = query;
    // The value and the rule may have changed since the alert's last evaluation.
    const [evaluated] = await queryAt(`timestamp(${toSelector(matchers)})`, query.time, request.queryRange);
    const time = evaluated?.value ?? query.time;
    const { tests } = new LabelFilter(matchers);
    const labels = Object.fromEntries(tests.map(({ name, value }) => [name, value]));
    const { documents } = request;
    // Without config-sync, the current rule is still known.
    const past = await findPastRules(labels['alertname'] ?? '', time * 1_000, documents).catch(() => []);
    const isPastRule = past.length > 0;
    const rule = chooseRule(isPastRule ? past : await this.rules.listAlertingRules(request), labels);
    if (rule === undefined) return { isPastRule, annotations: {} };
    return { rule, isPastRule, annotations: await this.#expand(rule, labels, time, request.queryRange) };
  }

  /** An annotation that needs the value is omitted if the expression does not return the alert's series. */
  async #expand(
    rule: AlertingRule,
    labels: AlertLabels,
    time: number,
    query: QueryRange,
  ): Promise<AlertLabels> {
    const runQuery = (expression: string): Promise<readonly RuleSample[] | string> =>
      queryAt(expression, time, query).catch((error: unknown) => toFault(error).detail);
    const samples = await runQuery(rule.query);
    const isOwn = ([name, value]: [string, string]): boolean =>
      name === METRIC_NAME || Object.hasOwn(rule.labels, name) || labels[name] === value;
    const sample =
      typeof samples === 'string'
        ? undefined
        : samples.find((one) => Object.entries(one.labels).every(isOwn));
    const known = Object.entries(rule.annotations).filter(([, text]) => sample || !USES_VALUE.test(text));
    const expansions = await expandTemplates(
      [{ key: '', limit: 1, labels: [], annotations: known.map(([, text]) => text) }],
      [sample ?? { labels, value: Number.NaN }],
      {
        ...this.external,
        timeMs: time * 1_000,
        runQuery,
        compile: compileTemplate,
        checkpoint: () => undefined,
      },
    );
    return Object.fromEntries(
      known.map(([name, text]) => [name, expansions.get('')?.get(text)?.outputs[0] ?? '']),
    );
  }
}

/** Returns the rules that had this name at `timeMs`, as far as their versions are recorded. */
async function findPastRules(
  name: string,
  timeMs: number,
  documents?: RuleDocuments,
): Promise<AlertingRule[]> {
  if (documents === undefined) return [];
  const named = (await documents.list()).filter(({ key, value }) => (value.name ?? key) === name);
  // A built-in, renamed or deleted rule has the key of its name.
  const keys = new Set([freeRuleKey(name, () => false), ...named.map(({ key }) => key)]);
  const rules = await Promise.all(
    [...keys].slice(0, NAMESAKES_MAX).map(async (key) => {
      const versions = await documents.readVersions(key);
      const document = versions.find(
        ({ atMs = Infinity, value }) => atMs <= timeMs && !value?.disabled,
      )?.value;
      return document === undefined ? builtInRule(key) : ruleOf(key, document, { builtIn: BUILT_IN_RULES });
    }),
  );
  const isStored = (key: string): boolean =>
    builtInRule(key) !== undefined || named.some((one) => one.key === key);
  return rules.flatMap((rule) => {
    if (rule?.name !== name) return [];
    const { key, expression: query, forMs, labels, annotations } = rule;
    return { name, query, duration: forMs / 1_000, labels, annotations, ...(isStored(key) && { key }) };
  });
}

/** Rules of one name differ in their labels. */
function chooseRule(rules: readonly AlertingRule[], labels: AlertLabels): AlertingRule | undefined {
  const named = rules.filter(({ name }) => name === labels['alertname']);
  const hasLabels = (rule: AlertingRule): boolean =>
    Object.entries(rule.labels).every(([name, value]) => value.includes('{{') || labels[name] === value);
  return named.find(hasLabels) ?? named[0];
}

async function queryAt(query: string, time: number, queryRange: QueryRange): Promise<RuleSample[]> {
  const form = new URLSearchParams({ query, start: String(time), end: String(time), step: '1' });
  return seriesOfResult((await queryRange(form)).data).flatMap((series) =>
    listSamples(series, ({ count }) => count).map(([, text]) => ({
      labels: series.metric,
      value: parseSampleValue(text) ?? Number.NaN,
    })),
  );
}
