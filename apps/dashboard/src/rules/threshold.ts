/** Reads the threshold of a rule's form, and decides on the unit of the rule's values. */
import { inferUnit, isScaled } from '../format/query-unit.ts';
import { readValue, writeValue } from '../format/typed-value.ts';
import type { Unit } from '../format/units.ts';
import type { MeasureChoice } from './measure-rule.ts';

export interface ThresholdFields {
  readonly query: string;
  /** As typed, such as `600MiB`. */
  readonly threshold: string;
  /** The source of `query`. Undefined if the query was typed. */
  readonly choice?: MeasureChoice | undefined;
  /** The unit of the query's chart or of the stored summary. */
  readonly unit?: Unit | undefined;
}

export interface Threshold {
  /** The unit of the query's values, if it is known. */
  readonly unit: Unit | undefined;
  /** In the scale of the query. Undefined while the text is empty or refused. */
  readonly value?: number;
  /** Why the text is refused. */
  readonly refusal?: string;
}

export function readThreshold({ query, threshold, choice, unit: stated }: ThresholdFields): Threshold {
  const inferred = choice?.measure.unit ?? inferUnit(query);
  const unit = choice?.measure.unit ?? stated ?? inferred;
  if (threshold.trim() === '') return { unit };
  const typed = readValue(threshold, inferred && unit);
  if (typed.kind === 'refused') return { unit, refusal: typed.reason };
  if (typed.unit === undefined) {
    // The form of a measure shows no ratios, so 90 means 90%.
    const percentage = choice && unit === 'percent' ? readValue(`${threshold}%`, unit) : typed;
    return percentage.kind === 'value'
      ? { unit, value: percentage.value }
      : { unit, refusal: percentage.reason };
  }
  if (unit === undefined && isScaled(query)) {
    const refusal =
      `"${threshold.trim()}" would be compared as ${typed.value}, but the query has its own scale. ` +
      'Enter a number without a unit.';
    return { unit, refusal };
  }
  return { unit: typed.unit, value: typed.value };
}

/** Returns the text that {@link readThreshold} reads as exactly the number `stored`. */
export function writeThreshold(stored: string, fields: Omit<ThresholdFields, 'threshold'>): string {
  if (stored === '') return '';
  const { unit } = readThreshold({ ...fields, threshold: '' });
  const text = writeValue(Number(stored), unit);
  return readThreshold({ ...fields, threshold: text }).value === Number(stored) ? text : stored;
}
