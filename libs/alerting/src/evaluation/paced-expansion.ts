/** Expands the templates of one evaluation in short time slices, so that a rule cannot delay writes. */
import { Fault, sleep, type Clock } from '@ringwatch/kernel';
import type { RuleEvaluation, RuleSample } from '../rule-state.ts';
import type { Template } from '../template.ts';
import { ALERT_LIMITS } from './alert-store.ts';

const SLICE_MS = 2;

/**
 * @param templates by their text.
 * @returns the function that looks an expansion up.
 * @throws {Fault} `out_of_range` if the output is larger than all stored alerts may be.
 */
export async function expandPaced(
  templates: ReadonlyMap<string, Template>,
  samples: readonly RuleSample[],
  clock: Clock,
  signal: AbortSignal,
): Promise<RuleEvaluation['expand']> {
  const expansions = new Map<RuleSample, Map<string, string>>();
  let characters = 0;
  let sliceEndMs = clock.monotonicMs() + SLICE_MS;
  for (const sample of samples) {
    const byText = new Map<string, string>();
    expansions.set(sample, byText);
    for (const [text, template] of templates) {
      const output = template(sample);
      byText.set(text, output);
      characters += output.length;
      if (characters > ALERT_LIMITS.bytesMax) throw outputTooLarge();
      if (clock.monotonicMs() < sliceEndMs) continue;
      await sleep(clock, 0);
      signal.throwIfAborted();
      sliceEndMs = clock.monotonicMs() + SLICE_MS;
    }
  }
  return (text, sample) => expansions.get(sample)?.get(text) as string;
}

function outputTooLarge(): Fault {
  const detail =
    `cannot expand the rule's templates: their output exceeds ${ALERT_LIMITS.bytesMax} characters; ` +
    'shorten the annotations, or aggregate the expression';
  return new Fault('out_of_range', detail, { reason: 'alert_limit' });
}
