/**
 * Expands the templates of an evaluation where its query runs, which in a broker is the query thread.
 * Annotations share a budget of time and size, beyond which they fail and their alerts still fire. Labels
 * identify an alert, so only the limits of the query bound them.
 */
import type { RuleEvaluation, RuleSample } from '../rule-state.ts';
import type { AlertLabels, Rule } from '../rule.ts';
import { failedExpansion, isLiteral, type Template, type TemplateEnvironment } from '../template/template.ts';
import { ALERT_LIMITS } from './alert-budget.ts';

/** The annotations of one rule leave most of the alert table to other rules. */
const CHARACTERS_MAX = ALERT_LIMITS.bytesMax / 4;
/** Distinct queries of one evaluation. */
const QUERIES_MAX = 1_000;
const TOO_LARGE = failedExpansion(`the annotations of the rule exceed ${CHARACTERS_MAX} characters`);
const TOO_LATE = failedExpansion('the templates of the rule exceed their time limit');

type QueryOutcome = readonly RuleSample[] | string;

export interface RuleTemplates extends Pick<Rule, 'key' | 'limit'> {
  readonly labels: readonly string[];
  readonly annotations: readonly string[];
}

/** By template text. Literal texts are left out. `outputs` has one element per sample, up to the limit. */
export type Expansion = ReadonlyMap<
  string,
  { readonly outputs: readonly string[]; readonly hasQueried: boolean }
>;

export interface ExpansionContext extends Omit<TemplateEnvironment, 'query'> {
  compile(text: string): Template;
  /** Called after each expansion with the length of its output. It may pause or throw. */
  checkpoint(characters: number): Promise<void> | undefined;
  /** Resolves with the result of an instant query, or with the reason for its failure. */
  readonly runQuery: (expression: string) => Promise<QueryOutcome>;
  isLate?(): boolean;
}

/** Interrupts an expansion, which is synchronous. It starts again when the result of the query is known. */
class PendingQuery extends Error {}

export function templatesOf({ key, limit, labels, annotations }: Rule): RuleTemplates {
  const textsOf = (templates: AlertLabels): string[] =>
    Object.values(templates).filter((text) => !isLiteral(text));
  return { key, limit, labels: textsOf(labels), annotations: textsOf(annotations) };
}

/** @returns the expansions by rule key. */
export async function expandTemplates(
  rules: readonly RuleTemplates[],
  samples: readonly RuleSample[],
  context: ExpansionContext,
): Promise<Map<string, Expansion>> {
  const expansions = new Map<string, Expansion>();
  if (samples.length === 0) return expansions;
  const expander = new Expander(context);
  for (const rule of rules)
    expansions.set(rule.key, await expander.expandRule(rule, samples.slice(0, rule.limit)));
  return expansions;
}

class Expander {
  readonly #results = new Map<string, QueryOutcome>();
  readonly #environment: TemplateEnvironment;
  #queryCalls = 0;

  constructor(private readonly context: ExpansionContext) {
    this.#environment = { ...context, query: (expression) => this.#resultOf(expression) };
  }

  async expandRule(
    { labels, annotations }: RuleTemplates,
    samples: readonly RuleSample[],
  ): Promise<Expansion> {
    const byText = new Map<string, { outputs: string[]; hasQueried: boolean }>();
    let characters = 0;
    // A short template is usually the summary, which should not fail because of a description.
    for (const text of new Set([...labels, ...annotations.toSorted((a, b) => a.length - b.length)])) {
      const template = this.context.compile(text);
      const isLabel = labels.includes(text);
      const queryCalls = this.#queryCalls;
      const outputs: string[] = [];
      for (const sample of samples) {
        const refusal = isLabel ? undefined : this.#refusal(characters);
        const output = refusal ?? (await this.#expand(template, sample));
        outputs.push(output);
        characters += output.length;
        await this.context.checkpoint(output.length);
      }
      byText.set(text, { outputs, hasQueried: this.#queryCalls > queryCalls });
    }
    return byText;
  }

  #refusal(characters: number): string | undefined {
    if (characters > CHARACTERS_MAX) return TOO_LARGE;
    return this.context.isLate?.() === true ? TOO_LATE : undefined;
  }

  async #expand(template: Template, sample: RuleSample): Promise<string> {
    for (;;) {
      try {
        return template(sample, this.#environment);
      } catch (error) {
        if (!(error instanceof PendingQuery)) throw error;
        this.#results.set(error.message, await this.context.runQuery(error.message));
        await this.context.checkpoint(error.message.length);
      }
    }
  }

  #resultOf(expression: string): QueryOutcome {
    this.#queryCalls++;
    const result = this.#results.get(expression);
    if (result !== undefined) return result;
    if (this.#results.size === QUERIES_MAX) return `the templates of the rule exceed ${QUERIES_MAX} queries`;
    throw new PendingQuery(expression);
  }
}

export function lookupOf(
  rule: Rule,
  expansion: Expansion | undefined,
  samples: readonly RuleSample[],
): Pick<RuleEvaluation, 'expand' | 'queried'> {
  const positions = new Map(samples.map((sample, i) => [sample, i]));
  const queriedNames = (templates: AlertLabels): string[] =>
    Object.keys(templates).filter((name) => expansion?.get(templates[name] as string)?.hasQueried === true);
  const labels = queriedNames(rule.labels);
  const annotations = queriedNames(rule.annotations);
  return {
    expand: (text, sample) => expansion?.get(text)?.outputs[positions.get(sample) as number] ?? text,
    queried: labels.length + annotations.length === 0 ? undefined : { labels, annotations },
  };
}
