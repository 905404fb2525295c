/** The binary operators on two samples that may be histograms. */
import { haveMismatchedBounds } from '../histogram/alignment.ts';
import {
  addHistograms,
  divideHistogram,
  scaleHistogram,
  subtractHistograms,
} from '../histogram/arithmetic.ts';
import { areHistogramsEqual } from '../histogram/comparison.ts';
import type { Histogram } from '../histogram/histogram.ts';
import { trimHistogram } from '../histogram/trim.ts';
import { isComparison, operatorText, type Binary } from '../syntax/ast.ts';
import type { Evaluation } from './evaluation.ts';
import { HistogramNotes } from './histogram-notes.ts';
import { OPERATIONS, type FloatOperator } from './operators.ts';
import type { Sample } from './step-series.ts';

type SampleType = 'float' | 'histogram';

export class SampleOperator {
  readonly #notes: HistogramNotes;

  constructor(
    evaluation: Evaluation,
    private readonly node: Binary,
  ) {
    this.#notes = new HistogramNotes(evaluation, node.position);
  }

  /**
   * Returns undefined if a comparison removes the sample, or if the operator is not defined for the samples.
   * @param kept the result of a comparison that holds.
   */
  apply(left: Sample, right: Sample, kept = left): Sample | undefined {
    const { operator, returnsBool, trims = false } = this.node;
    const result = this.#compute(left, right);
    if (result === undefined || returnsBool || trims || !isComparison(operator)) return result;
    return result === 1 ? kept : undefined;
  }

  rejectTypes(left: SampleType, right: SampleType): void {
    this.#notes.incompatibleTypes(left, operatorText(this.node), right);
  }

  /** A comparison gives 1 or 0. */
  #compute(left: Sample, right: Sample): Sample | undefined {
    const { operator, trims = false } = this.node;
    if (typeof left === 'number') {
      if (typeof right === 'number' && !trims) return OPERATIONS[operator as FloatOperator](left, right);
      if (typeof right === 'object' && operator === '*') return scaleHistogram(right, left);
    } else if (typeof right === 'number') {
      if (operator === '*') return scaleHistogram(left, right);
      if (operator === '/') return divideHistogram(left, right);
      if (trims) return trimHistogram(left, operator === '<' ? 'below' : 'above', right);
    } else {
      if (operator === '+' || operator === '-') return this.#combine(left, right);
      if (operator === '==') return Number(areHistogramsEqual(left, right));
      if (operator === '!=') return Number(!areHistogramsEqual(left, right));
    }
    this.rejectTypes(typeName(left), typeName(right));
    return undefined;
  }

  #combine(left: Histogram, right: Histogram): Histogram | undefined {
    const { operator } = this.node;
    const result = operator === '+' ? addHistograms(left, right) : subtractHistograms(left, right);
    if (result === undefined) {
      this.#notes.incompatibleLayouts(operator);
      return undefined;
    }
    const operation = operator === '+' ? 'addition' : 'subtraction';
    const hints = [left.resetHint, right.resetHint];
    if (hints.includes('reset') && hints.includes('not_reset')) this.#notes.conflictingResets(operation);
    if (haveMismatchedBounds(left, right)) this.#notes.mismatchedBounds(operation);
    return result;
  }
}

function typeName(sample: Sample): SampleType {
  return typeof sample === 'number' ? 'float' : 'histogram';
}
