/** The warnings and infos about histograms, in Prometheus' words. */
import type { HistogramSum } from '../histogram/histogram-sum.ts';
import { METRIC_NAME } from '../matcher.ts';
import type { Labels } from '../series-source.ts';
import type { Position } from '../syntax/ast.ts';
import { quote } from '../text.ts';
import type { Evaluation } from './evaluation.ts';

export type HistogramOperation = 'addition' | 'subtraction' | 'aggregation';

/** Annotates one position of the query. */
export class HistogramNotes {
  readonly #name: string;

  /** @param labels the series that the annotations name. */
  constructor(
    private readonly evaluation: Evaluation,
    private readonly position: Position,
    labels?: Labels,
  ) {
    this.#name = labels?.[METRIC_NAME] ?? '';
  }

  wrongType(expected: 'counter' | 'gauge'): void {
    this.#warn(`this native histogram metric is not a ${expected}: ${quote(this.#name)}`);
  }

  mixedRange(): void {
    this.#warn(`encountered a mix of histograms and floats for metric name ${quote(this.#name)}`);
  }

  mixedAggregation(): void {
    this.#warn('encountered a mix of histograms and floats for aggregation');
  }

  mixedSchemas(): void {
    const mix = 'a mix of histograms with exponential and custom buckets schemas';
    const metric = this.#name === '' ? '' : ` for metric name ${quote(this.#name)}`;
    this.#warn(`vector contains ${mix}${metric}`);
  }

  incompatibleLayouts(operator: string): void {
    this.#warn(`incompatible bucket layout encountered for binary operator ${operator}`);
  }

  conflictingResets(operation: HistogramOperation): void {
    this.#warn(`conflicting counter resets during histogram ${operation}`);
  }

  incompatibleTypes(left: string, operator: string, right: string): void {
    const types = `${left} ${operator} ${right}`;
    this.#inform(`incompatible sample types encountered for binary operator ${quote(operator)}: ${types}`);
  }

  mismatchedBounds(operation: HistogramOperation): void {
    this.#inform(`mismatched custom buckets were reconciled during ${operation}`);
  }

  ignoredInRange(): void {
    const range = 'a range containing both floats and histograms';
    this.#inform(`ignored histograms in ${range} for metric name ${quote(this.#name)}`);
  }

  ignoredInAggregation(operator: string): void {
    this.#inform(`ignored histogram in ${operator} aggregation`);
  }

  /** Annotates a sum whose input is compatible. */
  reviewSum({ hasConflictingHints, hasMismatchedBounds }: HistogramSum): void {
    if (hasConflictingHints) this.conflictingResets('aggregation');
    if (hasMismatchedBounds) this.mismatchedBounds('aggregation');
  }

  #warn(message: string): void {
    this.evaluation.annotate('warning', message, this.position);
  }

  #inform(message: string): void {
    this.evaluation.annotate('info', message, this.position);
  }
}
