/** Bounds the work of validating one document's regular expressions, on a thread that serves requests. */
import { Fault } from '@ringwatch/kernel';
import { estimateRegexCost } from './regex-cost.ts';

/** A few tenths of a second of CPU. It admits a list of alternatives as long as a rule's expression. */
export const REGEX_BUDGET = 50_000;

export class RegexBudget {
  #spent = 0;

  /** Call it before compiling the pattern. @throws {Fault} `invalid_argument`, reason `regex_invalid`. */
  charge(pattern: string): void {
    this.#spent += estimateRegexCost(pattern);
    if (this.#spent <= REGEX_BUDGET) return;
    const detail =
      `the regular expressions need about ${this.#spent} instructions or more (limit ${REGEX_BUDGET} in ` +
      'total); use fewer patterns, counted repetitions or Unicode classes';
    throw new Fault('invalid_argument', detail, { reason: 'regex_invalid' });
  }
}
