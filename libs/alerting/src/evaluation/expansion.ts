/** Expands the templates of an evaluation where its query runs, which in a broker is the query thread. */
import { Fault } from '@ringwatch/kernel';
import type { RuleEvaluation, RuleSample } from '../rule-state.ts';
import type { Rule } from '../rule.ts';
import { isLiteral, type Template } from '../template.ts';
import { ALERT_LIMITS } from './alert-store.ts';

export interface RuleTemplates extends Pick<Rule, 'key' | 'limit'> {
  readonly texts: readonly string[];
}

/** The output for each sample, by template text. Literal texts are left out. */
export type Expansion = ReadonlyMap<string, readonly string[]> | 'too_large';

export interface ExpansionContext {
  compile(text: string): Template;
  /** Called after each expansion with the length of its output. It may pause or throw. */
  checkpoint(characters: number): Promise<void> | undefined;
}

export function templatesOf({ key, limit, labels, annotations }: Rule): RuleTemplates {
  return { key, limit, texts: [...new Set([...Object.values(labels), ...Object.values(annotations)])] };
}

/** @returns the expansions by rule key. A rule without samples, or above its limit, needs no expansion. */
export async function expandTemplates(
  rules: readonly RuleTemplates[],
  samples: readonly RuleSample[],
  context: ExpansionContext,
): Promise<Map<string, Expansion>> {
  const expansions = new Map<string, Expansion>();
  for (const { key, limit, texts } of rules) {
    if (samples.length === 0 || samples.length > limit) continue;
    expansions.set(key, await expandRule(texts, samples, context));
  }
  return expansions;
}

async function expandRule(
  texts: readonly string[],
  samples: readonly RuleSample[],
  context: ExpansionContext,
): Promise<Expansion> {
  const byText = new Map<string, string[]>();
  let characters = 0;
  for (const text of texts) {
    if (isLiteral(text)) {
      characters += text.length * samples.length;
      continue;
    }
    const template = context.compile(text);
    const outputs: string[] = [];
    for (const sample of samples) {
      const output = template(sample);
      outputs.push(output);
      characters += output.length;
      if (characters > ALERT_LIMITS.bytesMax) return 'too_large';
      const pause = context.checkpoint(output.length);
      if (pause !== undefined) await pause;
    }
    byText.set(text, outputs);
  }
  return characters > ALERT_LIMITS.bytesMax ? 'too_large' : byText;
}

/** @throws {Fault} `out_of_range` if the output is larger than all stored alerts may be. */
export function lookupOf(
  expansion: Expansion | undefined,
  samples: readonly RuleSample[],
): RuleEvaluation['expand'] {
  if (expansion === 'too_large') throw outputTooLarge();
  const positions = new Map(samples.map((sample, i) => [sample, i]));
  return (text, sample) => expansion?.get(text)?.[positions.get(sample) as number] ?? text;
}

function outputTooLarge(): Fault {
  const detail =
    `cannot expand the rule's templates: their output exceeds ${ALERT_LIMITS.bytesMax} characters; ` +
    'shorten the annotations, or aggregate the expression';
  return new Fault('out_of_range', detail, { reason: 'alert_limit' });
}
